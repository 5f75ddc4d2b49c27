kind: snmp
title: Delta UPS
description: From DeltaUPS-MIB.
match: {has: [1.3.6.1.4.1.2254.2.4], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.2254.2.4.1.2.0, as: text, description: Model (dupsIdentModel).}
  software_version: {oid: 1.3.6.1.4.1.2254.2.4.1.3.0, as: text, description: Firmware (dupsIdentUPSSoftwareVersion).}
  battery_charge: {oid: 1.3.6.1.4.1.2254.2.4.7.8.0, type: float64, unit: "%", min: 0, max: 100, description: Remaining charge (dupsBatteryCapacity).}
  battery_runtime: {oid: 1.3.6.1.4.1.2254.2.4.7.5.0, type: duration, scale: 60, min: 0, description: Remaining run time (dupsBatteryEstimatedTime).}
  battery_condition: {oid: 1.3.6.1.4.1.2254.2.4.7.1.0, values: {0: good, 1: weak, 2: replace}, description: Condition of the battery (dupsBatteryCondiction).}
  battery_level: {oid: 1.3.6.1.4.1.2254.2.4.7.2.0, values: {0: ok, 1: low, 2: depleted}, description: State of the charge (dupsBatteryStatus).}
  battery_temperature: {oid: 1.3.6.1.4.1.2254.2.4.7.9.0, type: float64, unit: °C, description: Temperature near the battery (dupsTemperature).}
  power_source: {oid: 1.3.6.1.4.1.2254.2.4.5.1.0, values: {0: normal, 1: battery, 2: bypass, 3: reducing, 4: boosting, 5: manualBypass, 6: other, 7: none}, description: Where the power comes from (dupsOutputSource).}
  output_load: {oid: 1.3.6.1.4.1.2254.2.4.5.7.0, type: float64, unit: "%", description: Load of the first line as a share of the rating (dupsOutputLoad1).}
  ups_fault: {oid: 1.3.6.1.4.1.2254.2.4.9.7.0, type: bool, description: Whether the UPS has a fault (dupsAlarmUPSFault).}
  card_disconnected: {oid: 1.3.6.1.4.1.2254.2.4.9.1.0, type: bool, description: Whether the card has lost contact with the UPS (dupsAlarmDisconnect).}
  ground_fault: {oid: 1.3.6.1.4.1.2254.2.4.9.8.0, type: bool, description: Whether the battery has a ground fault (dupsAlarmBatteryGroundFault).}
  fuse_failure: {oid: 1.3.6.1.4.1.2254.2.4.9.11.0, type: bool, description: Whether a fuse has failed (dupsAlarmFuseFailure).}
  inverter_fault: {oid: 1.3.6.1.4.1.2254.2.4.9.14.0, type: bool, description: Whether the inverter is abnormal (dupsAlarmInverterAbnormal).}
  rectifier_fault: {oid: 1.3.6.1.4.1.2254.2.4.9.15.0, type: bool, description: Whether the rectifier is abnormal (dupsAlarmRectifierAbnormal).}
  over_temperature: {oid: 1.3.6.1.4.1.2254.2.4.9.18.0, type: bool, description: Whether it is too hot (dupsAlarmOverTemperature).}
  charger_fault: {oid: 1.3.6.1.4.1.2254.2.4.9.22.0, type: bool, description: Whether the charger has failed (dupsAlarmChargerFail).}
  fan_fault: {oid: 1.3.6.1.4.1.2254.2.4.9.23.0, type: bool, description: Whether a fan has failed (dupsAlarmFanFail).}
  battery_test: {oid: 1.3.6.1.4.1.2254.2.4.8.2.0, values: {0: noTestsInitiated, 1: passed, 2: inProgress, 3: generalTestFailed, 4: batteryTestFailed, 5: deepBatteryTestFailed}, description: Result of the last test (dupsTestResultsSummary).}
  probe_temperature: {oid: 1.3.6.1.4.1.2254.2.4.10.1.0, type: float64, unit: °C, no_value: [-1, 0], description: Temperature at the room probe (dupsEnvTemperature).}
  probe_humidity: {oid: 1.3.6.1.4.1.2254.2.4.10.2.0, type: float64, unit: "%", no_value: [-1, 0], description: Relative humidity at the room probe (dupsEnvHumidity).}
health:
  temperature:
    - {value: battery_temperature, ignore: 0, fallback: true, check: {warning: 45, critical: 55}}
    - {value: probe_temperature, separate: true, check: {warning: 35, critical: 45}}
  battery_charge: {value: battery_charge}
  battery_runtime: {value: battery_runtime}
  battery_health:
    - {value: battery_condition, ok: good, warning: weak|replace}
    - {value: battery_level, ok: ok, warning: low, failed: depleted}
    - {value: battery_test, where: {battery_test: .*Failed}, warning: .*}
  on_battery: {value: power_source, ignore: other, "true": battery, "false": .*}
checks:
  ups-output: {value: power_source, fallback: true, ok: normal|battery|reducing|boosting, critical_when: 'value == "none"'}
  ups-load: {value: output_load, fallback: true}
  overall-status: {value: ups_fault, critical_when: value, depends_on: [hardware, ups-output], message: "{device} reports a fault"}
  humidity: {value: probe_humidity, message: "{device}: the humidity at the probe is {measure} %"}
  hardware:
    - &alarm {value: card_disconnected, warning_when: value, message: "{device} has the alarm {part}"}
    - {<<: *alarm, value: ground_fault}
    - {<<: *alarm, value: fuse_failure}
    - {<<: *alarm, value: inverter_fault}
    - {<<: *alarm, value: rectifier_fault}
    - {<<: *alarm, value: over_temperature}
    - {<<: *alarm, value: charger_fault}
    - {<<: *alarm, value: fan_fault}
layout:
  tiles: [output_load]
  groups:
    Output: [power_source]
