kind: snmp
title: Uninterruptible power supply
description: A UPS of any vendor that follows RFC 1628 (UPS-MIB).
match: {has: [1.3.6.1.2.1.33.1.2], priority: 20}
points:
  manufacturer: {oid: 1.3.6.1.2.1.33.1.1.1.0, as: text, description: Manufacturer (upsIdentManufacturer).}
  model: {oid: 1.3.6.1.2.1.33.1.1.2.0, as: text, description: Model (upsIdentModel).}
  firmware: {oid: 1.3.6.1.2.1.33.1.1.3.0, as: text, description: Firmware (upsIdentUPSSoftwareVersion).}
  software_version: {oid: [1.3.6.1.2.1.33.1.1.3.0, 1.3.6.1.2.1.33.1.1.4.0], as: text, description: "Firmware of the UPS, or else of its card (upsIdentUPSSoftwareVersion, upsIdentAgentSoftwareVersion)."}
  agent_version: {oid: 1.3.6.1.2.1.33.1.1.4.0, as: text, description: Version of the SNMP agent (upsIdentAgentSoftwareVersion).}
  ups_name: {oid: 1.3.6.1.2.1.33.1.1.5.0, as: text, description: Name (upsIdentName).}
  attached_devices: {oid: 1.3.6.1.2.1.33.1.1.6.0, as: text, description: Devices that it powers (upsIdentAttachedDevices).}
  battery_status: {oid: 1.3.6.1.2.1.33.1.2.1.0, values: {1: unknown, 2: normal, 3: low, 4: depleted}, description: Battery status (upsBatteryStatus).}
  time_on_battery: {oid: 1.3.6.1.2.1.33.1.2.2.0, type: duration, description: Time spent on battery; 0 while on mains power (upsSecondsOnBattery).}
  time_left: {oid: 1.3.6.1.2.1.33.1.2.3.0, type: duration, scale: 60, description: How long the battery will last (upsEstimatedMinutesRemaining).}
  battery_charge: {oid: 1.3.6.1.2.1.33.1.2.4.0, type: float64, unit: "%", min: 0, max: 100, description: Remaining charge (upsEstimatedChargeRemaining).}
  battery_voltage: {oid: 1.3.6.1.2.1.33.1.2.5.0, type: float64, scale: 0.1, unit: V, description: Battery voltage (upsBatteryVoltage).}
  battery_current: {oid: 1.3.6.1.2.1.33.1.2.6.0, type: float64, scale: 0.1, unit: A, description: Battery current (upsBatteryCurrent).}
  battery_temperature: {oid: 1.3.6.1.2.1.33.1.2.7.0, type: float64, unit: °C, description: Battery temperature (upsBatteryTemperature).}
  input_failures: {oid: 1.3.6.1.2.1.33.1.3.1.0, type: int64, description: Number of times the input was out of tolerance (upsInputLineBads).}
  output_source: {oid: 1.3.6.1.2.1.33.1.4.1.0, values: {1: other, 2: none, 3: normal, 4: bypass, 5: battery, 6: booster, 7: reducer}, description: Where the power comes from (upsOutputSource).}
  output_frequency: {oid: 1.3.6.1.2.1.33.1.4.2.0, type: float64, scale: 0.1, unit: Hz, description: Output frequency (upsOutputFrequency).}
  bypass_frequency: {oid: 1.3.6.1.2.1.33.1.5.1.0, type: float64, scale: 0.1, unit: Hz, description: Bypass frequency (upsBypassFrequency).}
  alarms: {oid: 1.3.6.1.2.1.33.1.6.1.0, type: int64, description: Number of active alarms (upsAlarmsPresent).}
  test_result: {oid: 1.3.6.1.2.1.33.1.7.3.0, values: {1: passed, 2: warning, 3: error, 4: aborted, 5: inProgress, 6: noTestsInitiated}, description: Result of the last test (upsTestResultsSummary).}
  test_kind: {oid: 1.3.6.1.2.1.33.1.7.1.0, type: string, description: "The last test: 1.3.6.1.2.1.33.1.7.7.N, where N is 3 for a general test, 4 for a battery test, 5 for a calibration (upsTestId)."}
  test_detail: {oid: 1.3.6.1.2.1.33.1.7.4.0, as: text, description: Details of the last test (upsTestResultsDetail).}
  nominal_input_voltage: {oid: 1.3.6.1.2.1.33.1.9.1.0, type: float64, unit: V, description: Nominal input voltage (upsConfigInputVoltage).}
  nominal_output_voltage: {oid: 1.3.6.1.2.1.33.1.9.3.0, type: float64, unit: V, description: Nominal output voltage (upsConfigOutputVoltage).}
  nominal_apparent_power: {oid: 1.3.6.1.2.1.33.1.9.5.0, type: float64, unit: VA, description: Rated apparent power (upsConfigOutputVA).}
  nominal_power: {oid: 1.3.6.1.2.1.33.1.9.6.0, type: float64, unit: W, description: Rated active power (upsConfigOutputPower).}
  low_battery_time: {oid: 1.3.6.1.2.1.33.1.9.7.0, type: duration, scale: 60, description: Remaining run time at which the battery counts as low (upsConfigLowBattTime).}
  beeper: {oid: 1.3.6.1.2.1.33.1.9.8.0, values: {1: disabled, 2: enabled, 3: muted}, writable: true, informative: true, description: State of the audible alarm (upsConfigAudibleStatus).}
