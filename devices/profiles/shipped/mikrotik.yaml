kind: snmp
title: MikroTik RouterOS device
description: From MIKROTIK-MIB and HOST-RESOURCES-MIB.
match: {has: [1.3.6.1.4.1.14988.1], priority: 13}
options: {with: [host-resources]}
points:
  board_temperature: {oid: 1.3.6.1.4.1.14988.1.1.3.10.0, type: float64, unit: °C, scale: 0.1, description: Board temperature (mtxrHlTemperature).}
  cpu_temperature: {oid: 1.3.6.1.4.1.14988.1.1.3.11.0, type: float64, unit: °C, scale: 0.1, description: CPU temperature (mtxrHlProcessorTemperature).}
  supply1: {oid: 1.3.6.1.4.1.14988.1.1.3.15.0, values: {0: failed, 1: ok}, description: First power supply (mtxrHlPowerSupplyState).}
  supply2: {oid: 1.3.6.1.4.1.14988.1.1.3.16.0, values: {0: failed, 1: ok}, description: Backup power supply (mtxrHlBackupPowerSupplyState).}
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '^RouterOS (.+)', output: '\1'}], description: Model (from sysDescr).}
  serial_number: {oid: 1.3.6.1.4.1.14988.1.1.7.3.0, as: text, description: Serial number (mtxrSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.14988.1.1.4.4.0, as: text, description: Software version (mtxrLicVersion).}
  fan1_speed: {oid: [1.3.6.1.4.1.14988.1.1.3.100.1.3.7001, 1.3.6.1.4.1.14988.1.1.3.17.0], type: int64, unit: rpm, description: Speed of fan 1 (mtxrGaugeValue or mtxrHlFanSpeed1).}
  fan2_speed: {oid: [1.3.6.1.4.1.14988.1.1.3.100.1.3.7002, 1.3.6.1.4.1.14988.1.1.3.18.0], type: int64, unit: rpm, description: Speed of fan 2 (mtxrGaugeValue or mtxrHlFanSpeed2).}
  fan3_speed: {oid: 1.3.6.1.4.1.14988.1.1.3.100.1.3.7003, type: int64, unit: rpm, description: Speed of fan 3 (mtxrGaugeValue).}
  fan4_speed: {oid: 1.3.6.1.4.1.14988.1.1.3.100.1.3.7004, type: int64, unit: rpm, description: Speed of fan 4 (mtxrGaugeValue).}
tables:
  gauges:
    title: Sensors
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.14988.1.1.3.100.1.2, as: text, description: Name (mtxrGaugeName).}
      value: {oid: 1.3.6.1.4.1.14988.1.1.3.100.1.3, type: int64, description: "Reading in the unit named; dV, dA and dW are tenths (mtxrGaugeValue)."}
      unit: {oid: 1.3.6.1.4.1.14988.1.1.3.100.1.4, values: {1: celsius, 2: rpm, 3: dV, 4: dA, 5: dW, 6: status}, description: Unit (mtxrGaugeUnit).}
  transceivers:
    title: Transceivers
    description: A transceiver. One without diagnostics reports 0 for both levels.
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.14988.1.1.19.1.1.2, static: true, as: text, description: Port (mtxrOpticalName).}
      tx_fault: {oid: 1.3.6.1.4.1.14988.1.1.19.1.1.4, type: bool, description: Whether the transmitter has failed (mtxrOpticalTxFault).}
      rx_power: {oid: 1.3.6.1.4.1.14988.1.1.19.1.1.10, type: float64, unit: dBm, scale: 0.001, description: Received light (mtxrOpticalRxPower).}
      tx_power: {oid: 1.3.6.1.4.1.14988.1.1.19.1.1.9, type: float64, unit: dBm, scale: 0.001, description: Transmitted light (mtxrOpticalTxPower).}
health:
  temperature: [{value: board_temperature}, {value: cpu_temperature, check: {warning: 85, critical: 95}}, {table: gauges, value: value, where: {unit: celsius}, fallback: true, check: {warning: 85, critical: 95}}]
  # A gauge with the unit status is 0 while its part works.
  fan_status: {table: gauges, value: value, where: {unit: status, name: fan.*}, ok: "0", failed: "1", check: {message: "{device}: fan fault: {label} reports a failure"}}
  power_supply_status:
    - {value: supply1, ok: ok, failed: failed}
    - {value: supply2, ok: ok, failed: failed}
    - {table: gauges, value: value, where: {unit: status, name: psu.*}, ok: "0", failed: "1", fallback: true, check: {message: "{device}: power supply fault: {label} reports a failure"}}
checks:
  # The CRS and CCR2 series stop their fans while all sensors are below 58 °C.
  fan:
    - value: fan1_speed
      learn: value > 0
      unless: &resting >-
        value == 0 && has(vars.model) && vars.model != null && vars.model.matches("^(CRS|CCR2)") &&
        has(vars.temperature) && vars.temperature != null && vars.temperature < 58 ||
        has(vars.fan_status) && vars.fan_status == "failed"
      critical_when: value == 0
      message: "{device}: fan fault: fan 1 has stopped"
    - {value: fan2_speed, learn: value > 0, unless: *resting, critical_when: value == 0, message: "{device}: fan fault: fan 2 has stopped"}
    - {value: fan3_speed, learn: value > 0, unless: *resting, critical_when: value == 0, message: "{device}: fan fault: fan 3 has stopped"}
    - {value: fan4_speed, learn: value > 0, unless: *resting, critical_when: value == 0, message: "{device}: fan fault: fan 4 has stopped"}
  hardware: {table: transceivers, value: tx_fault, transient: true, warning_when: value, message: "{device}: the transmitter of {label} has failed"}
