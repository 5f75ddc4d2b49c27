kind: snmp
title: D-Link switch
description: From AGENT-GENERAL-MIB, EQUIPMENT-MIB and the DLINKSW MIBs, which the DGS-1250 has at 171.11.165.1000.
match: {has: [1.3.6.1.4.1.171], priority: 13}
options: {with: [generic-switch]}
points:
  cpu_percent: {oid: [1.3.6.1.4.1.171.12.1.1.6.2.0, 1.3.6.1.4.1.171.12.1.1.6.1.0], type: float64, unit: "%", min: 0, max: 100, description: CPU utilization over one minute or else five seconds (agentCPUutilizationIn1min).}
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '\b(D[A-Z]S-\d\S*)', output: '\1'}], description: Model (from sysDescr).}
  serial_number: {oid: [1.3.6.1.4.1.171.12.1.1.12.0, 1.3.6.1.4.1.171.12.11.1.9.4.1.17.1, 1.3.6.1.2.1.47.1.1.1.1.11.1], as: text, description: "Serial number (agentSerialNumber, swUnitMgmtSerialNumber or entPhysicalSerialNum)."}
  software_version: {oid: [1.3.6.1.4.1.171.14.5.1.8.1.3.1, 1.3.6.1.4.1.171.11.165.1000.5.1.8.1.3.1, 1.3.6.1.2.1.16.19.2.0], as: text, description: Software version (dEntityExtVersionRuntime or probeSoftwareRev).}
  stack_topology: {oid: [1.3.6.1.4.1.171.14.9.1.1.1.0, 1.3.6.1.4.1.171.12.11.1.9.5.0], values: {1: standalone, 2: chain, 3: ring, 4: star, 5: unstable}, description: Cabling of the stack (dStackTopology or swUnitTopology).}
tables:
  stack_units:
    title: Units
    columns:
      memory: {oid: 1.3.6.1.4.1.171.12.1.1.9.1.4, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (agentDRAMutilization).}
      temperature: {oid: 1.3.6.1.4.1.171.12.11.1.8.1.2, type: float64, unit: °C, description: Temperature (swTemperatureCurrent).}
      threshold: {oid: 1.3.6.1.4.1.171.12.11.1.8.1.3, static: true, type: float64, unit: °C, unless: {threshold: 0}, description: Temperature at which the device raises an alarm (swTemperatureHighThresh).}
  stack_fans:
    title: Fans
    index: [unit, fan]
    columns:
      state: {oid: 1.3.6.1.4.1.171.12.11.1.7.1.3, values: {0: other, 1: working, 2: fail, 3: speed-0, 4: speed-low, 5: speed-middle, 6: speed-high}, description: State (swFanStatus).}
  stack_power:
    title: Power supplies
    index: [unit, supply]
    columns:
      state: {oid: 1.3.6.1.4.1.171.12.11.1.6.1.3, values: {0: other, 1: lowVoltage, 2: overCurrent, 3: working, 4: fail, 5: connect, 6: disconnect}, description: State (swPowerStatus).}
  unit_cpus:
    title: CPUs
    index: [unit, cpu]
    columns:
      cpu: {oid: [1.3.6.1.4.1.171.14.5.1.7.1.4, 1.3.6.1.4.1.171.11.165.1000.5.1.7.1.4, 1.3.6.1.4.1.171.11.165.1000.5.1.7.1.5], type: float64, unit: "%", min: 0, max: 100, description: CPU utilization over one minute or else five (dEntityExtCpuUtilOneMinute).}
  unit_memory:
    title: Memory
    index: [unit, kind]
    columns:
      kind: {index: kind, values: {1: dram, 2: flash, 3: nvram}, informative: true, description: Kind of memory.}
      total: {oid: [1.3.6.1.4.1.171.14.5.1.4.1.3, 1.3.6.1.4.1.171.11.165.1000.5.1.4.1.3], type: int64, scale: 1024, unit: B, description: Size (dEntityExtMemUtilTotal).}
      used: {oid: [1.3.6.1.4.1.171.14.5.1.4.1.4, 1.3.6.1.4.1.171.11.165.1000.5.1.4.1.4], type: int64, scale: 1024, unit: B, description: In use (dEntityExtMemUtilUsed).}
  chassis_temperatures:
    title: Temperatures
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.171.14.5.1.1.1.1.3, 1.3.6.1.4.1.171.11.165.1000.5.1.1.1.1.3], as: text, description: Name (dEntityExtEnvTempDescr).}
      temperature: {oid: [1.3.6.1.4.1.171.14.5.1.1.1.1.4, 1.3.6.1.4.1.171.11.165.1000.5.1.1.1.1.4], type: float64, unit: °C, description: Temperature (dEntityExtEnvTempCurrent).}
      state: {oid: [1.3.6.1.4.1.171.14.5.1.1.1.1.7, 1.3.6.1.4.1.171.11.165.1000.5.1.1.1.1.7], values: {1: ok, 2: abnormal}, description: Whether it is within the device's limits (dEntityExtEnvTempStatus).}
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.171.14.5.1.1.2.1.3, 1.3.6.1.4.1.171.11.165.1000.5.1.1.2.1.3], as: text, description: Name (dEntityExtEnvFanDescr).}
      state: {oid: [1.3.6.1.4.1.171.14.5.1.1.2.1.4, 1.3.6.1.4.1.171.11.165.1000.5.1.1.2.1.4], values: {1: ok, 2: fault}, description: State (dEntityExtEnvFanStatus).}
  chassis_power:
    title: Power supplies
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.171.14.5.1.1.3.1.3, 1.3.6.1.4.1.171.11.165.1000.5.1.1.3.1.3], as: text, description: Name (dEntityExtEnvPowerDescr).}
      state: {oid: [1.3.6.1.4.1.171.14.5.1.1.3.1.6, 1.3.6.1.4.1.171.11.165.1000.5.1.1.3.1.6], values: {1: inOperation, 2: failed, 3: empty}, description: State (dEntityExtEnvPowerStatus).}
  stack_members:
    title: Stack members
    columns:
      role: {oid: 1.3.6.1.4.1.171.14.9.1.1.8.1.3, values: {3: standalone, 4: master, 5: slave, 6: backupMaster}, description: Role (dStackInfoRole).}
  transceivers:
    title: Transceivers
    index: [port]
    label: name
    rows: rx_power
    columns:
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: port, static: true, as: text, description: Port (ifDescr).}
      link_up: {oid: 1.3.6.1.2.1.2.2.1.8, by: port, type: bool, description: Whether the port is up (ifOperStatus).}
      rx_power: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.25, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.25], type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Received light (dDdmIfInfoCurrentRxPower).}
      tx_power: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.19, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.19], type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Transmitted light (dDdmIfInfoCurrentTxPower).}
      rx_low_critical: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.30, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.30], static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Lower critical limit of rx_power.}
      rx_low_warning: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.29, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.29], static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Lower warning limit of rx_power.}
      rx_high_warning: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.28, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.28], static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Upper warning limit of rx_power.}
      rx_high_critical: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.27, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.27], static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Upper critical limit of rx_power.}
      tx_low_critical: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.24, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.24], static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Lower critical limit of tx_power.}
      tx_low_warning: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.23, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.23], static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Lower warning limit of tx_power.}
      tx_high_warning: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.22, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.22], static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Upper warning limit of tx_power.}
      tx_high_critical: {oid: [1.3.6.1.4.1.171.14.72.1.4.1.1.21, 1.3.6.1.4.1.171.11.165.1000.72.1.4.1.1.21], static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Upper critical limit of tx_power.}
