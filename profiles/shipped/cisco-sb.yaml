kind: snmp
title: Cisco Small Business switch
description: From the CISCOSB MIBs. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.9.6.1.101], priority: 13}
options: {with: [generic-switch]}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.9.6.1.101.1.8.0, type: float64, unit: "%", min: 0, max: 100, description: "CPU utilization over one minute; 101 while it is not measured (rlCpuUtilDuringLastMinute)."}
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
health:
  cpu_percent: {value: cpu_percent}
  fan_status: {table: chassis_fans, value: state, ignore: notPresent|notAvailable, ok: normal|backingUp, warning: warning, failed: critical|shutdown|notFunctioning}
  power_supply_status: {table: chassis_power, value: state, ignore: notPresent|notAvailable, ok: normal|backingUp, warning: warning, failed: critical|shutdown|notFunctioning}