tables:
  inputs:
    title: Input lines
    description: An input line.
    index: [line]
    columns:
      frequency: {oid: 1.3.6.1.2.1.33.1.3.3.1.2, type: float64, scale: 0.1, unit: Hz, description: Input frequency (upsInputFrequency).}
      voltage: {oid: 1.3.6.1.2.1.33.1.3.3.1.3, type: float64, unit: V, description: Input voltage (upsInputVoltage).}
      current: {oid: 1.3.6.1.2.1.33.1.3.3.1.4, type: float64, scale: 0.1, unit: A, description: Input current (upsInputCurrent).}
      power: {oid: 1.3.6.1.2.1.33.1.3.3.1.5, type: float64, unit: W, description: Active input power (upsInputTruePower).}
  outputs:
    title: Output lines
    description: An output line.
    index: [line]
    columns:
      voltage: {oid: 1.3.6.1.2.1.33.1.4.4.1.2, type: float64, unit: V, description: Output voltage (upsOutputVoltage).}
      current: {oid: 1.3.6.1.2.1.33.1.4.4.1.3, type: float64, scale: 0.1, unit: A, description: Output current (upsOutputCurrent).}
      power: {oid: 1.3.6.1.2.1.33.1.4.4.1.4, type: float64, unit: W, description: Active output power (upsOutputPower).}
      load: {oid: 1.3.6.1.2.1.33.1.4.4.1.5, type: float64, unit: "%", description: Load as a percentage of the rating (upsOutputPercentLoad).}
  bypasses:
    title: Bypass lines
    description: A bypass line.
    index: [line]
    columns:
      voltage: {oid: 1.3.6.1.2.1.33.1.5.3.1.2, type: float64, unit: V, description: Bypass voltage (upsBypassVoltage).}
      current: {oid: 1.3.6.1.2.1.33.1.5.3.1.3, type: float64, scale: 0.1, unit: A, description: Bypass current (upsBypassCurrent).}
      power: {oid: 1.3.6.1.2.1.33.1.5.3.1.4, type: float64, unit: W, description: Bypass power (upsBypassPower).}
  active_alarms:
    title: Alarms
    description: An active alarm.
    index: [alarm]
    columns:
      kind: {oid: 1.3.6.1.2.1.33.1.6.2.1.2, type: string, description: "Alarm type: 1.3.6.1.2.1.33.1.6.3.N, where N is 1 for a bad battery, 2 on battery, 3 low battery, 4 depleted, 5 bad temperature, 6 bad input, 7 bad output, 8 overload (upsAlarmDescr)."}
      since: {oid: 1.3.6.1.2.1.33.1.6.2.1.3, type: duration, description: Device uptime when the alarm began (upsAlarmTime).}
health:
  temperature: {value: battery_temperature, ignore: 0, fallback: true, check: {warning: 45, critical: 55}}
  battery_charge: {value: battery_charge}
  battery_runtime: {value: time_left}
  battery_health:
    - {value: battery_status, ignore: unknown, ok: normal, warning: low, failed: depleted}
    - {table: active_alarms, value: kind, where: {kind: 1.3.6.1.2.1.33.1.6.3.(1|19)}, warning: .*} # upsAlarmBatteryBad, upsAlarmDiagnosticTestFailed
    - {value: test_result, where: {test_result: error}, warning: error}
  on_battery: {value: output_source, ignore: other, "true": battery, "false": .*}
checks:
  overall-status:
    value: alarms
    fallback: true
    unless: vars.test_result == "inProgress"
    warning_when: value > 0
    depends_on: [ups-on-battery, battery, ups-output, ups-load, temperature, humidity, hardware, sensor]
    message: "{device} has {value} active alarms"
  ups-output: {value: output_source, fallback: true, ok: normal|battery|booster|reducer, critical_when: 'value == "none"'}
  ups-load: {table: outputs, value: load, message: "{device}: output line {label} is loaded to {value} %", fallback: true}
  # The well-known alarms that no other check covers.
  hardware:
    table: active_alarms
    value: kind
    where: value.matches(r"^1\.3\.6\.1\.2\.1\.33\.1\.6\.3\.(5|13|16|17|18|20)$")
    warning_when: value != ""
    transient: true
    message: "{device} has the alarm {value} (5 temperature, 13 charger, 16 fan, 17 fuse, 18 general fault, 20 communication)"
layout:
  groups:
    Battery: [battery_status, battery_voltage, battery_current, battery_temperature, time_on_battery, test_result]
    Output: [output_source, output_frequency, nominal_power, nominal_apparent_power]
  tables:
    outputs: [load, voltage, current, power]
    inputs: [voltage, frequency, current, power]
    bypasses: []
  titles: {test_result: Last test, nominal_power: Rated power, nominal_apparent_power: Rated apparent power}
