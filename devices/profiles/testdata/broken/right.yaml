kind: bus
points:
  a: {register: 1, writable: true, right: view}
  b: {register: 1, every: 5, factor: x, mask: -1, signed: 1}
