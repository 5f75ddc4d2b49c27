kind: snmp
title: Rack power distribution unit by APC
description: From PowerNet-MIB. Older devices have only the tables loads and outlets.
match: {has: [1.3.6.1.4.1.318.1.1.12], priority: 30}
points:
  pdu_name: {oid: 1.3.6.1.4.1.318.1.1.12.1.1.0, as: text, description: Name (rPDUIdentName).}
  hardware: {oid: 1.3.6.1.4.1.318.1.1.12.1.2.0, as: text, description: Revision of the hardware (rPDUIdentHardwareRev).}
  firmware: {oid: 1.3.6.1.4.1.318.1.1.12.1.3.0, as: text, description: Revision of the firmware (rPDUIdentFirmwareRev).}
  software_version: {oid: 1.3.6.1.4.1.318.1.1.12.1.3.0, as: text, description: Revision of the firmware (rPDUIdentFirmwareRev).}
  manufactured: {oid: 1.3.6.1.4.1.318.1.1.12.1.4.0, as: text, description: Date of manufacture (rPDUIdentDateOfManufacture).}
  model: {oid: 1.3.6.1.4.1.318.1.1.12.1.5.0, as: text, description: Model (rPDUIdentModelNumber).}
  serial_number: {oid: 1.3.6.1.4.1.318.1.1.12.1.6.0, as: text, description: Serial number (rPDUIdentSerialNumber).}
  rating: {oid: 1.3.6.1.4.1.318.1.1.12.1.7.0, type: float64, unit: A, description: Rated current (rPDUIdentDeviceRating).}
  outlet_count: {oid: 1.3.6.1.4.1.318.1.1.12.1.8.0, type: int64, description: Number of outlets (rPDUIdentDeviceNumOutlets).}
  phase_count: {oid: 1.3.6.1.4.1.318.1.1.12.1.9.0, type: int64, description: Number of phases (rPDUIdentDeviceNumPhases).}
  power: {oid: 1.3.6.1.4.1.318.1.1.12.1.16.0, type: float64, unit: W, min: 0, description: Active power (rPDUIdentDevicePowerWatts).}
  power_factor: {oid: 1.3.6.1.4.1.318.1.1.12.1.17.0, type: float64, scale: 0.001, min: 0, description: Power factor (rPDUIdentDevicePowerFactor).}
  apparent_power: {oid: 1.3.6.1.4.1.318.1.1.12.1.18.0, type: float64, unit: VA, min: 0, description: Apparent power (rPDUIdentDevicePowerVA).}
  supply1: {oid: 1.3.6.1.4.1.318.1.1.12.4.1.1.0, values: {1: ok, 2: failed}, description: State of the first power supply (rPDUPowerSupply1Status).}
  supply2: {oid: 1.3.6.1.4.1.318.1.1.12.4.1.2.0, values: {1: ok, 2: failed, 3: notPresent}, description: State of the second power supply (rPDUPowerSupply2Status).}
