kind: kafka
address: kafka.example.com:9093
topic: logs
session_timeout: 0s
