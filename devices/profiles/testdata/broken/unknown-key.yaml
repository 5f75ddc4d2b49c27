kind: bus
point: {}
