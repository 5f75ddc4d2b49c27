kind: snmp
title: Eaton ePDU
description: From EATON-EPDU-MIB.
match: {has: [1.3.6.1.4.1.534.6.6.7.1], priority: 13}
points:
  model: {oid: [1.3.6.1.4.1.534.6.6.7.1.2.1.3.0, 1.3.6.1.4.1.534.6.6.7.1.2.1.2.0], as: text, description: Part number of the first unit (partNumber).}
  serial_number: {oid: 1.3.6.1.4.1.534.6.6.7.1.2.1.4.0, as: text, description: Serial number of the first unit (serialNumber).}
  software_version: {oid: 1.3.6.1.4.1.534.6.6.7.1.2.1.5.0, as: text, description: Firmware of the first unit (firmwareVersion).}
tables:
  units:
    title: Units
    columns:
      state: {oid: 1.3.6.1.4.1.534.6.6.7.1.2.1.31, values: {0: good, 1: internalFailure}, description: State (internalStatus).}
      communication: {oid: 1.3.6.1.4.1.534.6.6.7.1.2.1.30, values: &contact {0: good, 1: lost}, description: Whether the card reaches it (communicationStatus).}
      chain: {oid: 1.3.6.1.4.1.534.6.6.7.1.2.1.32, values: *contact, description: Whether it reaches the next unit (strappingStatus).}
  input_voltages:
    title: Input voltages
    index: [unit, input, phase]
    columns:
      voltage: {oid: 1.3.6.1.4.1.534.6.6.7.3.2.1.3, type: float64, scale: 0.001, unit: V, description: Voltage (inputVoltage).}
      state: {oid: 1.3.6.1.4.1.534.6.6.7.3.2.1.4, values: &limits {0: good, 1: lowWarning, 2: lowCritical, 3: highWarning, 4: highCritical}, description: Compared with the limits (inputVoltageThStatus).}
  input_currents:
    title: Input currents
    index: [unit, input, phase]
    columns:
      current: {oid: 1.3.6.1.4.1.534.6.6.7.3.3.1.4, type: float64, scale: 0.001, unit: A, description: Current (inputCurrent).}
      state: {oid: 1.3.6.1.4.1.534.6.6.7.3.3.1.5, values: *limits, description: Compared with the limits (inputCurrentThStatus).}
  groups:
    title: Groups of outlets
    index: [unit, group]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.534.6.6.7.5.1.1.3, static: true, as: text, description: Name (groupName).}
      breaker: {oid: 1.3.6.1.4.1.534.6.6.7.5.1.1.5, values: {0: none, 1: "on", 2: "off"}, description: Position of its breaker (groupBreakerStatus).}
      current: {oid: 1.3.6.1.4.1.534.6.6.7.5.4.1.3, type: float64, scale: 0.001, unit: A, description: Current (groupCurrent).}
      state: {oid: 1.3.6.1.4.1.534.6.6.7.5.4.1.4, values: *limits, description: Current compared with the limits (groupCurrentThStatus).}
  room_probes:
    title: Room probes
    index: [unit, probe]
    label: name
    rows: connection
    columns:
      name: {oid: 1.3.6.1.4.1.534.6.6.7.7.1.1.2, static: true, as: text, description: Name (temperatureName).}
      connection: {oid: 1.3.6.1.4.1.534.6.6.7.7.1.1.3, values: {-1: bad, 0: disconnected, 1: connected}, description: Whether it is plugged in (temperatureProbeStatus).}
      scale: {oid: 1.3.6.1.4.1.534.6.6.7.1.2.1.9, by: unit, static: true, values: {0: celsius, 1: fahrenheit}, informative: true, description: Scale of its temperature (temperatureScale).}
      temperature: {oid: 1.3.6.1.4.1.534.6.6.7.7.1.1.4, type: float64, scale: 0.1, where: {connection: connected}, description: Temperature in that scale (temperatureValue).}
      humidity: {oid: 1.3.6.1.4.1.534.6.6.7.7.2.1.4, type: float64, scale: 0.1, unit: "%", no_value: [-1, 0], where: {connection: connected}, description: Relative humidity (humidityValue).}
health:
  temperature: {table: room_probes, value: temperature, fahrenheit_if: {scale: fahrenheit}, check: {warning: 35, critical: 45, transient: true}}
checks:
  humidity: {table: room_probes, value: humidity, transient: true}
  hardware:
    - {table: units, value: state, ok: good, critical_when: value == "internalFailure", message: "{device}: unit {label} reports {value}"}
    - &contact_lost {table: units, value: communication, ok: good, message: "{device}: unit {label} has lost a connection"}
    - {<<: *contact_lost, value: chain, learn: value == "good"}
    - {table: groups, value: breaker, where: value != "none", ok: "on", critical_when: value == "off", message: "{device}: the breaker of {label} is {value}"}
  sensor:
    - &limit {table: input_voltages, value: state, ok: good, critical_when: value.endsWith("Critical"), message: "{device}: input voltage {label} reports {value}"}
    - {<<: *limit, table: input_currents, message: "{device}: input current {label} reports {value}"}
    - {<<: *limit, table: groups, message: "{device}: the current of {label} reports {value}"}
    - {table: room_probes, value: connection, where: value != "disconnected", ok: connected}
