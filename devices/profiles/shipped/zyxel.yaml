kind: snmp
title: Zyxel switch
description: From the ZYXEL MIBs that current models share, and those of the GS-4012F, MGS-3712 and GS2200-24.
match: {sys_object_id: [1.3.6.1.4.1.890.1.15, 1.3.6.1.4.1.890.1.5], priority: 12}
options: {with: [generic-switch]}
points:
  model: {oid: [1.3.6.1.4.1.890.1.15.3.1.11.0, 1.3.6.1.2.1.1.1.0], as: text, description: Model (sysProductModel or sysDescr).}
  serial_number: {oid: [1.3.6.1.4.1.890.1.15.3.1.12.0, 1.3.6.1.4.1.890.1.5.8.20.1.10.0, 1.3.6.1.4.1.890.1.5.8.47.1.10.0, 1.3.6.1.4.1.890.1.5.8.55.1.10.0], as: text, description: Serial number (sysProductSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.890.1.15.3.1.6.0, type: string, preprocess: [{regex: '^([^|]*[^| ])', output: '\1'}], description: Software version (from sysSwVersionString).}
  cpu_percent: {oid: [1.3.6.1.4.1.890.1.15.3.2.8.0, 1.3.6.1.4.1.890.1.15.3.2.4.0, 1.3.6.1.4.1.890.1.15.3.2.7.0, 1.3.6.1.4.1.890.1.5.8.20.12.7.0, 1.3.6.1.4.1.890.1.5.8.47.11.7.0, 1.3.6.1.4.1.890.1.5.8.55.12.7.0], type: float64, unit: "%", min: 0, max: 100, description: CPU utilization over one minute or else at present (sysMgmtCPU1MinUsage).}
  memory_used_percent: {oid: 1.3.6.1.4.1.890.1.15.3.2.5.0, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (sysMgmtMemUsage).}
  stack_topology: {oid: 1.3.6.1.4.1.890.1.15.3.97.2.3.0, values: {1: chain, 2: ring}, description: Cabling of the stack (zyStackingTopology).}
tables:
  chassis_temperatures:
    title: Temperatures
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.890.1.15.3.26.1.2.1.2, static: true, as: text, description: Name (zyHwMonitorTemperatureDescription).}
      temperature: {oid: [1.3.6.1.4.1.890.1.15.3.26.1.2.1.3, 1.3.6.1.4.1.890.1.5.8.20.9.2.1.2, 1.3.6.1.4.1.890.1.5.8.47.8.2.1.2, 1.3.6.1.4.1.890.1.5.8.55.9.2.1.2], type: float64, unit: °C, description: Temperature (zyHwMonitorTemperatureCurrentValue).}
      threshold: {oid: [1.3.6.1.4.1.890.1.15.3.26.1.2.1.6, 1.3.6.1.4.1.890.1.5.8.20.9.2.1.5, 1.3.6.1.4.1.890.1.5.8.47.8.2.1.5, 1.3.6.1.4.1.890.1.5.8.55.9.2.1.5], static: true, type: float64, unit: °C, unless: {threshold: 0}, description: Upper limit (zyHwMonitorTemperatureHighThreshold).}
      state: {oid: [1.3.6.1.4.1.890.1.15.3.26.1.2.1.7, 1.3.6.1.4.1.890.1.5.8.20.9.2.1.6, 1.3.6.1.4.1.890.1.5.8.47.8.2.1.6, 1.3.6.1.4.1.890.1.5.8.55.9.2.1.6], as: text, description: State (zyHwMonitorTemperatureStatus).}
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.890.1.15.3.26.1.1.1.2, static: true, as: text, description: Name (zyHwMonitorFanRpmDescription).}
      speed: {oid: [1.3.6.1.4.1.890.1.15.3.26.1.1.1.3, 1.3.6.1.4.1.890.1.5.8.20.9.1.1.2, 1.3.6.1.4.1.890.1.5.8.47.8.1.1.2], type: int64, unit: rpm, description: Speed (zyHwMonitorFanRpmCurrentValue).}
      state: {oid: [1.3.6.1.4.1.890.1.15.3.26.1.1.1.7, 1.3.6.1.4.1.890.1.5.8.20.9.1.1.6, 1.3.6.1.4.1.890.1.5.8.47.8.1.1.6], as: text, description: State (zyHwMonitorFanRpmStatus).}
  chassis_power:
    title: Power supplies
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.890.1.15.3.26.1.4.2.1.4, static: true, as: text, description: Name (zyHwMonitorPowerSourceDescription).}
      state: {oid: 1.3.6.1.4.1.890.1.15.3.26.1.4.2.1.3, as: text, description: State (zyHwMonitorPowerSourceStatus).}
  voltages:
    title: Voltages
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.890.1.15.3.26.1.3.1.2, static: true, as: text, description: Name (zyHwMonitorVoltageDescription).}
      voltage: {oid: 1.3.6.1.4.1.890.1.15.3.26.1.3.1.3, type: float64, scale: 0.001, unit: V, description: Voltage (zyHwMonitorVoltageCurrentValue).}
      state: {oid: 1.3.6.1.4.1.890.1.15.3.26.1.3.1.8, as: text, description: State (zyHwMonitorVoltageStatus).}
  stack_members:
    title: Stack members
    index: [slot]
    columns:
      state: {oid: 1.3.6.1.4.1.890.1.15.3.97.2.1.1.2, values: {0: inactive, 1: init, 2: active}, description: State (zyStackingSlotInfoStackingStatus).}
      role: {oid: 1.3.6.1.4.1.890.1.15.3.97.2.1.1.5, values: {0: none, 1: master, 2: backup, 3: linecard}, informative: true, description: Role (zyStackingSlotInfoRole).}
  optical_levels:
    title: Optical levels
    index: [port, measurement]
    label: name
    rows: kind
    where: {kind: TxPower|RxPower}
    columns:
      kind: {oid: 1.3.6.1.4.1.890.1.15.3.84.1.2.1.7, as: text, description: What is measured (zyTransceiverDdmiDescription).}
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: port, static: true, as: text, description: Port (ifDescr).}
      link_up: {oid: 1.3.6.1.2.1.2.2.1.8, by: port, type: bool, description: Whether the port is up (ifOperStatus).}
      power_dbm: {oid: 1.3.6.1.4.1.890.1.15.3.84.1.2.1.6, type: float64, unit: dBm, scale: 0.01, description: Light (zyTransceiverDdmiCurrent).}
      low_critical: {oid: 1.3.6.1.4.1.890.1.15.3.84.1.2.1.3, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower critical limit of power_dbm.}
      low_warning: {oid: 1.3.6.1.4.1.890.1.15.3.84.1.2.1.5, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower warning limit of power_dbm.}
      high_warning: {oid: 1.3.6.1.4.1.890.1.15.3.84.1.2.1.4, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper warning limit of power_dbm.}
      high_critical: {oid: 1.3.6.1.4.1.890.1.15.3.84.1.2.1.2, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper critical limit of power_dbm.}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {value: memory_used_percent}
  temperature:
    table: chassis_temperatures
    value: temperature
    check:
      ok_when: vars.state == null || vars.state.matches("(?i)^normal$")
      warning_limit: 'vars.threshold == null ? null : dyn(vars.threshold - 5.0)'
      critical_limit: vars.threshold
  fan_status: {table: chassis_fans, value: state, ok: normal, failed: error}
  power_supply_status: {table: chassis_power, value: state, ignore: absent|present, ok: normal, failed: error}
checks:
  fan: {table: chassis_fans, value: speed, learn: value > 0, unless: 'vars.state != null && !vars.state.matches("(?i)^normal$")', critical_when: value == 0, message: "{device}: fan fault: {label} has stopped"}
  sensor: {table: voltages, value: state, ok: normal}
  redundancy:
    - {value: stack_topology, learn: value == "ring", ok: ring, message: "{device}: the stack's ring is open ({value})"}
    - {table: stack_members, value: state, learn: value == "active", ok: active, critical_when: value == "inactive", message: "{device}: stack member {label} is {value}"}
  # A port without light has its own alert, or is unused.
  optical-level:
    - table: optical_levels
      value: power_dbm
      where: vars.low_critical != null && vars.high_critical != null && vars.low_critical < vars.high_critical
      unless: vars.link_up == false || value <= -40
      transient: true
      below: true
      strict: true
      hysteresis: 0.5
      warning_limit: 'vars.low_warning != null && vars.low_warning < vars.high_critical ? vars.low_warning : null' # some have lost their sign
      critical_limit: vars.low_critical
      warning_when: vars.high_warning != null && value > vars.high_warning
      critical_when: value > vars.high_critical
