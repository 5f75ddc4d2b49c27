kind: bus
points:
  "a b": {register: 1}
  c-d: {register: 1}
