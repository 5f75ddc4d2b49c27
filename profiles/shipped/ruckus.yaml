kind: snmp
title: Ruckus ZoneDirector wireless controller
description: From RUCKUS-ZD-SYSTEM-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.25053.1.2.1], priority: 13}
points:
  cpu_percent: {oid: [1.3.6.1.4.1.25053.1.2.1.1.1.5.58.0, 1.3.6.1.4.1.25053.1.2.1.1.1.15.13.0], type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (ruckusZDSystemCPUUtil or ruckusZDSystemStatsCPUUtil).}
  memory_used_percent: {oid: [1.3.6.1.4.1.25053.1.2.1.1.1.5.59.0, 1.3.6.1.4.1.25053.1.2.1.1.1.15.14.0], type: float64, unit: "%", min: 0, max: 100, description: Memory in use (ruckusZDSystemMemoryUtil or ruckusZDSystemStatsMemoryUtil).}
  access_points: {oid: 1.3.6.1.4.1.25053.1.2.1.1.1.15.1.0, type: int64, description: Access points (ruckusZDSystemStatsNumAP).}
  clients: {oid: 1.3.6.1.4.1.25053.1.2.1.1.1.15.2.0, type: int64, description: Authorized clients (ruckusZDSystemStatsNumSta).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {value: memory_used_percent}
