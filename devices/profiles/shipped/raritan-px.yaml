kind: snmp
title: Raritan Dominion PX
description: From PDU-MIB, for the first generation of PX.
match: {sys_object_id: [1.3.6.1.4.1.13742.4], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.13742.4.1.1.12.0, as: text, description: Model (objectName).}
  serial_number: {oid: 1.3.6.1.4.1.13742.4.1.1.2.0, as: text, description: Serial number (serialNumber).}
  software_version: {oid: 1.3.6.1.4.1.13742.4.1.1.1.0, as: text, description: Firmware (firmwareVersion).}
tables:
  external_sensors:
    title: External sensors
    label: name
    rows: reading
    columns:
      name: {oid: 1.3.6.1.4.1.13742.4.3.3.1.4, static: true, as: text, description: Name (externalSensorName).}
      unit: {oid: 1.3.6.1.4.1.13742.4.3.3.1.16, static: true, values: {-1: none, 7: degreeC, 9: percent, 14: degreeF}, informative: true, description: Unit (externalSensorUnits).}
      decimals: {oid: 1.3.6.1.4.1.13742.4.3.3.1.17, static: true, type: int64, description: Decimal places that the device sends (externalSensorDecimalDigits).}
      state: {oid: 1.3.6.1.4.1.13742.4.3.3.1.40, values: {-1: unavailable, 0: open, 1: closed, 2: belowLowerCritical, 3: belowLowerWarning, 4: normal, 5: aboveUpperWarning, 6: aboveUpperCritical, 7: "on", 8: "off", 9: detected, 10: notDetected, 11: alarmed}, description: State (externalSensorState).}
      reading: {oid: 1.3.6.1.4.1.13742.4.3.3.1.41, type: float64, decimals: decimals, unless: {state: unavailable}, description: Reading in that unit (externalSensorValue).}
health:
  temperature: {table: external_sensors, value: reading, where: {unit: "degree[CF]"}, fahrenheit_if: {unit: degreeF}, check: {warning: 35, critical: 45, transient: true}}
checks:
  humidity: {table: external_sensors, value: reading, where: vars.unit == "percent", transient: true}
  sensor: {table: external_sensors, value: state, where: value != "unavailable", ok: normal|open|closed|on|off|notDetected, critical_when: 'value.matches("Critical|alarmed")', depends_on: [temperature, humidity]}
