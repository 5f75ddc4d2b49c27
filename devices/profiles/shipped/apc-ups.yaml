kind: snmp
title: Uninterruptible power supply by APC
description: From PowerNet-MIB, which has more detail than UPS-MIB.
match: {has: [1.3.6.1.4.1.318.1.1.1.2], priority: 30}
points:
  model: {oid: 1.3.6.1.4.1.318.1.1.1.1.1.1.0, as: text, description: Model (upsBasicIdentModel).}
  ups_name: {oid: 1.3.6.1.4.1.318.1.1.1.1.1.2.0, as: text, description: Name (upsBasicIdentName).}
  firmware: {oid: 1.3.6.1.4.1.318.1.1.1.1.2.1.0, as: text, description: Firmware (upsAdvIdentFirmwareRevision).}
  software_version: {oid: 1.3.6.1.4.1.318.1.1.1.1.2.1.0, as: text, description: Firmware (upsAdvIdentFirmwareRevision).}
  manufactured: {oid: 1.3.6.1.4.1.318.1.1.1.1.2.2.0, as: text, description: Date of manufacture (upsAdvIdentDateOfManufacture).}
  serial_number: {oid: 1.3.6.1.4.1.318.1.1.1.1.2.3.0, as: text, description: Serial number (upsAdvIdentSerialNumber).}
  battery_status: {oid: 1.3.6.1.4.1.318.1.1.1.2.1.1.0, values: {1: unknown, 2: normal, 3: low, 4: inFaultCondition, 5: noBattery}, description: Battery status (upsBasicBatteryStatus).}
  time_on_battery: {oid: 1.3.6.1.4.1.318.1.1.1.2.1.2.0, type: duration, description: Time spent on battery (upsBasicBatteryTimeOnBattery).}
  battery_replaced: {oid: 1.3.6.1.4.1.318.1.1.1.2.1.3.0, as: text, description: Date of the last battery replacement (upsBasicBatteryLastReplaceDate).}
  battery_charge: {oid: [1.3.6.1.4.1.318.1.1.1.2.2.1.0], type: float64, unit: "%", min: 0, max: 100, description: Remaining charge (upsAdvBatteryCapacity).}
  battery_temperature: {oid: 1.3.6.1.4.1.318.1.1.1.2.2.2.0, type: float64, unit: °C, description: Battery temperature (upsAdvBatteryTemperature).}
  time_left: {oid: 1.3.6.1.4.1.318.1.1.1.2.2.3.0, type: duration, no_value: [-1, 4294967295], description: How long the battery will last (upsAdvBatteryRunTimeRemaining).}
  replace_battery: {oid: 1.3.6.1.4.1.318.1.1.1.2.2.4.0, values: {1: "no", 2: "yes"}, description: Whether the battery has to be replaced (upsAdvBatteryReplaceIndicator).}
  input_voltage: {oid: 1.3.6.1.4.1.318.1.1.1.3.2.1.0, type: float64, unit: V, description: Input voltage (upsAdvInputLineVoltage).}
  input_frequency: {oid: 1.3.6.1.4.1.318.1.1.1.3.2.4.0, type: float64, unit: Hz, description: Input frequency (upsAdvInputFrequency).}
  last_transfer: {oid: 1.3.6.1.4.1.318.1.1.1.3.2.5.0, values: {1: noTransfer, 2: highLineVoltage, 3: brownout, 4: blackout, 5: smallMomentarySag, 6: deepMomentarySag, 7: smallMomentarySpike, 8: largeMomentarySpike, 9: selfTest, 10: rateOfVoltageChange}, informative: true, description: Reason for the last transfer to battery (upsAdvInputLineFailCause).}
  output_status: {oid: 1.3.6.1.4.1.318.1.1.1.4.1.1.0, values: {1: unknown, 2: onLine, 3: onBattery, 4: onSmartBoost, 5: timedSleeping, 6: softwareBypass, 7: "off", 8: rebooting, 9: switchedBypass, 10: hardwareFailureBypass, 11: sleepingUntilPowerReturn, 12: onSmartTrim, 13: ecoMode, 14: hotStandby, 15: onBatteryTest, 16: emergencyStaticBypass, 17: staticBypassStandby, 18: powerSavingMode, 19: spotMode, 20: eConversion, 21: chargerSpotMode, 22: inverterSpotMode, 23: activeLoad, 24: batteryDischargeSpotMode, 25: inverterStandby, 26: chargerOnly, 27: distributedEnergyReserve, 28: selfTest}, description: Operating mode (upsBasicOutputStatus).}
  output_voltage: {oid: 1.3.6.1.4.1.318.1.1.1.4.2.1.0, type: float64, unit: V, description: Output voltage (upsAdvOutputVoltage).}
  output_frequency: {oid: 1.3.6.1.4.1.318.1.1.1.4.2.2.0, type: float64, unit: Hz, description: Output frequency (upsAdvOutputFrequency).}
  output_load: {oid: 1.3.6.1.4.1.318.1.1.1.4.2.3.0, type: float64, unit: "%", description: Load as a percentage of the rating (upsAdvOutputLoad).}
  output_current: {oid: 1.3.6.1.4.1.318.1.1.1.4.2.4.0, type: float64, unit: A, description: Output current (upsAdvOutputCurrent).}
  test_result: {oid: 1.3.6.1.4.1.318.1.1.1.7.2.3.0, values: {1: ok, 2: failed, 3: invalidTest, 4: testInProgress}, description: Result of the last self-test (upsAdvTestDiagnosticsResults).}
  test_date: {oid: 1.3.6.1.4.1.318.1.1.1.7.2.4.0, as: text, description: Date of the last self-test (upsAdvTestLastDiagnosticsDate).}
  calibration: {oid: 1.3.6.1.4.1.318.1.1.1.7.2.6.0, values: {1: ok, 2: invalid, 3: inProgress, 4: refused, 5: aborted, 6: pending, 7: unknown}, informative: true, description: Result of the last calibration of the run time (upsAdvTestCalibrationResults).}
  low_battery_time: {oid: 1.3.6.1.4.1.318.1.1.1.5.2.8.0, type: duration, description: Remaining run time at which the battery counts as low (upsAdvConfigLowBatteryRunTime).}
  bad_battery_packs: {oid: 1.3.6.1.4.1.318.1.1.1.2.2.6.0, type: int64, no_value: [-1], description: Defective external battery packs (upsAdvBatteryNumOfBadBattPacks).}
  exact_battery_temperature: {oid: 1.3.6.1.4.1.318.1.1.1.2.3.2.0, type: float64, scale: 0.1, unit: °C, no_value: [-1, 4294967295], description: Battery temperature in tenths of a degree (upsHighPrecBatteryTemperature).}
  communication: {oid: 1.3.6.1.4.1.318.1.1.1.8.1.0, values: {1: ok, 2: lost}, description: Whether the card reaches the UPS (upsCommStatus).}
  state_flags: {oid: 1.3.6.1.4.1.318.1.1.1.11.1.1.0, as: text, description: "64 flags, of which the first is for any abnormal condition (upsBasicStateOutputState)."}
