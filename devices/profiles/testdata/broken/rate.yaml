kind: bus
points:
  a: {register: 1, rate: true, writable: true}
  b: {register: 1, rate: often}
