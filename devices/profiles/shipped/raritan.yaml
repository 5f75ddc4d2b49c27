kind: snmp
title: Raritan PDU
description: From PDU2-MIB.
match: {has: [1.3.6.1.4.1.13742.6.3], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.13742.6.3.2.1.1.3.1, as: text, description: Model (pduModel).}
  serial_number: {oid: 1.3.6.1.4.1.13742.6.3.2.1.1.4.1, as: text, description: Serial number (pduSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.13742.6.3.2.3.1.6.1.1.1, as: text, description: Firmware of the main controller (boardFirmwareVersion).}
tables:
  inlet_sensors:
    title: Inlet sensors
    index: [pdu, inlet, kind]
    rows: reading
    where: {kind: '[a-z]+'}
    columns:
      kind: {index: kind, values: {1: amperes, 3: unbalancedCurrent, 4: volts, 5: watts, 6: voltAmperes, 7: powerFactor, 8: wattHours, 22: surgeProtector, 23: hertz, 26: residualCurrent, 27: residualCurrentMonitor}, informative: true, description: Sensor type.}
      decimals: {oid: 1.3.6.1.4.1.13742.6.3.3.4.1.7, type: int64, description: Decimal places that the device sends (inletSensorDecimalDigits).}
      reading: {oid: 1.3.6.1.4.1.13742.6.5.2.3.1.4, type: float64, decimals: decimals, description: Reading (measurementsInletSensorValue).}
      state: {oid: 1.3.6.1.4.1.13742.6.5.2.3.1.3, values: &states {-1: unavailable, 0: open, 1: closed, 2: belowLowerCritical, 3: belowLowerWarning, 4: normal, 5: aboveUpperWarning, 6: aboveUpperCritical, 7: "on", 8: "off", 9: detected, 10: notDetected, 11: alarmed, 12: ok, 14: fail, 15: "yes", 16: "no", 17: standby, 18: one, 19: two, 20: inSync, 21: outOfSync, 22: i1OpenFault, 23: i1ShortFault, 24: i2OpenFault, 25: i2ShortFault, 26: fault, 27: warning, 28: critical, 29: selfTest, 30: nonRedundant}, description: State (measurementsInletSensorState).}
  breakers:
    title: Breakers
    index: [pdu, breaker, kind]
    rows: state
    where: {kind: '[a-z]+'}
    columns:
      kind: {index: kind, values: {1: amperes, 15: trip}, informative: true, description: Sensor type.}
      state: {oid: 1.3.6.1.4.1.13742.6.5.3.3.1.3, values: *states, description: State (measurementsOverCurrentProtectorSensorState).}
  external_sensors:
    title: External sensors
    index: [pdu, sensor]
    label: name
    rows: reading
    columns:
      name: {oid: 1.3.6.1.4.1.13742.6.3.6.3.1.4, as: text, description: Name (externalSensorName).}
      kind: {oid: 1.3.6.1.4.1.13742.6.3.6.3.1.2, static: true, type: int64, description: "Type, such as 10 for temperature and 11 for humidity (externalSensorType)."}
      unit: {oid: 1.3.6.1.4.1.13742.6.3.6.3.1.16, values: {-1: none, 0: other, 1: volt, 2: amp, 3: watt, 4: voltamp, 5: wattHour, 6: voltampHour, 7: degreeC, 8: hertz, 9: percent, 10: meterpersec, 11: pascal, 12: psi, 13: g, 14: degreeF, 15: feet, 16: inches, 17: cm, 18: meters, 19: rpm, 20: degrees, 21: lux, 22: grampercubicmeter, 23: var}, informative: true, description: Unit (externalSensorUnits).}
      decimals: {oid: 1.3.6.1.4.1.13742.6.3.6.3.1.17, type: int64, description: Decimal places that the device sends (externalSensorDecimalDigits).}
      available: {oid: 1.3.6.1.4.1.13742.6.5.5.3.1.2, type: bool, informative: true, description: Whether it is connected (measurementsExternalSensorIsAvailable).}
      reading: {oid: 1.3.6.1.4.1.13742.6.5.5.3.1.4, type: float64, decimals: decimals, where: {available: "true"}, unless: {unit: none}, description: Reading in that unit (measurementsExternalSensorValue).}
      state: {oid: 1.3.6.1.4.1.13742.6.5.5.3.1.3, values: *states, description: State (measurementsExternalSensorState).}
health:
  temperature: {table: external_sensors, value: reading, where: {unit: "degree[CF]"}, fahrenheit_if: {unit: degreeF}, check: {warning: 35, critical: 45, transient: true}}
checks:
  humidity: {table: external_sensors, value: reading, where: vars.kind == 11, transient: true}
  sensor:
    - &limits {table: inlet_sensors, value: state, where: value != "unavailable", ok: normal|ok|selfTest, critical_when: 'value.matches("(?i)critical|alarmed|fail|fault")', message: "{device}: the inlet's {vars.kind} ({label}) is {value}"}
    - {<<: *limits, table: breakers, ok: normal|closed, critical_when: 'value in ["open", "belowLowerCritical", "aboveUpperCritical"]', message: "{device}: the breaker's {vars.kind} ({label}) is {value}"}
    # A contact says alarmed where its position is not the normal one.
    - {<<: *limits, table: external_sensors, ok: normal|ok|open|closed|on|off|notDetected, depends_on: [temperature, humidity], message: "{device}: the sensor {label} is {value}"}
