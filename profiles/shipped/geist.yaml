kind: snmp
title: Climate monitor by Geist (Vertiv)
description: Watchdog and others with the fourth version of Geist's MIB; temperatures are in the unit that temperature_unit names.
match: {has: [1.3.6.1.4.1.21239.5.1.1], priority: 30}
points:
  model: {oid: 1.3.6.1.4.1.21239.5.1.1.1.0, as: text, description: What it is (productTitle).}
  firmware: {oid: 1.3.6.1.4.1.21239.5.1.1.2.0, as: text, description: Revision of the firmware (productVersion).}
  device_name: {oid: 1.3.6.1.4.1.21239.5.1.1.3.0, as: text, description: What it is called (productFriendlyName).}
  hardware_address: {oid: 1.3.6.1.4.1.21239.5.1.1.4.0, as: mac, description: Its MAC address (productMacAddress).}
  sensor_count: {oid: 1.3.6.1.4.1.21239.5.1.1.6.0, type: int64, description: How many sensors it has (deviceCount).}
  temperature_unit: {oid: 1.3.6.1.4.1.21239.5.1.1.7.0, values: {0: fahrenheit, 1: celsius}, description: The unit of temperatures (temperatureUnits).}
  hardware: {oid: 1.3.6.1.4.1.21239.5.1.1.8.0, as: text, description: The model in full.}
tables:
  internal:
    title: Built in
    description: The sensor that is built in.
    index: [sensor]
    label: name
    columns:
      serial_number: {oid: 1.3.6.1.4.1.21239.5.1.2.1.2, as: text, description: Its serial number (internalSerial).}
      name: {oid: 1.3.6.1.4.1.21239.5.1.2.1.3, as: text, description: What it is called (internalName).}
      available: {oid: 1.3.6.1.4.1.21239.5.1.2.1.4, values: {0: "no", 1: "yes", 2: partly}, description: Whether it measures (internalAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.1.2.1.5, type: float64, scale: 0.1, unless: {available: "no"}, description: What it measures (internalTemp).}
      humidity: {oid: 1.3.6.1.4.1.21239.5.1.2.1.6, type: float64, unit: "%", min: 0, max: 100, description: What it measures (internalHumidity).}
      dew_point: {oid: 1.3.6.1.4.1.21239.5.1.2.1.7, type: float64, scale: 0.1, description: What follows from that (internalDewPoint).}
  temperatures:
    title: Temperatures
    description: A sensor of temperature that is plugged in.
    index: [sensor]
    label: name
    columns:
      serial_number: {oid: 1.3.6.1.4.1.21239.5.1.4.1.2, as: text, description: Its serial number (tempSensorSerial).}
      name: {oid: 1.3.6.1.4.1.21239.5.1.4.1.3, as: text, description: What it is called (tempSensorName).}
      available: {oid: 1.3.6.1.4.1.21239.5.1.4.1.4, values: {0: "no", 1: "yes", 2: partly}, description: Whether it measures (tempSensorAvail).}
      temperature: {oid: 1.3.6.1.4.1.21239.5.1.4.1.5, type: float64, scale: 0.1, unless: {available: "no"}, description: What it measures (tempSensorTemp).}
health:
  temperature:
    - {table: internal, value: temperature, fahrenheit_if: {temperature_unit: fahrenheit}}
    - {table: temperatures, value: temperature, fahrenheit_if: {temperature_unit: fahrenheit}}
