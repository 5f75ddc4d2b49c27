kind: bus
points:
  a: {register: 1, values: {one: 1, 1: x, 0x1: y}}
