kind: nats
address: nats.example.com:4222
stream: LOGS
credentials: /etc/nats/reader.creds
