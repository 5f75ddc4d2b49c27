kind: snmp
title: Climate monitor by Geist (Vertiv)
description: Watchdog and other devices with version 4 of Geist's MIB. Temperatures are in the unit that temperature_unit names.
match: {has: [1.3.6.1.4.1.21239.5.1.1], priority: 30}
points:
  model: {oid: 1.3.6.1.4.1.21239.5.1.1.1.0, as: text, description: Product name (productTitle).}
  firmware: {oid: 1.3.6.1.4.1.21239.5.1.1.2.0, as: text, description: Revision of the firmware (productVersion).}
  software_version: {oid: 1.3.6.1.4.1.21239.5.1.1.2.0, as: text, description: Revision of the firmware (productVersion).}
  device_name: {oid: 1.3.6.1.4.1.21239.5.1.1.3.0, as: text, description: Name (productFriendlyName).}
  hardware_address: {oid: 1.3.6.1.4.1.21239.5.1.1.4.0, as: mac, description: MAC address (productMacAddress).}
  sensor_count: {oid: 1.3.6.1.4.1.21239.5.1.1.6.0, type: int64, description: Number of sensors (deviceCount).}
  temperature_unit: {oid: 1.3.6.1.4.1.21239.5.1.1.7.0, values: {0: fahrenheit, 1: celsius}, informative: true, description: The unit of temperatures (temperatureUnits).}
  hardware: {oid: 1.3.6.1.4.1.21239.5.1.1.8.0, as: text, description: The model in full.}
tables:
  internal:
    title: Built in
    description: The built-in sensor.
    index: [sensor]
    label: name
    columns:
      serial_number: {oid: 1.3.6.1.4.1.21239.5.1.2.1.2, as: text, description: Serial number (internalSerial).}
      name: {oid: 1.3.6.1.4.1.21239.5.1.2.1.3, as: text, description: Name (internalName).}
      available: {oid: 1.3.6.1.4.1.21239.5.1.2.1.4, values: &available {0: "no", 1: "yes", 2: partly}, description: Whether the sensor is available (internalAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.1.2.1.5, type: float64, scale: 0.1, unless: {available: "no"}, description: Temperature (internalTemp).}
      humidity: {oid: 1.3.6.1.4.1.21239.5.1.2.1.6, type: float64, unit: "%", min: 0, max: 100, description: Relative humidity (internalHumidity).}
      dew_point: {oid: 1.3.6.1.4.1.21239.5.1.2.1.7, type: float64, scale: 0.1, description: Dew point (internalDewPoint).}
  temperatures:
    title: Temperatures
    description: An external temperature sensor.
    index: [sensor]
    label: name
    columns:
      serial_number: {oid: 1.3.6.1.4.1.21239.5.1.4.1.2, as: text, description: Serial number (tempSensorSerial).}
      name: {oid: 1.3.6.1.4.1.21239.5.1.4.1.3, as: text, description: Name (tempSensorName).}
      available: {oid: 1.3.6.1.4.1.21239.5.1.4.1.4, values: {0: "no", 1: "yes", 2: partly}, description: Whether the sensor is available (tempSensorAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.1.4.1.5, type: float64, scale: 0.1, unless: {available: "no"}, description: Temperature (tempSensorTemp).}
  airflow_sensors:
    title: Airflow sensors
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.21239.5.1.5.1.3, static: true, as: text, description: Name (airFlowSensorName).}
      available: {oid: 1.3.6.1.4.1.21239.5.1.5.1.4, values: *available, description: Whether the sensor is available (airFlowSensorAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.1.5.1.5, type: float64, scale: 0.1, unless: {available: "no"}, description: Temperature (airFlowSensorTemp).}
      humidity: {oid: 1.3.6.1.4.1.21239.5.1.5.1.7, type: float64, unit: "%", unless: {available: "no"}, description: Relative humidity (airFlowSensorHumidity).}
  dew_point_sensors:
    title: Dew point sensors
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.21239.5.1.6.1.3, static: true, as: text, description: Name (dewPointSensorName).}
      available: {oid: 1.3.6.1.4.1.21239.5.1.6.1.4, values: *available, description: Whether the sensor is available (dewPointSensorAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.1.6.1.5, type: float64, scale: 0.1, unless: {available: "no"}, description: Temperature (dewPointSensorTemp).}
      humidity: {oid: 1.3.6.1.4.1.21239.5.1.6.1.6, type: float64, unit: "%", unless: {available: "no"}, description: Relative humidity (dewPointSensorHumidity).}
  triple_sensors:
    title: T3HD sensors
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.21239.5.1.8.1.3, static: true, as: text, description: Name (t3hdSensorName).}
      available: {oid: 1.3.6.1.4.1.21239.5.1.8.1.4, values: *available, description: Whether the sensor is available (t3hdSensorAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.1.8.1.6, type: float64, scale: 0.1, unless: {available: "no"}, description: Temperature (t3hdSensorIntTemp).}
      humidity: {oid: 1.3.6.1.4.1.21239.5.1.8.1.7, type: float64, unit: "%", unless: {available: "no"}, description: Relative humidity (t3hdSensorIntHumidity).}
  humidity_sensors:
    title: THD sensors
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.21239.5.1.9.1.3, static: true, as: text, description: Name (thdSensorName).}
      available: {oid: 1.3.6.1.4.1.21239.5.1.9.1.4, values: *available, description: Whether the sensor is available (thdSensorAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.1.9.1.5, type: float64, scale: 0.1, unless: {available: "no"}, description: Temperature (thdSensorTemp).}
      humidity: {oid: 1.3.6.1.4.1.21239.5.1.9.1.6, type: float64, unit: "%", unless: {available: "no"}, description: Relative humidity (thdSensorHumidity).}
# The check of its availability reports a sensor that is lost, so those of its readings need not.
health:
  temperature:
    - &room {table: internal, value: temperature, fahrenheit_if: {temperature_unit: fahrenheit}, check: {warning: 35, critical: 45, transient: true}}
    - {<<: *room, table: temperatures}
    - {<<: *room, table: airflow_sensors}
    - {<<: *room, table: dew_point_sensors}
    - {<<: *room, table: triple_sensors}
    - {<<: *room, table: humidity_sensors}
checks:
  humidity:
    - {table: internal, value: humidity, transient: true}
    - {table: airflow_sensors, value: humidity, transient: true}
    - {table: dew_point_sensors, value: humidity, transient: true}
    - {table: triple_sensors, value: humidity, transient: true}
    - {table: humidity_sensors, value: humidity, transient: true}
  sensor:
    - &answers {table: internal, value: available, ok: "yes", message: "{device}: the sensor {label} is not fully available"}
    - {<<: *answers, table: temperatures}
    - {<<: *answers, table: airflow_sensors}
    - {<<: *answers, table: dew_point_sensors}
    - {<<: *answers, table: triple_sensors}
    - {<<: *answers, table: humidity_sensors}
layout:
  tables:
    internal: [temperature, humidity, dew_point, available]
    temperatures: [temperature, available]
  groups:
    Sensors: [sensor_count, temperature_unit]
