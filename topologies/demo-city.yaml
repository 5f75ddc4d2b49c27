# The city that `make demo` shows: a control centre, two districts and five buildings. Each node dials
# the one above it. `banyan topology up` starts it too, without the demo's incidents, syslog traffic,
# rota, SNMP devices and BACnet controllers.
network: city
nodes:
  hq:
    listeners: {http: auto}
    devices:
      /devices/local: {kind: host, label: Control centre server}
    contexts:
      /system: {label: Control centre, position: [48.2082, 16.3738]}
      /reports/availability: {kind: availability-report, label: Availability today, period: today, target: 99.9}
      /reports/pumps: {kind: table, label: Pump readings, paths: "/regions/**", variables: "flow,bearing_temperature"}
      /maintenance/pump-service:
        kind: maintenance
        label: Weekly pump service
        paths: /regions/south/sites/oslo/devices/pump-1
        days: sun
        at: "06:00"
        duration: 2h
      /models/city:
        kind: model
        label: City totals
        formulas: total_flow [m³/h] = sum(values("/regions/*/sites/*/devices/*:flow"))
      /history/sites: {kind: history-copy, label: History of all sites, paths: "/regions/**"}
      /queues/work-orders: {kind: queue, label: Work orders}
      /tasks/order-repair:
        kind: task
        label: Order a repair
        on_alert: /**/alerts/bearing-hot
        script: |
          put("/queues/work-orders", {"inspect": input["path"], "severity": input["severity"]})
      /fleet/buildings:
        kind: fleet-assignment
        label: Alerts for every building
        sites: /regions/*/sites/*
        staged: false
        file: |
          contexts:
            /alerts/overvoltage:
              kind: alert
              settings: {watch: "/devices/*:voltage", when: value > 253, severity: warning, message: "{label} measures {value} {unit}"}
  region-north:
    contexts:
      /system: {label: North district, position: [48.2570, 16.4000]}
  region-south:
    contexts:
      /system: {label: South district, position: [48.1580, 16.3820]}
  berlin:
    devices:
      /devices/local: &server {kind: host, label: Site server, poll_interval: 1s}
      /devices/sim: &signals {kind: simulator, label: Test signal generator, points: 100}
      /devices/pump-1: {kind: plant, type: pump, label: Intake pump 1, seed: 11, poll_interval: 1s}
      /devices/pump-2: {kind: plant, type: pump, label: Intake pump 2, seed: 12, poll_interval: 1s}
      /devices/pump-3: {kind: plant, type: pump, label: Booster pump, seed: 13, poll_interval: 1s}
      /devices/pump-4: {kind: plant, type: pump, label: Standby pump, seed: 16, poll_interval: 1s}
      /devices/meter: {kind: plant, type: meter, label: Main meter, seed: 14, poll_interval: 1s}
      /devices/door: {kind: plant, type: door, label: Pump hall door, seed: 15, poll_interval: 1s}
    contexts:
      /system: {label: Berlin Street waterworks, position: [48.2700, 16.3700], accept_fleet: true}
      /alerts/bearing-hot: &bearing
        kind: alert
        label: Pump bearing too hot
        watch: "/devices/*:bearing_temperature"
        when: value > 85
        clear: value < 75
        severity: critical
        message: "{label}: bearing at {value} {unit}"
        close_after: 5m
      /procedures/hot-bearing:
        kind: procedure
        steps: |
          Read the pump again => call {path}:poll_now
          Check the oil level and the cooling water
          Switch to the standby pump if it stays above 85 °C
      /incident-policies/pumps: {kind: incident-policy, definitions: /alerts/bearing-hot, procedure: hot-bearing, resolve_after: 5m}
      /alerts/door-forced: &door
        kind: alert
        label: Door forced open
        watch: "/devices/*:open"
        when: value && vars.locked
        severity: warning
        message: "{label} is open while locked"
        close_after: 5m
  hamburg:
    devices:
      /devices/local: *server
      /devices/sim: *signals
      /devices/feeder-a: {kind: plant, type: meter, label: Feeder A, seed: 21, poll_interval: 1s}
      /devices/feeder-b: {kind: plant, type: meter, label: Feeder B, seed: 22, poll_interval: 1s}
      /devices/door: {kind: plant, type: door, label: Switch room door, seed: 23, poll_interval: 1s}
    contexts:
      /system: {label: Hamburg Road substation, position: [48.2480, 16.4450], accept_fleet: true}
      /alerts/overload:
        kind: alert
        label: Feeder overloaded
        watch: "/devices/*:power"
        when: value > 400
        clear: value < 350
        severity: error
        message: "{label} carries {value} {unit}, rated 400"
        close_after: 5m
      /alerts/door-forced: *door
  lisbon:
    devices:
      /devices/local: *server
      /devices/chiller-1: {kind: plant, type: chiller, label: Chiller 1, seed: 31, poll_interval: 1s}
      /devices/chiller-2: {kind: plant, type: chiller, label: Chiller 2, seed: 32, poll_interval: 1s}
      /devices/meter: {kind: plant, type: meter, label: Main meter, seed: 33, poll_interval: 1s}
      /devices/door: {kind: plant, type: door, label: Pharmacy door, seed: 34, poll_interval: 1s}
    contexts:
      /system: {label: Lisbon Square hospital, position: [48.1720, 16.3500], accept_fleet: true}
      /alerts/water-warm:
        kind: alert
        label: Chilled water too warm
        watch: "/devices/*:supply_temperature"
        when: value > vars.supply_setpoint + 5.0
        clear: value < vars.supply_setpoint + 2.0
        severity: error
        message: "{label} supplies {value} {unit}"
        close_after: 5m
      /alerts/door-forced: *door
  oslo:
    devices:
      /devices/local: *server
      /devices/pump-1: {kind: plant, type: pump, label: Drainage pump, seed: 41, poll_interval: 1s}
      /devices/meter: {kind: plant, type: meter, label: Traction meter, seed: 42, poll_interval: 1s}
      /devices/door: {kind: plant, type: door, label: Depot gate, seed: 43, poll_interval: 1s}
    contexts:
      /system: {label: Oslo Lane tram depot, position: [48.1500, 16.4300], accept_fleet: true}
      /alerts/bearing-hot: *bearing
      /alerts/door-forced: *door
  paris:
    devices:
      /devices/local: *server
    contexts:
      /system: {label: Paris Avenue offices, position: [48.1850, 16.4150], accept_fleet: true}
links:
  - {provider: region-north, consumer: hq, dials: provider, export: &all {paths: ["/**"], right: configure, secrets: true}, mount: /regions/north, events: info}
  - {provider: region-south, consumer: hq, dials: provider, export: *all, mount: /regions/south, events: info}
  - {provider: berlin, consumer: region-north, dials: provider, export: *all, mount: /sites/berlin, events: info}
  - {provider: hamburg, consumer: region-north, dials: provider, export: *all, mount: /sites/hamburg, events: info}
  - {provider: lisbon, consumer: region-south, dials: provider, export: *all, mount: /sites/lisbon, events: info}
  - {provider: oslo, consumer: region-south, dials: provider, export: *all, mount: /sites/oslo, events: info}
  - {provider: paris, consumer: region-south, dials: provider, export: *all, mount: /sites/paris, events: info}
users:
  hq: {alice: [{pattern: "/**", right: configure}]}
