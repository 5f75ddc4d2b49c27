kind: push
stale_after: 10ms
