kind: bus
points:
  a: {register: 1, type: integer}
