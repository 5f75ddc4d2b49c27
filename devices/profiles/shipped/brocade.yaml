kind: snmp
title: Brocade, Foundry or Ruckus ICX switch
description: From the FOUNDRY MIBs for the agent, stacking and optics.
match: {has: [1.3.6.1.4.1.1991.1.1], priority: 13}
options: {with: [generic-switch]}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.1991.1.1.2.1.52.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization over one minute (snAgGblCpuUtil1MinAvg).}
  memory_used_percent: {oid: 1.3.6.1.4.1.1991.1.1.2.1.53.0, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (snAgGblDynMemUtil).}
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '(?:Inc\.|Networks),? +(?:Stacking System +)?([^,]+),', output: '\1'}], description: Model (from sysDescr).}
  serial_number: {oid: 1.3.6.1.4.1.1991.1.1.1.1.2.0, as: text, description: Serial number (snChasSerNum).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'Version V?(\d\S*)', output: '\1'}], description: Software version (from sysDescr).}
  stack_topology: {oid: 1.3.6.1.4.1.1991.1.1.3.31.1.5.0, values: {1: other, 2: chain, 3: ring, 4: standalone}, description: Cabling of the stack (snStackingGlobalTopology).}
tables:
  chassis_temperatures:
    title: Temperatures
    index: [slot, sensor]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.1991.1.1.2.13.1.1.3, as: text, description: Name (snAgentTempSensorDescr).}
      temperature: {oid: 1.3.6.1.4.1.1991.1.1.2.13.1.1.4, type: float64, unit: °C, scale: 0.5, description: Temperature (snAgentTempValue).}
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.1991.1.1.1.3.1.1.2, as: text, description: Name (snChasFanDescription).}
      state: {oid: 1.3.6.1.4.1.1991.1.1.1.3.1.1.3, values: {1: other, 2: normal, 3: failure}, description: State (snChasFanOperStatus).}
  chassis_power:
    title: Power supplies
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.1991.1.1.1.2.1.1.2, as: text, description: Name (snChasPwrSupplyDescription).}
      state: {oid: 1.3.6.1.4.1.1991.1.1.1.2.1.1.3, values: {1: other, 2: normal, 3: failure}, description: State (snChasPwrSupplyOperStatus).}
  stack_fans:
    title: Fans of the stack
    index: [unit, fan]
    columns:
      state: {oid: 1.3.6.1.4.1.1991.1.1.1.3.2.1.4, values: {1: other, 2: normal, 3: failure}, description: State (snChasFan2OperStatus).}
  stack_power:
    title: Power supplies of the stack
    index: [unit, supply]
    columns:
      state: {oid: 1.3.6.1.4.1.1991.1.1.1.2.2.1.4, values: {1: other, 2: normal, 3: failure}, description: State (snChasPwrSupply2OperStatus).}
  cards:
    title: Modules
    index: [slot]
    columns:
      state: {oid: 1.3.6.1.4.1.1991.1.1.2.2.1.1.12, values: {0: moduleEmpty, 2: moduleGoingDown, 3: moduleRejected, 4: moduleBad, 8: moduleConfigured, 9: moduleComingUp, 10: moduleRunning}, description: State (snAgentBrdModuleStatus).}
      role: {oid: 1.3.6.1.4.1.1991.1.1.2.2.1.1.13, values: {1: other, 2: active, 3: standby, 4: crashed, 5: comingUp}, description: Role of a management module (snAgentBrdRedundantStatus).}
      memory_total: {oid: 1.3.6.1.4.1.1991.1.1.2.2.1.1.24, type: int64, unit: B, description: Installed memory (snAgentBrdMemoryTotal).}
      memory_free: {oid: 1.3.6.1.4.1.1991.1.1.2.2.1.1.25, type: int64, unit: B, description: Free memory (snAgentBrdMemoryAvailable).}
  unit_cpus:
    title: CPUs
    index: [slot, cpu, seconds]
    where: {seconds: 60}
    columns:
      seconds: {index: seconds, type: int64}
      cpu: {oid: 1.3.6.1.4.1.1991.1.1.2.11.1.1.6, type: float64, unit: "%", scale: 0.01, min: 0, max: 100, description: CPU utilization over one minute (snAgentCpuUtil100thPercent).}
  stack_members:
    title: Stack members
    index: [unit]
    columns:
      role: {oid: 1.3.6.1.4.1.1991.1.1.3.31.2.2.1.2, values: {1: other, 2: active, 3: standby, 4: member, 5: standalone}, informative: true, description: Role (snStackingOperUnitRole).}
      state: {oid: 1.3.6.1.4.1.1991.1.1.3.31.2.2.1.5, values: {1: local, 2: remote, 3: reserved, 4: empty}, description: State (snStackingOperUnitState).}
  transceivers:
    title: Transceivers
    index: [port]
    label: name
    rows: rx_power
    unless: {rx_power: -99}
    columns:
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: port, static: true, as: text, description: Port (ifDescr).}
      link_up: {oid: 1.3.6.1.2.1.2.2.1.8, by: port, type: bool, description: Whether the port is up (ifOperStatus).}
      rx_power: {oid: 1.3.6.1.4.1.1991.1.1.3.3.6.1.3, type: float64, unit: dBm, preprocess: [{regex: '^ *-?[\d.]+', otherwise: '-99'}], unless: {rx_power: -99}, description: Received light (snIfOpticalMonitoringRxPower).}
      tx_power: {oid: 1.3.6.1.4.1.1991.1.1.3.3.6.1.2, type: float64, unit: dBm, preprocess: [{regex: '^ *-?[\d.]+', otherwise: '-99'}], unless: {tx_power: -99}, description: Transmitted light (snIfOpticalMonitoringTxPower).}
      rx_state: {oid: 1.3.6.1.4.1.1991.1.1.3.3.6.1.3, type: string, preprocess: [{regex: 'dBm:? *(\S.*?) *$', output: '\1', otherwise: ''}], description: rx_power against the module's limits (snIfOpticalMonitoringRxPower).}
      tx_state: {oid: 1.3.6.1.4.1.1991.1.1.3.3.6.1.2, type: string, preprocess: [{regex: 'dBm:? *(\S.*?) *$', output: '\1', otherwise: ''}], description: tx_power against the module's limits (snIfOpticalMonitoringTxPower).}
health:
  cpu_percent: [{value: cpu_percent}, {table: unit_cpus, value: cpu}]
  memory_used_percent: [{value: memory_used_percent}, {table: cards, total: memory_total, free: memory_free}]
  temperature: {table: chassis_temperatures, value: temperature, check: {warning: 85, critical: 95}}
  fan_status:
    - {table: chassis_fans, value: state, ignore: other, ok: normal, failed: failure, fallback: true}
    - {table: stack_fans, value: state, ignore: other, ok: normal, failed: failure}
  power_supply_status:
    - {table: chassis_power, value: state, ignore: other, ok: normal, failed: failure, fallback: true}
    - {table: stack_power, value: state, ignore: other, ok: normal, failed: failure}
checks:
  hardware: {table: cards, value: state, learn: '!(value in ["moduleEmpty", "moduleConfigured"])', ok: moduleRunning, critical_when: 'value in ["moduleEmpty", "moduleRejected", "moduleBad"]'}
  redundancy:
    - {value: stack_topology, learn: value == "ring", ok: ring, message: "{device}: the stack's ring is open ({value})"}
    - {table: stack_members, value: state, learn: 'value in ["local", "remote"]', ok: local|remote, critical_when: 'value in ["reserved", "empty"]', message: "{device}: stack member {label} is {value}"}
    - {table: cards, value: role, learn: value != "other", unless: vars.state != "moduleRunning", ok: active|standby}
  # A port without light has its own alert, or is unused.
  optical-level:
    - table: transceivers
      value: rx_state
      where: value != ""
      unless: vars.link_up == false
      transient: true
      ok: normal
      critical_when: value.matches("(?i)alarm")
      message: "{device}: the optical level of {label} is out of range ({value}, {vars.rx_power} dBm)"
    - table: transceivers
      value: tx_state
      where: value != ""
      unless: vars.link_up == false
      transient: true
      ok: normal
      critical_when: value.matches("(?i)alarm")
      message: "{device}: the optical level of {label} is out of range ({value}, {vars.tx_power} dBm)"
