kind: snmp
title: CyberPower UPS
description: From CPS-MIB.
match: {has: [1.3.6.1.4.1.3808.1.1.1.2], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.3808.1.1.1.1.1.1.0, as: text, description: Model (upsBaseIdentModel).}
  serial_number: {oid: 1.3.6.1.4.1.3808.1.1.1.1.2.3.0, as: text, description: Serial number (upsAdvanceIdentSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.3808.1.1.1.1.2.1.0, as: text, description: Firmware (upsAdvanceIdentFirmwareRevision).}
  battery_charge: {oid: 1.3.6.1.4.1.3808.1.1.1.2.2.1.0, type: float64, unit: "%", min: 0, max: 100, description: Remaining charge (upsAdvanceBatteryCapacity).}
  battery_runtime: {oid: 1.3.6.1.4.1.3808.1.1.1.2.2.4.0, type: duration, description: Remaining run time (upsAdvanceBatteryRunTimeRemaining).}
  battery_temperature: {oid: 1.3.6.1.4.1.3808.1.1.1.2.2.3.0, type: float64, unit: °C, description: Battery temperature (upsAdvanceBatteryTemperature).}
  battery_status: {oid: 1.3.6.1.4.1.3808.1.1.1.2.1.1.0, values: {1: unknown, 2: normal, 3: low, 4: notPresent}, description: State of the battery (upsBaseBatteryStatus).}
  output_status: {oid: 1.3.6.1.4.1.3808.1.1.1.4.1.1.0, values: {1: unknown, 2: onLine, 3: onBattery, 4: onBoost, 5: onSleep, 6: "off", 7: rebooting, 8: onECO, 9: onBypass, 10: onBuck, 11: onOverload}, description: Operating mode (upsBaseOutputStatus).}
  output_load: {oid: 1.3.6.1.4.1.3808.1.1.1.4.2.3.0, type: float64, unit: "%", description: Load as a share of the rating (upsAdvanceOutputLoad).}
  replace_battery: {oid: 1.3.6.1.4.1.3808.1.1.1.2.2.5.0, values: {1: "no", 2: "yes"}, description: Whether the battery has to be replaced (upsAdvanceBatteryReplaceIndicator).}
  calibration: {oid: 1.3.6.1.4.1.3808.1.1.1.7.2.7.0, values: {1: ok, 2: invalid, 3: inProgress}, informative: true, description: Result of the last calibration of the run time (upsAdvanceTestEstimationResults).}
  test_result: {oid: 1.3.6.1.4.1.3808.1.1.1.7.2.3.0, values: {1: ok, 2: failed, 3: invalidTest, 4: testInProgress}, description: Result of the last self-test (upsAdvanceTestDiagnosticsResults).}
  system_status: {oid: 1.3.6.1.4.1.3808.1.1.1.10.1.0, values: {1: normal, 2: overheat, 3: hardwareFault}, description: Overall status (upsStatus).}
  probe_temperature: {oid: 1.3.6.1.4.1.3808.1.1.4.2.1.0, type: float64, scale: 0.05555555555555555, offset: -17.77777777777778, unit: °C, no_value: [0], description: "Temperature at the room probe, which sends tenths of °F (envirTemperature)."}
  probe_humidity: {oid: 1.3.6.1.4.1.3808.1.1.4.3.1.0, type: float64, unit: "%", no_value: [0], description: Relative humidity at the room probe (envirHumidity).}
tables:
  room_contacts:
    title: Contacts
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.3808.1.1.4.4.2.1.2, static: true, as: text, description: Name (envirContactName).}
      state: {oid: 1.3.6.1.4.1.3808.1.1.4.4.2.1.3, values: {1: normal, 2: abnormal}, description: Whether it is in its normal position (envirContactStatus).}
health:
  temperature:
    - {value: battery_temperature, fallback: true, check: {warning: 45, critical: 55}}
    - {value: probe_temperature, separate: true, check: {warning: 35, critical: 45}}
  battery_charge: {value: battery_charge}
  battery_runtime: {value: battery_runtime}
  battery_health:
    - {value: battery_status, ignore: unknown, ok: normal, warning: low, failed: notPresent}
    - {value: replace_battery, ok: "no", warning: "yes"}
    - {value: test_result, where: {test_result: failed}, warning: failed}
  on_battery: {value: output_status, ignore: unknown, "true": onBattery, "false": .*}
checks:
  ups-output: {value: output_status, fallback: true, ok: onLine|onBattery|onBoost|onECO|onBuck, critical_when: 'value in ["off", "onSleep"]'}
  overall-status: {value: system_status, ok: normal, critical_when: 'value == "hardwareFault"', depends_on: [temperature]}
  humidity: {value: probe_humidity, message: "{device}: the humidity at the probe is {measure} %"}
  sensor: {table: room_contacts, value: state, ok: normal}
  ups-load: {value: output_load, fallback: true}
layout:
  tiles: [output_load]
  groups:
    Output: [output_status]