tables:
  loads:
    title: Loads
    description: The load of a phase or of a bank.
    index: [load]
    columns:
      current: {oid: 1.3.6.1.4.1.318.1.1.12.2.3.1.1.2, type: float64, scale: 0.1, unit: A, description: Current (rPDULoadStatusLoad).}
      state: {oid: 1.3.6.1.4.1.318.1.1.12.2.3.1.1.3, values: {1: normal, 2: low, 3: nearOverload, 4: overload}, description: Load state (rPDULoadStatusLoadState).}
      phase: {oid: 1.3.6.1.4.1.318.1.1.12.2.3.1.1.4, type: int64, description: Phase number; 0 for none (rPDULoadStatusPhaseNumber).}
      bank: {oid: 1.3.6.1.4.1.318.1.1.12.2.3.1.1.5, type: int64, description: Bank number; 0 for none (rPDULoadStatusBankNumber).}
  outlets:
    title: Outlets
    description: An outlet.
    index: [outlet]
    label: name
    columns:
      outlet: {index: outlet, type: int64}
      name: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.2, as: text, description: Outlet name (rPDUOutletStatusOutletName).}
      phase: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.3, type: int64, description: Phase of the outlet (rPDUOutletStatusOutletPhase).}
      state: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.4, values: {1: "on", 2: "off"}, informative: true, description: Whether it is on (rPDUOutletStatusOutletState).}
      pending: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.5, values: {1: "yes", 2: "no"}, informative: true, description: Whether a command is pending (rPDUOutletStatusCommandPending).}
      bank: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.6, type: int64, description: Bank of the outlet (rPDUOutletStatusOutletBank).}
      current: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.7, type: float64, scale: 0.1, unit: A, description: "Current, if the outlet is metered (rPDUOutletStatusLoad)."}
      command: {oid: 1.3.6.1.4.1.318.1.1.12.3.3.1.1.4, values: {1: immediateOn, 2: immediateOff, 3: immediateReboot, 4: delayedOn, 5: delayedOff, 6: delayedReboot, 7: cancelPendingCommand}, writable: true, pulse: [immediateReboot, delayedOn, delayedOff, delayedReboot, cancelPendingCommand], informative: true, description: Write it to switch the outlet; reading gives the last command (rPDUOutletControlOutletCommand).}
  units:
    title: Units
    description: One PDU of a group.
    index: [unit]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.3, as: text, description: Name (rPDU2DeviceStatusName).}
      load_state: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.4, values: {1: low, 2: normal, 3: nearOverload, 4: overload, 5: notsupported}, description: Load state (rPDU2DeviceStatusLoadState).}
      power: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.5, type: float64, scale: 10, unit: W, min: 0, description: Active power (rPDU2DeviceStatusPower).}
      peak_power: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.6, type: float64, scale: 10, unit: W, min: 0, description: Peak power (rPDU2DeviceStatusPeakPower).}
      energy: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.9, type: float64, scale: 0.1, unit: kWh, min: 0, description: Energy delivered (rPDU2DeviceStatusEnergy).}
      apparent_power: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.16, type: float64, scale: 10, unit: VA, min: 0, description: Apparent power (rPDU2DeviceStatusApparentPower).}
      power_factor: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.17, type: float64, scale: 0.01, min: 0, description: Power factor (rPDU2DeviceStatusPowerFactor).}
      supply_alarm: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.12, values: {1: normal, 2: alarm}, description: Whether one of its own power supplies has failed (rPDU2DeviceStatusPowerSupplyAlarm).}
  phases:
    title: Phases
    description: A phase.
    index: [phase]
    columns:
      unit: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.2, type: int64, description: Number of the PDU in its group (rPDU2PhaseStatusModule).}
      number: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.3, type: int64, description: Phase number (rPDU2PhaseStatusNumber).}
      load_state: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.4, values: {1: low, 2: normal, 3: nearOverload, 4: overload}, description: Load state (rPDU2PhaseStatusLoadState).}
      current: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.5, type: float64, scale: 0.1, unit: A, min: 0, description: Current (rPDU2PhaseStatusCurrent).}
      voltage: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.6, type: float64, unit: V, min: 0, description: Voltage (rPDU2PhaseStatusVoltage).}
      power: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.7, type: float64, scale: 10, unit: W, min: 0, description: Active power (rPDU2PhaseStatusPower).}
  banks:
    title: Banks
    description: A bank of outlets with a breaker.
    index: [bank]
    columns:
      unit: {oid: 1.3.6.1.4.1.318.1.1.26.8.3.1.2, type: int64, description: Number of the PDU in its group (rPDU2BankStatusModule).}
      number: {oid: 1.3.6.1.4.1.318.1.1.26.8.3.1.3, type: int64, description: Bank number (rPDU2BankStatusNumber).}
      load_state: {oid: 1.3.6.1.4.1.318.1.1.26.8.3.1.4, values: {1: low, 2: normal, 3: nearOverload, 4: overload}, description: Load state (rPDU2BankStatusLoadState).}
      current: {oid: 1.3.6.1.4.1.318.1.1.26.8.3.1.5, type: float64, scale: 0.1, unit: A, min: 0, description: Current (rPDU2BankStatusCurrent).}
  climate:
    title: Temperature and humidity
    description: An external sensor.
    index: [sensor]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.3, as: text, description: Name (rPDU2SensorTempHumidityStatusName).}
      kind: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.5, values: {1: temperatureOnly, 2: temperatureHumidity, 3: commsLost, 4: notInstalled}, description: Sensor type (rPDU2SensorTempHumidityStatusType).}
      status: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.6, values: {1: notInstalled, 2: commsOK, 3: commsLost}, description: Communication status (rPDU2SensorTempHumidityStatusCommStatus).}
      temperature: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.8, type: float64, scale: 0.1, unit: °C, min: 0, unless: {status: notInstalled}, description: Temperature (rPDU2SensorTempHumidityStatusTempC).}
      humidity: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.10, no_value: [-1], type: float64, unit: "%", min: 0, max: 100, unless: {status: notInstalled}, description: Relative humidity (rPDU2SensorTempHumidityStatusRelativeHumidity).}
      temperature_state: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.9, values: &limits {1: notPresent, 2: belowMin, 3: belowLow, 4: normal, 5: aboveHigh, 6: aboveMax}, description: Temperature compared with the device's limits (rPDU2SensorTempHumidityStatusTempStatus).}
      humidity_state: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.11, values: *limits, description: Humidity compared with the device's limits (rPDU2SensorTempHumidityStatusHumidityStatus).}
  contacts:
    title: Contacts
    description: A door, smoke, leak or other sensor with two states.
    index: [sensor]
    label: name
    rows: alarm
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.26.10.4.2.1.3, static: true, as: text, description: Name (rPDU2SensorDiscreteStatusName).}
      alarm: {oid: 1.3.6.1.4.1.318.1.1.26.10.4.2.1.8, values: {1: normal, 2: alarm}, description: Whether it has left its normal state (rPDU2SensorDiscreteStatusAlarmState).}
