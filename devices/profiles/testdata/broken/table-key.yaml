kind: bus
tables:
  t: {frst: 1, columns: {name: {type: string, register: 1}}}
