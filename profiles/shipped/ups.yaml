kind: snmp
title: Uninterruptible power supply
description: One of any maker that follows RFC 1628 (UPS-MIB). Not tried against a recording of a real device.
match: {has: [1.3.6.1.2.1.33.1.2], priority: 20}
points:
  manufacturer: {oid: 1.3.6.1.2.1.33.1.1.1.0, as: text, description: Who made it (upsIdentManufacturer).}
  model: {oid: 1.3.6.1.2.1.33.1.1.2.0, as: text, description: Its model (upsIdentModel).}
  firmware: {oid: 1.3.6.1.2.1.33.1.1.3.0, as: text, description: Its firmware (upsIdentUPSSoftwareVersion).}
  agent_version: {oid: 1.3.6.1.2.1.33.1.1.4.0, as: text, description: The version of its agent (upsIdentAgentSoftwareVersion).}
  ups_name: {oid: 1.3.6.1.2.1.33.1.1.5.0, as: text, description: What it is called (upsIdentName).}
  attached_devices: {oid: 1.3.6.1.2.1.33.1.1.6.0, as: text, description: What hangs on it (upsIdentAttachedDevices).}
  battery_status: {oid: 1.3.6.1.2.1.33.1.2.1.0, values: {1: unknown, 2: normal, 3: low, 4: depleted}, description: How its battery is (upsBatteryStatus).}
  time_on_battery: {oid: 1.3.6.1.2.1.33.1.2.2.0, type: duration, description: "For how long it has run on battery; 0 while it does not (upsSecondsOnBattery)."}
  time_left: {oid: 1.3.6.1.2.1.33.1.2.3.0, type: duration, scale: 60, description: How long the battery will last (upsEstimatedMinutesRemaining).}
  battery_charge: {oid: 1.3.6.1.2.1.33.1.2.4.0, type: float64, unit: "%", min: 0, max: 100, description: How full it is (upsEstimatedChargeRemaining).}
  battery_voltage: {oid: 1.3.6.1.2.1.33.1.2.5.0, type: float64, scale: 0.1, unit: V, description: Its voltage (upsBatteryVoltage).}
  battery_current: {oid: 1.3.6.1.2.1.33.1.2.6.0, type: float64, scale: 0.1, unit: A, description: What it gives (upsBatteryCurrent).}
  battery_temperature: {oid: 1.3.6.1.2.1.33.1.2.7.0, type: float64, unit: °C, description: At or near the battery (upsBatteryTemperature).}
  input_failures: {oid: 1.3.6.1.2.1.33.1.3.1.0, type: int64, description: How often its input was out of tolerance (upsInputLineBads).}
  output_source: {oid: 1.3.6.1.2.1.33.1.4.1.0, values: {1: other, 2: none, 3: normal, 4: bypass, 5: battery, 6: booster, 7: reducer}, description: Where the power comes from (upsOutputSource).}
  output_frequency: {oid: 1.3.6.1.2.1.33.1.4.2.0, type: float64, scale: 0.1, unit: Hz, description: Of what it gives (upsOutputFrequency).}
  bypass_frequency: {oid: 1.3.6.1.2.1.33.1.5.1.0, type: float64, scale: 0.1, unit: Hz, description: Of the bypass (upsBypassFrequency).}
  alarms: {oid: 1.3.6.1.2.1.33.1.6.1.0, type: int64, description: How many alarms there are (upsAlarmsPresent).}
  test_result: {oid: 1.3.6.1.2.1.33.1.7.3.0, values: {1: passed, 2: warning, 3: error, 4: aborted, 5: inProgress, 6: noTestsInitiated}, description: What came of the last test (upsTestResultsSummary).}
  test_detail: {oid: 1.3.6.1.2.1.33.1.7.4.0, as: text, description: What the device says about that (upsTestResultsDetail).}
  nominal_input_voltage: {oid: 1.3.6.1.2.1.33.1.9.1.0, type: float64, unit: V, description: The voltage that it is made for (upsConfigInputVoltage).}
  nominal_output_voltage: {oid: 1.3.6.1.2.1.33.1.9.3.0, type: float64, unit: V, description: The voltage that it gives (upsConfigOutputVoltage).}
  nominal_apparent_power: {oid: 1.3.6.1.2.1.33.1.9.5.0, type: float64, unit: VA, description: What it can give (upsConfigOutputVA).}
  nominal_power: {oid: 1.3.6.1.2.1.33.1.9.6.0, type: float64, unit: W, description: What it can give (upsConfigOutputPower).}
  low_battery_time: {oid: 1.3.6.1.2.1.33.1.9.7.0, type: duration, scale: 60, description: How much time is left when the battery counts as low (upsConfigLowBattTime).}
  beeper: {oid: 1.3.6.1.2.1.33.1.9.8.0, values: {1: disabled, 2: enabled, 3: muted}, writable: true, description: Whether it makes itself heard (upsConfigAudibleStatus).}
