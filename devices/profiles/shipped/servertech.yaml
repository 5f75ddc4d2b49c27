kind: snmp
title: Server Technology Sentry PDU
description: From Sentry3-MIB and Sentry4-MIB.
match: {has: [1.3.6.1.4.1.1718], priority: 13}
points:
  model: {oid: [1.3.6.1.4.1.1718.4.1.2.2.1.5.1, 1.3.6.1.4.1.1718.3.2.1.1.7.1], as: text, description: "Model of the first unit (st4UnitModel, towerModelNumber)."}
  serial_number: {oid: [1.3.6.1.4.1.1718.4.1.2.2.1.4.1, 1.3.6.1.4.1.1718.3.2.1.1.6.1], as: text, description: "Serial number of the first unit (st4UnitProductSN, towerProductSN)."}
  software_version: {oid: [1.3.6.1.4.1.1718.4.1.1.1.3.0, 1.3.6.1.4.1.1718.3.1.1.0], type: string, preprocess: [{regex: '(?:Version )?(\d+\.\S+)', output: '\1'}], description: "Firmware (st4SystemFirmwareVersion, systemVersion)."}
  temperature_scale: {oid: 1.3.6.1.4.1.1718.4.1.9.1.10.0, values: {0: celsius, 1: fahrenheit}, informative: true, description: Scale of the Sentry4 probes (st4TempSensorScale).}
tables:
  towers:
    title: Sentry3 units
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.1718.3.2.1.1.3, static: true, as: text, description: Name (towerName).}
      state: {oid: 1.3.6.1.4.1.1718.3.2.1.1.4, values: {0: normal, 1: noComm, 2: fanFail, 3: overTemp, 4: nvmFail, 5: outOfBalance}, description: State (towerStatus).}
  units:
    title: Sentry4 units
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.2.2.1.3, static: true, as: text, description: Name (st4UnitName).}
      state: {oid: 1.3.6.1.4.1.1718.4.1.2.3.1.1, values: &status {0: normal, 1: disabled, 2: purged, 5: reading, 6: settle, 7: notFound, 8: lost, 9: readError, 10: noComm, 11: pwrError, 12: breakerTripped, 13: fuseBlown, 14: lowAlarm, 15: lowWarning, 16: highWarning, 17: highAlarm, 18: alarm, 19: underLimit, 20: overLimit, 21: nvmFail, 22: profileError, 23: conflict}, description: State (st4UnitStatus).}
  infeeds:
    title: Input feeds
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.1718.3.2.2.1.3, as: text, description: Name (infeedName).}
      current: {oid: 1.3.6.1.4.1.1718.3.2.2.1.7, type: float64, scale: 0.01, unit: A, min: 0, description: Current (infeedLoadValue).}
      voltage: {oid: 1.3.6.1.4.1.1718.3.2.2.1.11, type: float64, scale: 0.1, unit: V, min: 0, description: Voltage (infeedVoltage).}
      power: {oid: 1.3.6.1.4.1.1718.3.2.2.1.12, type: float64, unit: W, min: 0, description: Active power (infeedPower).}
      state: {oid: 1.3.6.1.4.1.1718.3.2.2.1.5, values: {0: "off", 1: "on", 2: offWait, 3: onWait, 4: offError, 5: onError, 6: noComm, 7: reading, 8: offFuse, 9: onFuse}, description: State (infeedStatus).}
      load_state: {oid: 1.3.6.1.4.1.1718.3.2.2.1.6, values: {0: normal, 1: notOn, 2: reading, 3: loadLow, 4: loadHigh, 5: overLoad, 6: readError, 7: noComm}, description: Load compared with the limits (infeedLoadStatus).}
  cords:
    title: Input cords
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.3.2.1.3, as: text, description: Name (st4InputCordName).}
      power: {oid: 1.3.6.1.4.1.1718.4.1.3.3.1.3, type: float64, unit: W, min: 0, description: Active power (st4InputCordActivePower).}
      state: {oid: 1.3.6.1.4.1.1718.4.1.3.3.1.2, values: *status, description: State (st4InputCordStatus).}
      power_state: {oid: 1.3.6.1.4.1.1718.4.1.3.3.1.4, values: *status, description: Power compared with the limits (st4InputCordActivePowerStatus).}
  lines:
    title: Lines
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.4.2.1.4, static: true, as: text, description: Label (st4LineLabel).}
      state: {oid: 1.3.6.1.4.1.1718.4.1.4.3.1.4, values: *status, description: Current compared with the limits (st4LineCurrentStatus).}
  phases:
    title: Phases
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.5.2.1.4, static: true, as: text, description: Label (st4PhaseLabel).}
      state: {oid: 1.3.6.1.4.1.1718.4.1.5.3.1.4, values: *status, description: Voltage compared with the limits (st4PhaseVoltageStatus).}
  breakers:
    title: Breakers and fuses
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.6.2.1.4, static: true, as: text, description: Label (st4OcpLabel).}
      state: {oid: 1.3.6.1.4.1.1718.4.1.6.3.1.1, values: *status, description: State (st4OcpStatus).}
  branches:
    title: Branches
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.7.2.1.4, static: true, as: text, description: Label (st4BranchLabel).}
      state: {oid: 1.3.6.1.4.1.1718.4.1.7.3.1.4, values: *status, description: Current compared with the limits (st4BranchCurrentStatus).}
  climate_probes:
    title: Sentry3 probes
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.1718.3.2.5.1.3, as: text, description: Name (tempHumidSensorName).}
      scale: {oid: 1.3.6.1.4.1.1718.3.2.5.1.13, values: {0: celsius, 1: fahrenheit}, informative: true, description: Scale of its value (tempHumidSensorTempScale).}
      value: {oid: 1.3.6.1.4.1.1718.3.2.5.1.6, type: float64, scale: 0.1, unless: {value: -0.1}, description: Temperature in that scale (tempHumidSensorTempValue).}
      state: {oid: 1.3.6.1.4.1.1718.3.2.5.1.5, values: {0: normal, 1: notFound, 2: reading, 3: tempLow, 4: tempHigh, 5: readError, 6: lost, 7: noComm}, description: State (tempHumidSensorTempStatus).}
      humidity: {oid: 1.3.6.1.4.1.1718.3.2.5.1.10, type: float64, unit: "%", no_value: [-1], description: Relative humidity (tempHumidSensorHumidValue).}
  temperature_probes:
    title: Sentry4 probes
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.9.2.1.3, as: text, description: Name (st4TempSensorName).}
      value: {oid: 1.3.6.1.4.1.1718.4.1.9.3.1.1, type: float64, scale: 0.1, unless: {value: -41}, description: Temperature in the device's scale (st4TempSensorValue).}
      state: {oid: 1.3.6.1.4.1.1718.4.1.9.3.1.2, values: *status, description: State (st4TempSensorStatus).}
  humidity_probes:
    title: Sentry4 humidity probes
    label: name
    rows: humidity
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.10.2.1.3, static: true, as: text, description: Name (st4HumidSensorName).}
      humidity: {oid: 1.3.6.1.4.1.1718.4.1.10.3.1.1, type: float64, unit: "%", no_value: [-1], description: Relative humidity (st4HumidSensorValue).}
  water_sensors:
    title: Water sensors
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.11.2.1.3, static: true, as: text, description: Name (st4WaterSensorName).}
      state: {oid: 1.3.6.1.4.1.1718.4.1.11.3.1.1, values: *status, description: State (st4WaterSensorStatus).}
  contacts:
    title: Contacts
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.1718.4.1.12.2.1.3, static: true, as: text, description: Name (st4CcSensorName).}
      state: {oid: 1.3.6.1.4.1.1718.4.1.12.3.1.1, values: *status, description: State (st4CcSensorStatus).}
