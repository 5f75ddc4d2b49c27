kind: snmp
title: Cisco AireOS wireless controller
description: From AIRESPACE-SWITCHING-MIB and AIRESPACE-WIRELESS-MIB.
match: {has: [1.3.6.1.4.1.14179.1.1.5], priority: 13}
points:
  model: {oid: [1.3.6.1.4.1.14179.1.1.1.3.0, 1.3.6.1.2.1.47.1.1.1.1.13.1], as: text, description: Model (agentInventoryMachineModel).}
  serial_number: {oid: [1.3.6.1.4.1.14179.1.1.1.4.0, 1.3.6.1.2.1.47.1.1.1.1.11.1], as: text, description: Serial number (agentInventorySerialNumber).}
  software_version: {oid: [1.3.6.1.4.1.14179.1.1.1.14.0, 1.3.6.1.2.1.47.1.1.1.1.10.1], as: text, description: Version (agentInventoryProductVersion).}
  supply1_working: {oid: 1.3.6.1.4.1.14179.1.1.3.3.0, type: bool, description: Whether the first power supply works (agentSwitchInfoPowerSupply1Operational).}
  supply2_working: {oid: 1.3.6.1.4.1.14179.1.1.3.5.0, type: bool, description: Whether the second power supply works (agentSwitchInfoPowerSupply2Operational).}
  cpu_percent: {oid: 1.3.6.1.4.1.14179.1.1.5.1.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (agentCurrentCPUUtilization).}
  ram_total: {oid: 1.3.6.1.4.1.14179.1.1.5.2.0, type: int64, scale: 1024, unit: B, description: Installed memory (agentTotalMemory).}
  ram_free: {oid: 1.3.6.1.4.1.14179.1.1.5.3.0, type: int64, scale: 1024, unit: B, description: Free memory (agentFreeMemory).}
  temperature: {oid: 1.3.6.1.4.1.14179.2.3.1.13.0, type: float64, unit: °C, description: Internal temperature (bsnSensorTemperature).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {total: ram_total, free: ram_free}
  temperature: {value: temperature}
checks:
  power-supply:
    - {value: supply1_working, learn: value, critical_when: '!value', message: "{device}: power supply 1 has failed"}
    - {value: supply2_working, learn: value, critical_when: '!value', message: "{device}: power supply 2 has failed"}
