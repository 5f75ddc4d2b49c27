kind: snmp
title: UPS with a NetAgent card
description: From XPPC-MIB, which the cards of Mega System Technologies bring to UPSs of many makes.
match: {has: [1.3.6.1.4.1.935.1.1.1.2], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.935.1.1.1.1.1.1.0, as: text, description: Model (upsBaseIdentModel).}
  serial_number: {oid: 1.3.6.1.4.1.935.1.1.1.1.2.3.0, as: text, description: Serial number (upsSmartIdentUpsSerialNumber).}
  software_version: {oid: [1.3.6.1.4.1.935.1.1.1.1.2.1.0, 1.3.6.1.2.1.33.1.1.4.0], as: text, description: "Firmware of the UPS, or else of its card (upsSmartIdentFirmwareRevision)."}
  battery_charge: {oid: 1.3.6.1.4.1.935.1.1.1.2.2.1.0, type: float64, unit: "%", min: 0, max: 100, description: Remaining charge (upsSmartBatteryCapacity).}
  battery_runtime: {oid: 1.3.6.1.4.1.935.1.1.1.2.2.4.0, type: duration, description: "Remaining run time; 0 if the UPS does not estimate it (upsSmartBatteryRunTimeRemaining)."}
  battery_level: {oid: 1.3.6.1.4.1.935.1.1.1.2.1.1.0, values: {1: unknown, 2: normal, 3: low}, description: State of the charge (upsBaseBatteryStatus).}
  battery_temperature: {oid: 1.3.6.1.4.1.935.1.1.1.2.2.3.0, type: float64, scale: 0.1, unit: °C, description: Internal temperature (upsSmartBatteryTemperature).}
  replace_battery: {oid: 1.3.6.1.4.1.935.1.1.1.2.2.5.0, values: {0: unknown, 1: "no", 2: "yes"}, description: Whether the battery has to be replaced (upsSmartBatteryReplaceIndicator).}
  output_status: {oid: 1.3.6.1.4.1.935.1.1.1.4.1.1.0, values: {1: unknown, 2: onLine, 3: onBattery, 4: onBoost, 5: sleeping, 6: onBypass, 7: rebooting, 8: standBy, 9: onBuck}, description: Operating mode (upsBaseOutputStatus).}
  output_load: {oid: 1.3.6.1.4.1.935.1.1.1.4.2.3.0, type: float64, unit: "%", description: Load as a share of the rating (upsSmartOutputLoad).}
  calibration: {oid: 1.3.6.1.4.1.935.1.1.1.7.2.7.0, values: {1: ok, 2: invalid, 3: inProgress}, informative: true, description: Result of the last calibration of the run time (upsSmartTestCalibrationResults).}
  battery_test: {oid: 1.3.6.1.4.1.935.1.1.1.7.2.3.0, values: {1: ok, 2: failed, 3: invalidTest, 4: testInProgress}, description: Result of the last self-test (upsSmartTestDiagnosticsResults).}
  probe_temperature: {oid: 1.3.6.1.4.1.935.1.1.1.9.1.1.0, type: float64, scale: 0.1, unit: °C, no_value: [0], description: Temperature at the room probe (upsEnvTemperature).}
  probe_humidity: {oid: 1.3.6.1.4.1.935.1.1.1.9.1.2.0, type: float64, unit: "%", no_value: [0], description: Relative humidity at the room probe (upsEnvHumidity).}
  water: {oid: 1.3.6.1.4.1.935.1.1.1.9.1.3.0, values: &detector {1: normal, 2: abnormal}, no_value: [0], description: State of the water detector (upsEnvWater).}
  smoke: {oid: 1.3.6.1.4.1.935.1.1.1.9.1.4.0, values: *detector, no_value: [0], description: State of the smoke detector (upsEnvSmoke).}
health:
  temperature:
    - {value: battery_temperature, ignore: 0, fallback: true, check: {warning: 45, critical: 55}}
    - {value: probe_temperature, separate: true, check: {warning: 35, critical: 45}}
  battery_charge: {value: battery_charge}
  battery_runtime: {value: battery_runtime, ignore: 0s}
  battery_health:
    - {value: battery_level, ignore: unknown, ok: normal, warning: low}
    - {value: replace_battery, ignore: unknown, ok: "no", warning: "yes"}
    - {value: battery_test, where: {battery_test: failed}, warning: failed}
  on_battery: {value: output_status, ignore: unknown, "true": onBattery, "false": .*}
checks:
  ups-output: {value: output_status, fallback: true, ok: onLine|onBattery|onBoost|onBuck, critical_when: 'value in ["sleeping", "standBy"]'}
  ups-load: {value: output_load, fallback: true}
  humidity: {value: probe_humidity, message: "{device}: the humidity at the probe is {measure} %"}
  sensor:
    - &detected {value: water, ok: normal, critical_when: value == "abnormal"}
    - {<<: *detected, value: smoke}
layout:
  tiles: [output_load]
  groups:
    Output: [output_status]
