kind: snmp
title: QNAP NAS
description: From NAS-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.24681.1.2], priority: 13}
options: {with: [host-resources]}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.24681.1.2.1.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (systemCPU-Usage).}
  cpu_temperature: {oid: 1.3.6.1.4.1.24681.1.2.5.0, type: float64, unit: °C, description: CPU temperature (cpu-Temperature).}
  system_temperature: {oid: 1.3.6.1.4.1.24681.1.2.6.0, type: float64, unit: °C, description: System temperature (systemTemperature).}
tables:
  drives:
    title: Drives
    label: name
    unless: {state: noDisk}
    columns:
      name: {oid: 1.3.6.1.4.1.24681.1.2.11.1.2, as: text, description: Name (hdDescr).}
      state: {oid: 1.3.6.1.4.1.24681.1.2.11.1.4, values: {0: ready, -4: unknown, -5: noDisk, -6: invalid, -9: rwError}, description: State (hdStatus).}
      temperature: {oid: 1.3.6.1.4.1.24681.1.2.11.1.3, type: float64, unit: °C, where: {state: ready}, description: Temperature (hdTemperature).}
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.24681.1.2.15.1.2, as: text, description: Name (sysFanDescr).}
      speed: {oid: 1.3.6.1.4.1.24681.1.2.15.1.3, type: float64, unit: rpm, description: Speed (sysFanSpeed).}
health:
  cpu_percent: {value: cpu_percent}
  temperature: [{value: cpu_temperature}, {value: system_temperature}, {table: drives, value: temperature}]
