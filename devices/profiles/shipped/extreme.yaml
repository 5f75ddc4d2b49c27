kind: snmp
title: Extreme Networks switch
description: From the EXTREME MIBs for the system, software and stacking.
match: {has: [1.3.6.1.4.1.1916.1], priority: 13}
options: {with: [generic-switch]}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.1916.1.32.1.2.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (extremeCpuMonitorTotalUtilization).}
  temperature: {oid: 1.3.6.1.4.1.1916.1.1.1.8.0, type: float64, unit: °C, description: Temperature in the enclosure (extremeCurrentTemperature).}
  too_hot: {oid: 1.3.6.1.4.1.1916.1.1.1.7.0, type: bool, description: Whether it is above the device's limit (extremeOverTemperatureAlarm).}
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '^Extreme[\w ]+\(([^)]*\d[^)]*)\)', output: '\1'}], description: Model (from sysDescr).}
  serial_number: {oid: 1.3.6.1.4.1.1916.1.1.1.16.0, type: string, preprocess: [{regex: '(\S+)\s*$', output: '\1'}], description: Serial number (from extremeSystemID).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '(?i)version (\d\S*)', output: '\1'}], description: Software version (from sysDescr).}
  main_supply: {oid: 1.3.6.1.4.1.1916.1.1.1.10.0, values: {1: operational, 2: failed}, description: Internal power supply (extremePrimaryPowerOperational).}
  redundant_supply: {oid: 1.3.6.1.4.1.1916.1.1.1.11.0, values: {1: notPresent, 2: presentOK, 3: presentNotOK}, description: Redundant power supply (extremeRedundantPowerStatus).}
  power_budget: {oid: 1.3.6.1.4.1.1916.1.1.1.36.0, values: {1: computing, 2: sufficientButNotRedundantPower, 3: redundantPowerAvailable, 4: insufficientPower}, description: Whether the supplies are enough (extremeSystemPowerState).}
tables:
  slot_memory:
    title: Memory
    columns:
      total: {oid: 1.3.6.1.4.1.1916.1.32.2.2.1.2, type: int64, scale: 1024, unit: B, description: Size (extremeMemoryMonitorSystemTotal).}
      free: {oid: 1.3.6.1.4.1.1916.1.32.2.2.1.3, type: int64, scale: 1024, unit: B, description: Free (extremeMemoryMonitorSystemFree).}
  chassis_fans:
    title: Fans
    columns:
      state: {oid: 1.3.6.1.4.1.1916.1.1.1.9.1.2, values: {1: operational, 2: failed}, description: State (extremeFanOperational).}
      speed: {oid: 1.3.6.1.4.1.1916.1.1.1.9.1.4, type: int64, unit: rpm, description: Speed (extremeFanSpeed).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.1916.1.1.1.27.1.2, values: {1: notPresent, 2: presentOK, 3: presentNotOK, 4: presentPowerOff}, description: State (extremePowerSupplyStatus).}
  slots:
    title: Slots
    columns:
      state: {oid: 1.3.6.1.4.1.1916.1.1.2.2.1.5, values: {1: notPresent, 2: testing, 3: mismatch, 4: failed, 5: operational, 6: powerdown, 7: unknown, 8: present, 9: poweron, 10: post, 11: downloading, 12: booting, 13: offline, 14: initializing, 100: invalid}, description: State of the module (extremeSlotModuleState).}
      member: {oid: 1.3.6.1.4.1.1916.1.33.2.1.3, values: &member {1: up, 2: down, 3: mismatch}, description: State of the stack member in this slot (extremeStackMemberOperStatus).}
  stack_members:
    title: Stack members
    index: [slot]
    columns:
      state: {oid: 1.3.6.1.4.1.1916.1.33.2.1.3, values: *member, description: State (extremeStackMemberOperStatus).}
      role: {oid: 1.3.6.1.4.1.1916.1.33.2.1.4, values: {1: master, 2: slave, 3: backup}, informative: true, description: Role (extremeStackMemberRole).}
  stack_ports:
    title: Stack ports
    columns:
      state: {oid: 1.3.6.1.4.1.1916.1.33.3.1.4, values: {1: up, 2: down}, description: State (extremeStackingPortLinkStatus).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {table: slot_memory, total: total, free: free}
  temperature: {value: temperature, check: {warning: 85, critical: 95, critical_when: vars.too_hot == true}}
  fan_status: {table: chassis_fans, value: state, ok: operational, failed: failed}
  power_supply_status:
    - {table: chassis_power, value: state, ignore: notPresent, ok: presentOK, warning: presentPowerOff, failed: presentNotOK}
    - {value: main_supply, ok: operational, failed: failed, fallback: true}
    - {value: redundant_supply, ignore: notPresent, ok: presentOK, failed: presentNotOK, fallback: true}
checks:
  fan: {table: chassis_fans, value: speed, learn: value > 0, unless: vars.state != null && vars.state != "operational", critical_when: value == 0, message: "{device}: fan fault: {label} has stopped"}
  hardware:
    table: slots
    value: state
    learn: '!(value in ["notPresent", "unknown", "powerdown", "offline"])'
    unless: vars.member != null && vars.member != "up"
    ok: operational
    critical_when: value in ["notPresent", "failed", "mismatch", "invalid"]
  redundancy:
    - {table: stack_members, value: state, learn: value != "down", ok: up, critical_when: 'value in ["down", "mismatch"]', message: "{device}: stack member {label} is {value}"}
    - {table: stack_ports, value: state, learn: value == "up", ok: up, message: "{device}: stack port {label} is {value}"}
    - {value: power_budget, learn: 'value in ["redundantPowerAvailable", "insufficientPower"]', ok: redundantPowerAvailable, critical_when: value == "insufficientPower", depends_on: [power-supply]}
