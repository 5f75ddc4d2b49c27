kind: snmp
title: DC power system by Eaton
description: The controllers SC200 and SC300, from their MIBs.
match: {sys_object_id: [1.3.6.1.4.1.1918.2.13, 1.3.6.1.4.1.1918.2.14], priority: 13}
points:
  model: {oid: [1.3.6.1.4.1.1918.2.13.10.10.30.0, 1.3.6.1.4.1.1918.2.14.10.10.30.0], as: text, description: Model of the system (systemType).}
  serial_number: {oid: [1.3.6.1.4.1.1918.2.13.10.10.20.0, 1.3.6.1.4.1.1918.2.14.10.10.20.0], as: text, description: Serial number of the system (systemSerialNumber).}
  software_version: {oid: [1.3.6.1.4.1.1918.2.13.10.20.30.0, 1.3.6.1.4.1.1918.2.14.10.20.30.0], type: string, preprocess: [{regex: '(\d+\.\S+)', output: '\1'}], description: Firmware (softwareVersion).}
  bus_voltage: {oid: [1.3.6.1.4.1.1918.2.13.10.70.10.20.0, 1.3.6.1.4.1.1918.2.14.10.70.10.20.0], type: float64, scale: 0.01, unit: V, no_value: &none [2147483647, -2147483648], description: Voltage of the DC bus (busVoltage).}
  load_current: {oid: [1.3.6.1.4.1.1918.2.13.10.50.10.0, 1.3.6.1.4.1.1918.2.14.10.50.10.0], type: float64, unit: A, no_value: *none, description: Current of all loads (loadCurrent).}
  battery_temperature: {oid: [1.3.6.1.4.1.1918.2.13.10.100.30.0, 1.3.6.1.4.1.1918.2.14.10.100.30.0], type: float64, unit: °C, no_value: *none, description: Battery temperature (batteryTemperature).}
  charge_state: {oid: [1.3.6.1.4.1.1918.2.13.10.100.45.0, 1.3.6.1.4.1.1918.2.14.10.100.45.0], values: {100: float, 101: discharge, 102: charge, 103: unavailable}, description: State of the battery (batteryChargeState).}
  critical_alarm: {oid: [1.3.6.1.4.1.1918.2.13.10.110.5.10.0, 1.3.6.1.4.1.1918.2.14.10.110.5.10.0], type: bool, description: Whether a critical alarm is active (summaryAlarmCritical).}
  major_alarm: {oid: [1.3.6.1.4.1.1918.2.13.10.110.5.20.0, 1.3.6.1.4.1.1918.2.14.10.110.5.20.0], type: bool, description: Whether a major alarm is active (summaryAlarmMajor).}
  minor_alarm: {oid: [1.3.6.1.4.1.1918.2.13.10.110.5.30.0, 1.3.6.1.4.1.1918.2.14.10.110.5.30.0], type: bool, description: Whether a minor alarm is active (summaryAlarmMinor).}
tables:
  rectifiers:
    title: Rectifiers
    unless: {connection: notDetected}
    columns:
      connection: {oid: [1.3.6.1.4.1.1918.2.13.10.60.30.1.120, 1.3.6.1.4.1.1918.2.14.10.60.30.1.120], values: {0: notDetected, 1: detected, 2: registered, 3: lost, 4: missing, 5: rebooting}, description: Whether it answers (rectifierRegistrationState).}
      state: {oid: [1.3.6.1.4.1.1918.2.13.10.60.30.1.130, 1.3.6.1.4.1.1918.2.14.10.60.30.1.130], values: {0: ok, 1: badStatus, 2: badOutput}, description: State (rectifierFailedState).}
  contacts:
    title: Contacts
    label: name
    where: {enabled: "true"}
    columns:
      name: {oid: [1.3.6.1.4.1.1918.2.13.10.90.40.1.50, 1.3.6.1.4.1.1918.2.14.10.90.40.1.50], static: true, as: text, description: Name (diName).}
      enabled: {oid: [1.3.6.1.4.1.1918.2.13.10.90.40.1.40, 1.3.6.1.4.1.1918.2.14.10.90.40.1.40], static: true, type: bool, informative: true, description: Whether it is in use (diStatus).}
      state: {oid: [1.3.6.1.4.1.1918.2.13.10.90.40.1.20, 1.3.6.1.4.1.1918.2.14.10.90.40.1.20], values: {0: normal, 1: warning, 2: major, 3: minor, 4: reserved, 5: critical, 6: control}, description: State of its alarm (diState).}
health:
  temperature: {value: battery_temperature, check: {warning: 45, critical: 55}}
  power_supply_status:
    - {table: rectifiers, value: connection, ok: detected|registered|rebooting, failed: lost|missing}
    - {table: rectifiers, value: state, ok: ok, failed: bad.*, check: {unless: 'vars.connection in ["lost", "missing"]', transient: true}}
  on_battery: {value: charge_state, ignore: unavailable, "true": discharge, "false": .*}
checks:
  sensor: {table: contacts, value: state, ok: normal|control, critical_when: 'value in ["major", "critical"]'}
  overall-status:
    value: minor_alarm
    warning_when: value
    critical_when: vars.major_alarm == true || vars.critical_alarm == true
    depends_on: [ups-on-battery, power-supply, temperature, sensor]
    message: "{device} has an active alarm"
