network: contexts
nodes:
  hq:
    devices:
      /devices/sim: {kind: simulator}
    contexts:
      ops: {kind: folder}
      /devices/sim: {points: 3}
      /sites/berlin/roles/night: {kind: role}
      /plant: {kind: folder, label: [a, b]}
  berlin: {}
links:
  - {provider: berlin, consumer: hq, mount: /sites/berlin}
