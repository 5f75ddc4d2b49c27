kind: bacnet
address: 192.0.2.10
