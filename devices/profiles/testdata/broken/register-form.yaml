kind: bus
points:
  a: {register: [1]}
  b: {register: one}