health:
  temperature:
    - {value: battery_temperature, ignore: 0, check: &warm {warning: 45, critical: 55}}
    - {value: exact_battery_temperature, ignore: 0, unless: {battery_temperature: .+}, separate: true, check: *warm}
  battery_charge: {value: battery_charge}
  battery_runtime: {value: time_left}
  battery_health:
    - {value: battery_status, ignore: unknown, ok: normal, warning: low, failed: inFaultCondition|noBattery}
    - {value: replace_battery, ok: "no", warning: "yes"}
    - {value: bad_battery_packs, ok: 0, warning: '\d+'}
    - {value: test_result, where: {test_result: failed}, warning: failed}
  on_battery: {value: output_status, ignore: unknown, "true": onBattery|onBatteryTest, "false": .*}
checks:
  # The management card says unknown when it has lost contact with the UPS.
  ups-output:
    value: output_status
    fallback: true
    ok: onLine|onBattery|onSmartBoost|onSmartTrim|ecoMode|hotStandby|onBatteryTest|powerSavingMode|eConversion|distributedEnergyReserve|selfTest
    critical_when: value in ["off", "hardwareFailureBypass", "emergencyStaticBypass", "timedSleeping", "sleepingUntilPowerReturn", "chargerOnly"]
  hardware: {value: communication, ok: ok, depends_on: [ups-output], message: "{device}: the card has lost contact with the UPS"}
  # A flag's number is one more than that of the flags before it. 50 is a critical hardware fault, and 53 an emergency power-off.
  overall-status:
    value: state_flags
    where: value.matches("^[01]+$")
    unless: vars.calibration == "inProgress"
    ok_when: '!value.matches("^(|.{20}|.{22,27}|.{32}|.{36,38}|.{40,42}|.{44,45}|.{47,49}|.{52}|.{54,55}|.{59})1")'
    critical_when: value.matches("^(.{49}|.{52})1")
    depends_on: [ups-on-battery, battery, ups-output, ups-load, temperature, humidity, hardware, sensor]
    message: "{device} reports an abnormal condition; state_flags has the details"
  ups-load: {value: output_load, fallback: true}
layout:
  tiles: [output_load]
  groups:
    Input: [input_voltage, input_frequency, last_transfer]
    Output: [output_status, output_voltage, output_frequency, output_current]
    Battery: [battery_status, replace_battery, battery_replaced, time_on_battery, test_result, test_date]
  titles: {test_result: Last test}
