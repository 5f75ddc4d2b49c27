kind: kafka
address: kafka.example.com:9093
