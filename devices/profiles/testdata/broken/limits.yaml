kind: bus
points:
  a: {register: 1, min: 10, max: 5}
  b: {register: 1, min: low}
