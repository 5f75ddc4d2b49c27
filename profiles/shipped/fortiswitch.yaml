kind: snmp
title: Fortinet FortiSwitch
description: From FORTINET-FORTISWITCH-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.12356.106.4], priority: 13}
options: {with: [generic-switch]}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.12356.106.4.1.2.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (fsSysCpuUsage).}
  ram_used: {oid: 1.3.6.1.4.1.12356.106.4.1.3.0, type: int64, scale: 1024, unit: B, description: Memory in use (fsSysMemUsage).}
  ram_total: {oid: 1.3.6.1.4.1.12356.106.4.1.4.0, type: int64, scale: 1024, unit: B, description: Installed memory (fsSysMemCapacity).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {used: ram_used, total: ram_total}
