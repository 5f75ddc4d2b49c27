kind: push
profile: ""
payload_format: auto
stale_after: 5m
offline_after: 1h
key_sha256: ""
hours: ""
timezone: UTC
