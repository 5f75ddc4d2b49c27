kind: bacnet
instance: 1234
