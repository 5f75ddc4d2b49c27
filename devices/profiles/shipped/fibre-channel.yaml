kind: snmp
title: Storage switch or array
description: The sensors of FCMGMT-MIB, which Fibre Channel switches and arrays of many makes have.
match: {has: [1.3.6.1.3.94.1.8], priority: 3}
tables:
  connectivity_units:
    title: Units
    label: name
    rows: status
    columns:
      name: {oid: [1.3.6.1.3.94.1.6.1.20, 1.3.6.1.3.94.1.6.1.7], static: true, as: text, description: Name (connUnitName).}
      status: {oid: 1.3.6.1.3.94.1.6.1.6, values: {1: unknown, 2: unused, 3: ok, 4: warning, 5: failed}, description: Overall status (connUnitStatus).}
  unit_sensors:
    title: Sensors of the unit
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.3.94.1.8.1.3, as: text, description: Name (connUnitSensorName).}
      state: {oid: 1.3.6.1.3.94.1.8.1.4, values: {1: unknown, 2: other, 3: ok, 4: warning, 5: failed}, description: State (connUnitSensorStatus).}
      message: {oid: 1.3.6.1.3.94.1.8.1.6, as: text, description: Details (connUnitSensorMessage).}
      kind: {oid: 1.3.6.1.3.94.1.8.1.7, static: true, values: {1: unknown, 2: other, 3: battery, 4: fan, 5: powerSupply, 6: transmitter, 7: enclosure, 8: board, 9: receiver}, informative: true, description: The part that it watches (connUnitSensorType).}
      measures: {oid: 1.3.6.1.3.94.1.8.1.8, static: true, values: {1: unknown, 2: other, 3: temperature, 4: pressure, 5: voltage, 6: current, 7: airflow, 8: frequency, 9: power, 10: door}, informative: true, description: What it measures (connUnitSensorCharacteristic).}
health:
  fan_status: {table: unit_sensors, value: state, where: {kind: fan}, ignore: unknown|other, ok: ok, warning: warning, failed: failed, fallback: true}
  power_supply_status: {table: unit_sensors, value: state, where: {kind: powerSupply}, unless: {measures: temperature}, ignore: unknown|other, ok: ok, warning: warning, failed: failed, fallback: true}
checks:
  overall-status: {table: connectivity_units, value: status, where: '!(value in ["unknown", "unused"])', ok: ok, critical_when: 'value == "failed"'}
  hardware:
    table: unit_sensors
    value: state
    where: '!(vars.kind in ["fan", "powerSupply", "transmitter", "receiver"] || vars.measures == "temperature" || value in ["unknown", "other"])'
    ok: ok
    critical_when: value == "failed"
  temperature:
    table: unit_sensors
    value: state
    fallback: true
    where: vars.measures == "temperature" && !(value in ["unknown", "other"])
    ok: ok
    critical_when: value == "failed"
    message: "{device}: {label} reports {value}"
