kind: snmp
title: Dell Networking OS9 switch
description: From the DELL-NETWORKING MIBs.
match: {has: [1.3.6.1.4.1.6027.3], priority: 13}
options: {with: [generic-switch]}
points:
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'Series: (\S+)', output: '\1'}], description: Model (from sysDescr).}
  serial_number: {oid: 1.3.6.1.4.1.6027.3.26.1.3.4.1.23.1, as: text, description: Serial number (dellNetStackUnitServiceTag).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'Application Software Version: (\d[\w.()]*)', output: '\1'}], description: Software version (from sysDescr).}
tables:
  unit_cpus:
    title: CPUs
    columns:
      cpu: {oid: 1.3.6.1.4.1.6027.3.26.1.4.4.1.4, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization over one minute (dellNetCpuUtil1Min).}
      memory: {oid: 1.3.6.1.4.1.6027.3.26.1.4.4.1.6, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (dellNetCpuUtilMemUsage).}
  stack_units:
    title: Units
    columns:
      temperature: {oid: 1.3.6.1.4.1.6027.3.26.1.3.4.1.13, type: float64, unit: °C, unless: {temperature: 0}, description: Temperature (dellNetStackUnitTemp).}
      state: {oid: 1.3.6.1.4.1.6027.3.26.1.3.4.1.8, values: {1: ok, 2: unsupported, 3: codeMismatch, 4: configMismatch, 5: unitDown, 6: notPresent}, description: State (dellNetStackUnitStatus).}
  chassis_fans:
    title: Fan trays
    columns:
      state: {oid: 1.3.6.1.4.1.6027.3.26.1.4.7.1.4, values: {1: up, 2: down, 3: absent}, description: State (dellNetFanTrayOperStatus).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.6027.3.26.1.4.6.1.4, values: {1: up, 2: down, 3: absent}, description: State (dellNetPowerSupplyOperStatus).}
  cards:
    title: Line cards
    columns:
      state: {oid: 1.3.6.1.4.1.6027.3.26.1.2.4.1.5, values: {1: ready, 2: cardNotmatch, 3: cardProblem, 4: diagMode, 5: cardAbsent, 6: offline}, description: State (dellNetCardStatus).}
  stack_ports:
    title: Stack ports
    index: [unit, port]
    columns:
      state: {oid: 1.3.6.1.4.1.6027.3.26.1.3.5.1.4, values: {1: up, 2: down}, description: State (dellNetStackPortLinkStatus).}
  vlt_domains:
    title: VLT domains
    index: [domain]
    columns:
      peer: {oid: 1.3.6.1.4.1.6027.3.17.1.1.1.6, values: {0: notEstablished, 1: peerUp, 2: peerDown, 3: linkDown}, description: State of the peer (dellNetVLTPeerStatus).}
      link: {oid: 1.3.6.1.4.1.6027.3.17.1.1.1.7, values: &link {0: linkNotEstablished, 1: linkUp, 2: linkDown, 3: linkError}, description: State of the link to the peer (dellNetVLTIclStatus).}
      heartbeat: {oid: 1.3.6.1.4.1.6027.3.17.1.1.1.8, values: *link, description: State of the backup link (dellNetVLTHBeatStatus).}
  transceivers:
    title: Transceivers
    description: A transceiver, or its first lane. The device gives no limits.
    label: name
    rows: rx_power
    unless: {rx_power: -99}
    columns:
      name: {oid: 1.3.6.1.4.1.6027.3.11.1.3.1.1.2, static: true, as: text, description: Port (dellNetIfTransPort).}
      rx_power: {oid: 1.3.6.1.4.1.6027.3.11.1.3.1.1.12, type: float64, unit: dBm, preprocess: [{regex: '^-?[\d.]+', otherwise: '-99'}], unless: {rx_power: -99}, description: Received light (dellNetIfTransReceivePowerLane1).}
      tx_power: {oid: 1.3.6.1.4.1.6027.3.11.1.3.1.1.8, type: float64, unit: dBm, preprocess: [{regex: '^-?[\d.]+', otherwise: '-99'}], unless: {tx_power: -99}, description: Transmitted light (dellNetIfTransTransmitPowerLane1).}
health:
  cpu_percent: {table: unit_cpus, value: cpu}
  memory_used_percent: {table: unit_cpus, value: memory}
  temperature: {table: stack_units, value: temperature}
  fan_status: {table: chassis_fans, value: state, ignore: absent, ok: up, failed: down}
  power_supply_status: {table: chassis_power, value: state, ignore: absent, ok: up, failed: down}
checks:
  hardware: {table: cards, value: state, learn: value != "cardAbsent", ok: ready, critical_when: 'value in ["cardProblem", "cardAbsent"]'}
  redundancy:
    - {table: stack_units, value: state, learn: value != "notPresent", ok: ok, critical_when: 'value in ["unitDown", "notPresent"]', message: "{device}: stack member {label} is {value}"}
    - {table: stack_ports, value: state, learn: value == "up", ok: up, message: "{device}: stack port {label} is {value}"}
    - {table: vlt_domains, value: peer, learn: value != "notEstablished", ok: peerUp, message: "{device}: redundancy is lost: the VLT peer is {value}"}
    - {table: vlt_domains, value: link, learn: value == "linkUp", unless: vars.peer != "peerUp", ok: linkUp, message: "{device}: the link to the VLT peer is {value}"}
    - {table: vlt_domains, value: heartbeat, learn: value == "linkUp", unless: vars.peer != "peerUp", ok: linkUp, message: "{device}: the backup link to the VLT peer is {value}"}
