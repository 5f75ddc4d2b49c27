kind: snmp
title: Cisco AireOS wireless controller
description: From AIRESPACE-SWITCHING-MIB and AIRESPACE-WIRELESS-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.14179.1.1.5], priority: 13}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.14179.1.1.5.1.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (agentCurrentCPUUtilization).}
  ram_total: {oid: 1.3.6.1.4.1.14179.1.1.5.2.0, type: int64, scale: 1024, unit: B, description: Installed memory (agentTotalMemory).}
  ram_free: {oid: 1.3.6.1.4.1.14179.1.1.5.3.0, type: int64, scale: 1024, unit: B, description: Free memory (agentFreeMemory).}
  temperature: {oid: 1.3.6.1.4.1.14179.2.3.1.13.0, type: float64, unit: °C, description: Internal temperature (bsnSensorTemperature).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {total: ram_total, free: ram_free}
  temperature: {value: temperature}
