kind: plant
poll_interval: 1s
type: pump
seed: 1
