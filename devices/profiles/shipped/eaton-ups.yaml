kind: snmp
title: Eaton or Powerware UPS
description: From XUPS-MIB.
match: {has: [1.3.6.1.4.1.534.1], priority: 14}
points:
  model: {oid: 1.3.6.1.4.1.534.1.1.2.0, as: text, description: Model (xupsIdentModel).}
  serial_number: {oid: 1.3.6.1.4.1.534.1.1.6.0, as: text, description: Serial number (xupsIdentSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.534.1.1.3.0, as: text, description: Firmware (xupsIdentSoftwareVersion).}
  battery_charge: {oid: 1.3.6.1.4.1.534.1.2.4.0, type: float64, unit: "%", min: 0, max: 100, description: Remaining charge (xupsBatCapacity).}
  battery_runtime: {oid: 1.3.6.1.4.1.534.1.2.1.0, type: duration, description: Remaining run time (xupsBatTimeRemaining).}
  battery_voltage: {oid: 1.3.6.1.4.1.534.1.2.2.0, type: float64, unit: V, description: Battery voltage (xupsBatVoltage).}
  battery_management: {oid: 1.3.6.1.4.1.534.1.2.5.0, values: {1: batteryCharging, 2: batteryDischarging, 3: batteryFloating, 4: batteryResting, 5: unknown, 6: batteryDisconnected, 7: batteryUnderTest, 8: checkBattery}, description: State of the battery charger (xupsBatteryAbmStatus).}
  output_load: {oid: 1.3.6.1.4.1.534.1.4.1.0, type: float64, unit: "%", description: Load as a share of the rating (xupsOutputLoad).}
  output_source: {oid: 1.3.6.1.4.1.534.1.4.5.0, values: {1: other, 2: none, 3: normal, 4: bypass, 5: battery, 6: booster, 7: reducer, 8: parallelCapacity, 9: parallelRedundant, 10: highEfficiencyMode, 11: maintenanceBypass, 12: essMode}, description: Where the power comes from (xupsOutputSource).}
  ambient_temperature: {oid: 1.3.6.1.4.1.534.1.6.1.0, type: float64, unit: °C, description: Temperature at the UPS (xupsEnvAmbientTemp).}
  alarms: {oid: 1.3.6.1.4.1.534.1.7.1.0, type: int64, description: Active alarms (xupsAlarms).}
  xups_alarms: {oid: 1.3.6.1.4.1.534.1.7.1.0, type: int64, description: "Active alarms, also where alarms shows the shorter list of UPS-MIB (xupsAlarms)."}
  battery_failed: {oid: 1.3.6.1.4.1.534.1.2.7.0, type: bool, description: Whether the battery has failed (xupsBatteryFailure).}
  battery_missing: {oid: 1.3.6.1.4.1.534.1.2.8.0, type: bool, description: Whether the battery is missing (xupsBatteryNotPresent).}
  battery_aged: {oid: 1.3.6.1.4.1.534.1.2.9.0, type: bool, description: Whether the battery is too old (xupsBatteryAged).}
  battery_test: {oid: 1.3.6.1.4.1.534.1.8.2.0, values: {1: unknown, 2: passed, 3: failed, 4: inProgress, 5: notSupported, 6: inhibited, 7: scheduled}, description: Result of the last battery test (xupsTestBatteryStatus).}
  probe_temperature: {oid: 1.3.6.1.4.1.534.1.6.5.0, type: float64, unit: °C, no_value: [0], description: Temperature at the first room probe (xupsEnvRemoteTemp).}
  probe_humidity: {oid: 1.3.6.1.4.1.534.1.6.6.0, type: float64, unit: "%", no_value: [0], description: Relative humidity at the first room probe (xupsEnvRemoteHumidity).}
  probe_scale: {oid: 1.3.6.1.4.1.534.6.8.1.2.5.0, values: {0: kelvin, 1: celsius, 2: fahrenheit}, informative: true, description: Scale of the temperatures in room_probes (temperatureUnit).}
tables:
  room_probes:
    title: Room probes
    index: [sensor, probe]
    label: name
    rows: temperature
    columns:
      sensor: {index: sensor, type: int64, description: Number of the sensor in its chain.}
      name: {oid: 1.3.6.1.4.1.534.6.8.1.2.2.1.1, static: true, as: text, description: Name (temperatureName).}
      connection: {oid: 1.3.6.1.4.1.534.6.8.1.1.4.1.1, by: sensor, values: {0: unknown, 2: ok, 3: lost}, description: Whether it answers (sensorStatus).}
      temperature: {oid: 1.3.6.1.4.1.534.6.8.1.2.3.1.3, type: float64, scale: 0.1, unless: {connection: lost}, description: Temperature in the scale that probe_scale names (temperatureValue).}
  room_contacts:
    title: Contacts
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.534.1.6.8.1.4, static: true, as: text, description: Name (xupsContactDescr).}
      state: {oid: 1.3.6.1.4.1.534.1.6.8.1.3, values: {1: open, 2: closed, 3: openWithNotice, 4: closedWithNotice}, description: Position; with a notice if it is not the normal one (xupsContactState).}
  input_phases:
    title: Input phases
    columns:
      voltage: {oid: 1.3.6.1.4.1.534.1.3.4.1.2, type: float64, unit: V, description: Voltage (xupsInputVoltage).}
  output_phases:
    title: Output phases
    columns:
      voltage: {oid: 1.3.6.1.4.1.534.1.4.4.1.2, type: float64, unit: V, description: Voltage (xupsOutputVoltage).}
      power: {oid: 1.3.6.1.4.1.534.1.4.4.1.4, type: float64, unit: W, description: Active power (xupsOutputWatts).}