tables:
  inputs:
    title: Input lines
    description: A line that brings power.
    index: [line]
    columns:
      frequency: {oid: 1.3.6.1.2.1.33.1.3.3.1.2, type: float64, scale: 0.1, unit: Hz, description: (upsInputFrequency)}
      voltage: {oid: 1.3.6.1.2.1.33.1.3.3.1.3, type: float64, unit: V, description: (upsInputVoltage)}
      current: {oid: 1.3.6.1.2.1.33.1.3.3.1.4, type: float64, scale: 0.1, unit: A, description: (upsInputCurrent)}
      power: {oid: 1.3.6.1.2.1.33.1.3.3.1.5, type: float64, unit: W, description: (upsInputTruePower)}
  outputs:
    title: Output lines
    description: A line that takes power.
    index: [line]
    columns:
      voltage: {oid: 1.3.6.1.2.1.33.1.4.4.1.2, type: float64, unit: V, description: (upsOutputVoltage)}
      current: {oid: 1.3.6.1.2.1.33.1.4.4.1.3, type: float64, scale: 0.1, unit: A, description: (upsOutputCurrent)}
      power: {oid: 1.3.6.1.2.1.33.1.4.4.1.4, type: float64, unit: W, description: (upsOutputPower)}
      load: {oid: 1.3.6.1.2.1.33.1.4.4.1.5, type: float64, unit: "%", description: Share of what it can give (upsOutputPercentLoad).}
  bypasses:
    title: Bypass lines
    description: A line of the bypass.
    index: [line]
    columns:
      voltage: {oid: 1.3.6.1.2.1.33.1.5.3.1.2, type: float64, unit: V, description: (upsBypassVoltage)}
      current: {oid: 1.3.6.1.2.1.33.1.5.3.1.3, type: float64, scale: 0.1, unit: A, description: (upsBypassCurrent)}
      power: {oid: 1.3.6.1.2.1.33.1.5.3.1.4, type: float64, unit: W, description: (upsBypassPower)}
  active_alarms:
    title: Alarms
    description: An alarm that is present.
    index: [alarm]
    columns:
      kind: {oid: 1.3.6.1.2.1.33.1.6.2.1.2, type: string, description: "Which: 1.3.6.1.2.1.33.1.6.3.N, where N is 1 for a bad battery, 2 on battery, 3 low battery, 4 depleted, 5 bad temperature, 6 bad input, 7 bad output, 8 overload (upsAlarmDescr)."}
      since: {oid: 1.3.6.1.2.1.33.1.6.2.1.3, type: duration, description: The device's uptime when it began (upsAlarmTime).}
health:
  temperature: {value: battery_temperature, ignore: 0}
  battery_charge: {value: battery_charge}
  battery_runtime: {value: time_left}
  battery_health: {value: battery_status, ignore: unknown, ok: normal, warning: low, failed: depleted}
  on_battery: {value: output_source, ignore: other, "true": battery, "false": .*}