health:
  temperature: {table: climate, value: temperature, where: {status: commsOK}, check: {warning: 35, critical: 45, transient: true, ok_when: 'vars.temperature_state in ["normal", "notPresent", null]', critical_when: 'vars.temperature_state == "aboveMax"'}}
  power_supply_status:
    - {value: supply1, ok: ok, failed: failed}
    - {value: supply2, ignore: notPresent, ok: ok, failed: failed}
    - {table: units, value: supply_alarm, ok: normal, failed: alarm, fallback: true}
checks:
  sensor:
    - {table: loads, value: state, ok: normal|low, critical_when: 'value == "overload"', message: "{device}: load {label} reports {value} at {vars.current} A"}
    - {table: climate, value: status, where: 'value != "notInstalled"', ok: commsOK}
    - {table: contacts, value: alarm, ok: normal}
    # loads has the phases and banks of the first unit, but not those of the others in its group.
    - &load {table: phases, value: load_state, where: 'vars.unit != null && vars.unit > 1', ok: normal|low, critical_when: 'value == "overload"', message: "{device}: phase {label} reports {value} at {vars.current} A"}
    - {<<: *load, table: banks, message: "{device}: bank {label} reports {value} at {vars.current} A"}
    - {table: units, value: load_state, where: 'value != "notsupported"', ok: normal|low, critical_when: 'value == "overload"'}
  humidity: {table: climate, value: humidity, where: 'vars.kind != "temperatureOnly" && vars.status == "commsOK"', transient: true, ok_when: 'vars.humidity_state in ["normal", "notPresent", null]'}
layout:
  tiles: [power, apparent_power, power_factor]
  tables:
    loads: [current, state, phase, bank]
    phases: [current, voltage, power, load_state]
    outlets: [outlet, state, current, bank]
    climate: [temperature, humidity, status]
