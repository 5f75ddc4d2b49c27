kind: bus
tables:
  t: {first: 1, label: nam, columns: {name: {type: string, register: 1}}}
  u: {first: 1}
