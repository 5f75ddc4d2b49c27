kind: nats
address: nats.example.com:4222
