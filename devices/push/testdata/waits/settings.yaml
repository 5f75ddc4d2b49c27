kind: push
