kind: bus
points:
  a: {type: int64}
