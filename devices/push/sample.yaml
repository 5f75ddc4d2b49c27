kind: push
profile: ""
stale_after: 5m
offline_after: 1h