health:
  cpu_percent: [{value: cpu_percent}, {table: unit_cpus, value: cpu}]
  memory_used_percent: [{table: stack_units, value: memory}, {table: unit_memory, used: used, total: total, where: {kind: dram}}]
  temperature:
    - {table: stack_units, value: temperature, check: {warning_when: vars.threshold != null && value > vars.threshold}}
    - {table: chassis_temperatures, value: temperature, fallback: true, check: {ok_when: vars.state == null || vars.state == "ok"}}
  fan_status:
    - {table: stack_fans, value: state, ignore: other, ok: working|speed-.*, failed: fail}
    - {table: chassis_fans, value: state, ok: ok, failed: fault, fallback: true}
  power_supply_status:
    - {table: stack_power, value: state, ignore: other|disconnect, ok: working|connect, warning: lowVoltage|overCurrent, failed: fail}
    - {table: chassis_power, value: state, ignore: empty, ok: inOperation, failed: failed, fallback: true}
checks:
  redundancy:
    - {value: stack_topology, learn: value == "ring", ok: ring, message: "{device}: the stack's ring is open ({value})"}
    - {table: stack_members, value: role, ok: standalone|master|slave|backupMaster, message: "{device}: stack member {label} is {value}"}
  # A port without light has its own alert, or is unused.
  optical-level:
    - table: transceivers
      value: rx_power
      where: vars.rx_low_critical != null && vars.rx_high_critical != null && vars.rx_low_critical < vars.rx_high_critical
      unless: vars.link_up == false || value <= -40
      transient: true
      below: true
      strict: true
      hysteresis: 0.5
      warning_limit: vars.rx_low_warning
      critical_limit: vars.rx_low_critical
      warning_when: vars.rx_high_warning != null && value > vars.rx_high_warning
      critical_when: value > vars.rx_high_critical
    - table: transceivers
      value: tx_power
      where: vars.tx_low_critical != null && vars.tx_high_critical != null && vars.tx_low_critical < vars.tx_high_critical
      unless: vars.link_up == false || value <= -40
      transient: true
      below: true
      strict: true
      hysteresis: 0.5
      warning_limit: vars.tx_low_warning
      critical_limit: vars.tx_low_critical
      warning_when: vars.tx_high_warning != null && value > vars.tx_high_warning
      critical_when: value > vars.tx_high_critical
