kind: bus
points:
  a: {register: 70000}
