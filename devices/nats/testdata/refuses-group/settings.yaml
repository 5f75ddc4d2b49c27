kind: nats
address: nats.example.com:4222
stream: LOGS
group: a.b
