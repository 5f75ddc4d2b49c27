kind: snmp
title: Cisco Small Business switch
description: From the CISCOSB MIBs.
match: {has: [1.3.6.1.4.1.9.6.1.101], priority: 13}
options: {with: [generic-switch]}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.9.6.1.101.1.8.0, type: float64, unit: "%", min: 0, max: 100, description: "CPU utilization over one minute; 101 while it is not measured (rlCpuUtilDuringLastMinute)."}
  model: {oid: [1.3.6.1.4.1.9.6.1.101.53.14.1.11.1, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '\b([A-Z]{1,3}\d{3}[\w-]*)', output: '\1'}], description: Model (from rlPhdUnitGenParamModelName or sysDescr).}
  serial_number: {oid: 1.3.6.1.4.1.9.6.1.101.53.14.1.5.1, as: text, description: Serial number (rlPhdUnitGenParamSerialNum).}
  software_version: {oid: 1.3.6.1.4.1.9.6.1.101.53.14.1.2.1, as: text, description: Software version (rlPhdUnitGenParamSoftwareVersion).}
  stack_topology: {oid: 1.3.6.1.4.1.9.6.1.101.107.6.0, values: {1: chain, 2: ring, 3: star}, description: Cabling of the stack (rlStackTopology).}
tables:
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.9.6.1.101.83.1.1.1.2, as: text, description: Name (rlEnvMonFanStatusDescr).}
      state: {oid: 1.3.6.1.4.1.9.6.1.101.83.1.1.1.3, values: {1: normal, 2: warning, 3: critical, 4: shutdown, 5: notPresent, 6: notFunctioning, 7: notAvailable, 8: backingUp, 9: readingFailed}, description: State (rlEnvMonFanState).}
  chassis_power:
    title: Power supplies
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.9.6.1.101.83.1.2.1.2, as: text, description: Name (rlEnvMonSupplyStatusDescr).}
      state: {oid: 1.3.6.1.4.1.9.6.1.101.83.1.2.1.3, values: {1: normal, 2: warning, 3: critical, 4: shutdown, 5: notPresent, 6: notFunctioning, 7: notAvailable, 8: backingUp, 9: readingFailed}, description: State (rlEnvMonSupplyState).}
  # Old firmware numbers these columns differently, and has no column 13.
  stack_units:
    title: Units
    index: [unit]
    rows: critical
    columns:
      sensor: {oid: 1.3.6.1.4.1.9.6.1.101.53.15.1.11, values: {1: ok, 2: unavailable, 3: nonoperational}, description: State of the temperature sensor (rlPhdUnitEnvParamTempSensorStatus).}
      temperature: {oid: 1.3.6.1.4.1.9.6.1.101.53.15.1.10, type: float64, unit: °C, where: {sensor: ok}, description: Temperature (rlPhdUnitEnvParamTempSensorValue).}
      warning: {oid: 1.3.6.1.4.1.9.6.1.101.53.15.1.12, static: true, type: float64, unit: °C, unless: {warning: 0}, description: Warning limit (rlPhdUnitEnvParamTempSensorWarningThresholdValue).}
      critical: {oid: 1.3.6.1.4.1.9.6.1.101.53.15.1.13, type: float64, unit: °C, unless: {critical: 0}, description: Critical limit (rlPhdUnitEnvParamTempSensorCriticalThresholdValue).}
  chassis_temperatures:
    title: Temperatures
    index: [unit]
    unless: {temperature: 0}
    columns:
      temperature: {oid: 1.3.6.1.4.1.9.6.1.101.83.5.1.1.2, type: float64, unit: °C, description: Temperature that controls the fans (rlEnvFanDataTemp).}
  stack_members:
    title: Stack members
    index: [unit]
    columns:
      number: {oid: 1.3.6.1.4.1.9.6.1.101.53.4.1.1, type: int64, description: Number in the stack (rlPhdStackUnit).}
  optical_levels:
    title: Optical levels
    index: [port, direction]
    label: name
    rows: power_dbm
    where: {direction: tx|rx}
    unless: {power_dbm: 0}
    columns:
      direction: {index: direction, values: {8: tx, 9: rx}, informative: true, description: Transmitted or received.}
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: port, static: true, as: text, description: Port (ifDescr).}
      link_up: {oid: 1.3.6.1.2.1.2.2.1.8, by: port, type: bool, description: Whether the port is up (ifOperStatus).}
      power_dbm: {oid: 1.3.6.1.4.1.9.6.1.101.90.1.2.1.3, type: float64, unit: dBm, scale: 0.001, description: Light (rlPhyTestGetResult).}
      alarm: {oid: 1.3.6.1.4.1.9.6.1.101.90.1.2.1.5, values: {1: notRelevant, 2: noAlarmSet, 3: lowWarning, 4: highWarning, 5: lowAlarm, 6: highAlarm}, description: The level against the module's limits (rlPhyTestGetAlarm).}
health:
  cpu_percent: {value: cpu_percent}
  temperature:
    - {table: stack_units, value: temperature, check: {warning_limit: vars.warning, critical_limit: vars.critical}}
    - {table: chassis_temperatures, value: temperature, fallback: true, check: {warning: 95, critical: 105}}
  fan_status: {table: chassis_fans, value: state, ignore: notPresent|notAvailable, ok: normal|backingUp, warning: warning, failed: critical|shutdown|notFunctioning}
  power_supply_status: {table: chassis_power, value: state, ignore: notPresent|notAvailable, ok: normal|backingUp, warning: warning, failed: critical|shutdown|notFunctioning}
checks:
  sensor: {table: stack_units, value: sensor, where: value != "unavailable", ok: ok, message: "{device}: the temperature sensor of unit {label} is {value}"}
  redundancy:
    - {value: stack_topology, learn: value == "ring", ok: ring, message: "{device}: the stack's ring is open ({value})"}
    # A member that fails is no longer listed.
    - {table: stack_members, value: number, ok_when: value > 0, message: "{device}: stack member {label} has failed"}
  optical-level:
    table: optical_levels
    value: alarm
    where: value != "notRelevant"
    unless: vars.link_up == false
    transient: true
    ok: noAlarmSet
    critical_when: value in ["lowAlarm", "highAlarm"]
    message: "{device}: the optical level of {label} is out of range ({value}, {vars.power_dbm} dBm)"
