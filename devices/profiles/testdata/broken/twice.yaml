kind: bus
points:
  a: {register: 1}
  a: {register: 2}
