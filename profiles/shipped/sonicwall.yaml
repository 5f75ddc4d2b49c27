kind: snmp
title: SonicWall firewall
description: From SONICWALL-FIREWALL-IP-STATISTICS-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.8741.1.3.1], priority: 13}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.8741.1.3.1.3.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (sonicCurrentCPUUtil).}
  memory_used_percent: {oid: 1.3.6.1.4.1.8741.1.3.1.4.0, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (sonicCurrentRAMUtil).}
  sessions: {oid: 1.3.6.1.4.1.8741.1.3.1.2.0, type: int64, description: Active connections (sonicCurrentConnCacheEntries).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {value: memory_used_percent}
