# One operations centre for three network segments that trust it to different degrees. Each segment
# decides in its own export what leaves it. See docs/networks/multi-segment.md.
network: multi-segment
nodes:
  noc: {}
  office:
    devices:
      /devices/switch: {kind: simulator, points: 8}
  plant:
    devices:
      /devices/boiler: {kind: simulator, points: 8}
    contexts:
      /alerts/pressure: {kind: alert, watch: "/devices/boiler:setpoint", when: value > 10, severity: critical, message: "boiler pressure is {value} bar"}
  dmz:
    devices:
      /devices/web: {kind: simulator, points: 8}
      /devices/firewall: {kind: simulator, points: 8}
links:
  # The whole tree: the centre monitors and configures the office.
  - {provider: office, consumer: noc, dials: provider, export: {paths: ["/**"], right: configure}, mount: /segments/office}
  # Alerts only: the centre sees and acknowledges them, and learns nothing else about the plant.
  - {provider: plant, consumer: noc, dials: provider, export: {kinds: [alert], right: operate}, mount: /segments/plant}
  # One device and its alerts, read-only. The centre dials, because nothing may connect inwards from the DMZ.
  - {provider: dmz, consumer: noc, dials: consumer, export: {paths: ["/devices/web/**"], right: view, related: true}, mount: /segments/dmz}
