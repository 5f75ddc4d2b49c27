kind: snmp
title: Eaton or MGE UPS
description: From MG-SNMP-UPS-MIB.
match: {has: [1.3.6.1.4.1.705.1.5], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.705.1.1.1.0, as: text, description: Family of the model (upsmgIdentFamilyName).}
  serial_number: {oid: 1.3.6.1.4.1.705.1.1.7.0, as: text, description: Serial number (upsmgIdentSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.705.1.1.4.0, as: text, description: Firmware (upsmgIdentFirmwareVersion).}
  battery_charge: {oid: 1.3.6.1.4.1.705.1.5.2.0, type: float64, unit: "%", min: 0, max: 100, description: Remaining charge (upsmgBatteryLevel).}
  battery_runtime: {oid: 1.3.6.1.4.1.705.1.5.1.0, type: duration, description: Remaining run time (upsmgBatteryRemainingTime).}
  battery_fault: {oid: 1.3.6.1.4.1.705.1.5.9.0, values: {1: "yes", 2: "no"}, description: Whether the battery is faulty (upsmgBatteryFaultBattery).}
  battery_low: {oid: 1.3.6.1.4.1.705.1.5.14.0, values: {1: "yes", 2: "no"}, description: Whether it is low (upsmgBatteryLowBattery).}
  replace_battery: {oid: 1.3.6.1.4.1.705.1.5.11.0, values: {1: "yes", 2: "no"}, description: Whether it has to be replaced (upsmgBatteryReplacement).}
  on_battery: {oid: 1.3.6.1.4.1.705.1.7.3.0, values: {1: "yes", 2: "no"}, description: Whether the load runs on battery (upsmgOutputOnBattery).}
  on_bypass: {oid: 1.3.6.1.4.1.705.1.7.4.0, values: {1: "yes", 2: "no"}, description: Whether the load runs on bypass (upsmgOutputOnByPass).}
  no_battery: {oid: 1.3.6.1.4.1.705.1.5.10.0, type: bool, description: Whether the battery is missing (upsmgBatteryNoBattery).}
  charger_fault: {oid: 1.3.6.1.4.1.705.1.5.15.0, type: bool, description: Whether the charger has failed (upsmgBatteryChargerFault).}
  overload: {oid: 1.3.6.1.4.1.705.1.7.10.0, type: bool, description: Whether it is overloaded (upsmgOutputOverLoad).}
  over_temperature: {oid: 1.3.6.1.4.1.705.1.7.11.0, type: bool, description: Whether it is too hot (upsmgOutputOverTemp).}
  battery_temperature: {oid: 1.3.6.1.4.1.705.1.5.7.0, type: float64, unit: °C, no_value: [-1, 0], description: Battery temperature (upsmgBatteryTemperature).}
health:
  temperature: {value: battery_temperature, fallback: true, check: {warning: 45, critical: 55}}
  battery_charge: {value: battery_charge}
  battery_runtime: {value: battery_runtime}
  battery_health:
    - {value: battery_fault, ok: "no", failed: "yes"}
    - {value: no_battery, ok: "false", failed: "true"}
    - {value: battery_low, ok: "no", warning: "yes"}
    - {value: replace_battery, ok: "no", warning: "yes"}
  on_battery: {value: on_battery, "true": "yes", "false": "no"}
checks:
  hardware:
    - &alarm {value: charger_fault, warning_when: value, message: "{device} has the alarm {part}"}
    - {<<: *alarm, value: overload, depends_on: [ups-load]}
    - {<<: *alarm, value: over_temperature, depends_on: [temperature]}
  ups-output: {value: on_bypass, fallback: true, ok: "no", message: "{device}: the load is not protected, the output is on bypass"}
