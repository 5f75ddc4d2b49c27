kind: plant
type: turbine