health:
  temperature:
    - {value: ambient_temperature, check: {warning: 45, critical: 55}}
    - {value: probe_temperature, separate: true, check: {warning: 35, critical: 45}}
    - {table: room_probes, value: temperature, unless: {sensor: 1, probe_temperature: .+}, fahrenheit_if: {probe_scale: fahrenheit}, separate: true, check: {warning: 35, critical: 45, transient: true}}
  battery_charge: {value: battery_charge}
  battery_runtime: {value: battery_runtime}
  battery_health:
    - {value: battery_management, ignore: unknown|0, ok: battery(Charging|Discharging|Floating|Resting|UnderTest), warning: checkBattery, failed: batteryDisconnected}
    - {value: battery_failed, ok: "false", failed: "true"}
    - {value: battery_missing, ok: "false", failed: "true"}
    - {value: battery_aged, ok: "false", warning: "true"}
    - {value: battery_test, where: {battery_test: failed}, warning: failed}
  on_battery: {value: output_source, ignore: other, "true": battery, "false": .*}
checks:
  ups-output: {value: output_source, fallback: true, ok: normal|battery|booster|reducer|parallelCapacity|parallelRedundant|highEfficiencyMode|essMode, critical_when: 'value == "none"'}
  ups-load: {value: output_load, fallback: true}
  overall-status:
    value: xups_alarms
    unless: vars.battery_test == "inProgress"
    warning_when: value > 0
    depends_on: [ups-on-battery, battery, ups-output, ups-load, temperature, humidity, hardware, sensor]
    message: "{device} has {value} active alarms"
  humidity: {value: probe_humidity, message: "{device}: the humidity at the probe is {measure} %"}
  sensor:
    - {table: room_probes, value: connection, where: value != "unknown", ok: ok, message: "{device}: the connection to the probe {label} is {value}"}
    - {table: room_contacts, value: state, ok: open|closed}
layout:
  tiles: [output_load]
  groups:
    Battery: [battery_voltage, battery_management]
    Output: [output_source]
  tables:
    input_phases: []
    output_phases: []
