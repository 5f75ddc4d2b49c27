# Five layers: devices, their controllers, buildings, districts and the city's headquarters, which is
# a cluster of three. Each node dials the one above it. See docs/networks/smart-city.md.
# `banyan topology building` runs the BACnet equipment for school-hvac and school-access.
network: smart-city
nodes:
  hq:
    members: 3
    contexts:
      /reports/heating: {kind: table, label: Heating, paths: /districts/**/devices/heating, variables: "setpoint,state"}
      /reports/availability: {kind: availability-report, label: Availability of devices, paths: /districts/**, period: 7d}
  north: {}
  south: {}
  school: {}
  hospital: {}
  school-hvac: &controller
    devices:
      /devices/heating: {kind: simulator, points: 4, mode: sine}
      /devices/ventilation: {kind: simulator, points: 4, mode: sine}
    contexts:
      # It is defined at the controller, so it is also raised while the links are down.
      /alerts/overheating: {kind: alert, watch: "/devices/heating:setpoint", when: value > 28, severity: critical, message: "heating is set to {value}"}
  hospital-hvac: *controller
  school-access: {}
links:
  - {provider: school-hvac, consumer: school, dials: provider, export: &all {paths: ["/**"], right: configure}, mount: /systems/hvac}
  - {provider: school-access, consumer: school, dials: provider, export: *all, mount: /systems/access}
  - {provider: hospital-hvac, consumer: hospital, dials: provider, export: *all, mount: /systems/hvac}
  - {provider: school, consumer: north, dials: provider, export: *all, mount: /buildings/school}
  - {provider: hospital, consumer: south, dials: provider, export: *all, mount: /buildings/hospital}
  - {provider: north, consumer: hq, dials: provider, export: *all, mount: /districts/north}
  - {provider: south, consumer: hq, dials: provider, export: *all, mount: /districts/south}