health:
  temperature:
    - {table: climate_probes, value: value, fahrenheit_if: {scale: fahrenheit}, check: &room {warning: 35, critical: 45, transient: true}}
    - {table: temperature_probes, value: value, fahrenheit_if: {temperature_scale: fahrenheit}, check: *room}
checks:
  humidity: [{table: climate_probes, value: humidity, transient: true}, {table: humidity_probes, value: humidity, transient: true}]
  # Every part of a unit that does not answer says noComm, and every part without power says so too.
  hardware:
    - {table: towers, value: state, ok: normal}
    - &part {table: units, value: state, where: '!(value in ["disabled", "purged", "notFound"])', ok: normal|reading|settle, critical_when: 'value.matches("(?i)alarm|pwrError|breakerTripped|fuseBlown")'}
    - {<<: *part, table: cords, unless: &silent value == "noComm"}
    - {<<: *part, table: breakers, unless: 'value in ["noComm", "pwrError"]'}
    - {table: infeeds, value: state, unless: *silent, ok: on|onWait|reading, critical_when: 'value in ["off", "offError", "offFuse", "onFuse"]'}
  sensor:
    - &limit {<<: *part, table: lines, unless: 'value in ["noComm", "pwrError", "breakerTripped", "fuseBlown"]'}
    - {<<: *limit, table: phases}
    - {<<: *limit, table: branches}
    - {<<: *limit, table: cords, value: power_state, unless: 'value == vars.state && value != "normal"'}
    - {<<: *limit, table: water_sensors}
    - {<<: *limit, table: contacts}
    - {<<: *limit, table: temperature_probes, depends_on: [temperature]}
    - {table: climate_probes, value: state, where: value != "notFound", unless: *silent, ok: normal|reading, depends_on: [temperature]}
    - {table: infeeds, value: load_state, unless: 'value in ["noComm", "notOn"]', ok: normal|reading|loadLow, critical_when: value == "overLoad"}
