kind: bus
points:
  a: {register: 1, type: string, scale: 0.1}
