kind: snmp
title: NetBotz room monitor
description: From NetBotz50-MIB and NETBOTZV2-MIB.
match: {sys_object_id: [1.3.6.1.4.1.52674.500, 1.3.6.1.4.1.5528.100], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.318.1.4.2.2.1.2.1, as: text, description: Model.}
  serial_number: {oid: 1.3.6.1.4.1.318.1.4.2.2.1.3.1, as: text, description: Serial number.}
  software_version: {oid: 1.3.6.1.4.1.318.1.4.2.4.1.4.1, as: text, description: Firmware.}
tables:
  temperatures:
    title: Temperature sensors
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.52674.500.4.1.1.1.4, 1.3.6.1.4.1.5528.100.4.1.1.1.4], static: true, as: text, description: Name (tempSensorLabel).}
      temperature: {oid: [1.3.6.1.4.1.52674.500.4.1.1.1.8, 1.3.6.1.4.1.5528.100.4.1.1.1.8], type: float64, unit: °C, description: Temperature (tempSensorValueInt).}
      alarm: {oid: [1.3.6.1.4.1.52674.500.4.1.1.1.3, 1.3.6.1.4.1.5528.100.4.1.1.1.3], values: &alarm {0: normal, 1: info, 2: warning, 3: error, 4: critical, 5: failure}, description: Its worst alarm (tempSensorErrorStatus).}
  humidity_sensors:
    title: Humidity sensors
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.52674.500.4.1.2.1.4, 1.3.6.1.4.1.5528.100.4.1.2.1.4], static: true, as: text, description: Name (humiSensorLabel).}
      humidity: {oid: [1.3.6.1.4.1.52674.500.4.1.2.1.8, 1.3.6.1.4.1.5528.100.4.1.2.1.8], type: float64, unit: "%", description: Relative humidity (humiSensorValueInt).}
      alarm: {oid: [1.3.6.1.4.1.52674.500.4.1.2.1.3, 1.3.6.1.4.1.5528.100.4.1.2.1.3], values: *alarm, description: Its worst alarm (humiSensorErrorStatus).}
  airflow_sensors:
    title: Airflow sensors
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.52674.500.4.1.5.1.4, 1.3.6.1.4.1.5528.100.4.1.5.1.4], static: true, as: text, description: Name (airFlowSensorLabel).}
      alarm: {oid: [1.3.6.1.4.1.52674.500.4.1.5.1.3, 1.3.6.1.4.1.5528.100.4.1.5.1.3], values: *alarm, description: Its worst alarm (airFlowSensorErrorStatus).}
  contacts:
    title: Contacts
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.52674.500.4.2.1.1.4, 1.3.6.1.4.1.5528.100.4.2.1.1.4], static: true, as: text, description: Name (dryContactSensorLabel).}
      alarm: {oid: [1.3.6.1.4.1.52674.500.4.2.1.1.3, 1.3.6.1.4.1.5528.100.4.2.1.1.3], values: *alarm, description: Its worst alarm (dryContactSensorErrorStatus).}
  doors:
    title: Doors
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.52674.500.4.2.2.1.4, 1.3.6.1.4.1.5528.100.4.2.2.1.4], static: true, as: text, description: Name (doorSwitchSensorLabel).}
      alarm: {oid: [1.3.6.1.4.1.52674.500.4.2.2.1.3, 1.3.6.1.4.1.5528.100.4.2.2.1.3], values: *alarm, description: Its worst alarm (doorSwitchSensorErrorStatus).}
  other_sensors:
    title: Other sensors
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.52674.500.4.2.10.1.4, 1.3.6.1.4.1.5528.100.4.2.10.1.4], static: true, as: text, description: Name (otherStateSensorLabel).}
      alarm: {oid: [1.3.6.1.4.1.52674.500.4.2.10.1.3, 1.3.6.1.4.1.5528.100.4.2.10.1.3], values: *alarm, description: Its worst alarm (otherStateSensorErrorStatus).}
  smoke_sensors:
    title: Smoke sensors
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.52674.500.4.2.12.1.4, static: true, as: text, description: Name (smokeSensorLabel).}
      smoke: {oid: 1.3.6.1.4.1.52674.500.4.2.12.1.2, type: bool, no_value: [-1], description: Whether it detects smoke (smokeSensorValue).}
      alarm: {oid: 1.3.6.1.4.1.52674.500.4.2.12.1.3, values: *alarm, description: Its worst alarm (smokeSensorErrorStatus).}
  leak_sensors:
    title: Leak sensors
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.52674.500.4.2.13.1.4, static: true, as: text, description: Name (leakSensorLabel).}
      leak: {oid: 1.3.6.1.4.1.52674.500.4.2.13.1.2, type: bool, no_value: [-1], description: Whether it detects a leak (leakSensorValue).}
      alarm: {oid: 1.3.6.1.4.1.52674.500.4.2.13.1.3, values: *alarm, description: Its worst alarm (leakSensorErrorStatus).}
  pods:
    title: Pods
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.52674.500.2.1.1.4, 1.3.6.1.4.1.5528.100.2.1.1.4], static: true, as: text, description: Name (enclosureLabel).}
      alarm: {oid: [1.3.6.1.4.1.52674.500.2.1.1.3, 1.3.6.1.4.1.5528.100.2.1.1.3], values: *alarm, description: Its worst alarm (enclosureErrorStatus).}
# The check of its alarm reports a sensor that is lost, so those of its readings need not.
health:
  temperature: {table: temperatures, value: temperature, check: {warning: 35, critical: 45, transient: true}}
checks:
  humidity: {table: humidity_sensors, value: humidity, transient: true}
  sensor:
    - &alarmed {table: temperatures, value: alarm, ok: normal|info, critical_when: 'value in ["critical", "failure"]', depends_on: [temperature, humidity]}
    - {<<: *alarmed, table: humidity_sensors}
    - {<<: *alarmed, table: airflow_sensors}
    - {<<: *alarmed, table: contacts}
    - {<<: *alarmed, table: doors}
    - {<<: *alarmed, table: other_sensors}
    - {<<: *alarmed, table: smoke_sensors, unless: vars.smoke == true}
    - {<<: *alarmed, table: leak_sensors, unless: vars.leak == true}
    - {table: smoke_sensors, value: smoke, transient: true, critical_when: value, delay: 0s, message: "{device}: {label} detects smoke"}
    - {table: leak_sensors, value: leak, transient: true, critical_when: value, delay: 0s, message: "{device}: {label} detects a leak"}
  # A pod's alarm repeats those of its sensors, unless the pod itself has failed.
  hardware: {table: pods, value: alarm, ok: normal|info|warning|error|critical, critical_when: value == "failure"}
