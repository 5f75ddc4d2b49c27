kind: kafka
address: kafka.example.com:9093
topic: logs
format: avro
