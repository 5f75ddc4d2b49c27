kind: snmp
title: Rack PDU by Geist (Vertiv)
description: From VERTIV-V5-MIB. Temperatures are in the unit that temperature_unit names.
match: {has: [1.3.6.1.4.1.21239.5.2], priority: 30}
points:
  model: {oid: [1.3.6.1.4.1.21239.5.2.1.8.0, 1.3.6.1.4.1.21239.5.2.1.1.0], as: text, description: Model (productModelNumber).}
  serial_number: {oid: 1.3.6.1.4.1.21239.5.2.1.10.0, as: text, description: Serial number (productSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.21239.5.2.1.2.0, as: text, description: Firmware (productVersion).}
  temperature_unit: {oid: 1.3.6.1.4.1.21239.5.2.1.7.0, values: {0: fahrenheit, 1: celsius}, informative: true, description: The unit of temperatures (temperatureUnits).}
  alarms: {oid: 1.3.6.1.4.1.21239.5.2.1.13.0, type: int64, description: Number of active alarms (productAlarmCount).}
  warnings: {oid: 1.3.6.1.4.1.21239.5.2.1.14.0, type: int64, description: Number of active warnings (productWarnCount).}
tables:
  temperatures:
    title: Temperatures
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.21239.5.2.4.1.3, static: true, as: text, description: Name (tempSensorLabel).}
      available: {oid: 1.3.6.1.4.1.21239.5.2.4.1.4, values: &available {0: "no", 1: "yes", 2: partly}, description: Whether the sensor is available (tempSensorAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.2.4.1.5, type: float64, scale: 0.1, unless: {available: "no"}, description: Temperature (tempSensorTemp).}
  humidity_sensors:
    title: THD sensors
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.21239.5.2.9.1.3, static: true, as: text, description: Name (thdSensorLabel).}
      available: {oid: 1.3.6.1.4.1.21239.5.2.9.1.4, values: *available, description: Whether the sensor is available (thdSensorAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.2.9.1.5, type: float64, scale: 0.1, unless: {available: "no"}, description: Temperature (thdSensorTemp).}
      humidity: {oid: 1.3.6.1.4.1.21239.5.2.9.1.6, type: float64, unit: "%", unless: {available: "no"}, description: Relative humidity (thdSensorHumidity).}
# The check of its availability reports a sensor that is lost, so those of its readings need not.
health:
  temperature:
    - &room {table: temperatures, value: temperature, fahrenheit_if: {temperature_unit: fahrenheit}, check: {warning: 35, critical: 45, transient: true}}
    - {<<: *room, table: humidity_sensors}
checks:
  humidity:
    - {table: humidity_sensors, value: humidity, transient: true}
  sensor:
    - &answers {table: temperatures, value: available, ok: "yes", message: "{device}: the sensor {label} is not fully available"}
    - {<<: *answers, table: humidity_sensors}
  overall-status:
    value: alarms
    warning_when: vars.warnings != null && vars.warnings > 0
    critical_when: value > 0
    depends_on: [temperature, humidity, sensor]
    message: "{device} has {value} alarms and {vars.warnings} warnings"
