kind: bus
points:
  a: {regster: 1}
