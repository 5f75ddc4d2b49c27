kind: snmp
title: Rack power distribution unit by APC
description: By PowerNet-MIB; older devices have the tables loads and outlets, newer ones the others as well.
match: {has: [1.3.6.1.4.1.318.1.1.12.1], priority: 30}
points:
  pdu_name: {oid: 1.3.6.1.4.1.318.1.1.12.1.1.0, as: text, description: What it is called (rPDUIdentName).}
  hardware: {oid: 1.3.6.1.4.1.318.1.1.12.1.2.0, as: text, description: Revision of the hardware (rPDUIdentHardwareRev).}
  firmware: {oid: 1.3.6.1.4.1.318.1.1.12.1.3.0, as: text, description: Revision of the firmware (rPDUIdentFirmwareRev).}
  manufactured: {oid: 1.3.6.1.4.1.318.1.1.12.1.4.0, as: text, description: When it was made (rPDUIdentDateOfManufacture).}
  model: {oid: 1.3.6.1.4.1.318.1.1.12.1.5.0, as: text, description: Its model (rPDUIdentModelNumber).}
  serial_number: {oid: 1.3.6.1.4.1.318.1.1.12.1.6.0, as: text, description: Its serial number (rPDUIdentSerialNumber).}
  rating: {oid: 1.3.6.1.4.1.318.1.1.12.1.7.0, type: float64, unit: A, description: What it can carry (rPDUIdentDeviceRating).}
  outlet_count: {oid: 1.3.6.1.4.1.318.1.1.12.1.8.0, type: int64, description: How many outlets it has (rPDUIdentDeviceNumOutlets).}
  phase_count: {oid: 1.3.6.1.4.1.318.1.1.12.1.9.0, type: int64, description: How many phases it has (rPDUIdentDeviceNumPhases).}
  power: {oid: 1.3.6.1.4.1.318.1.1.12.1.16.0, type: float64, unit: W, min: 0, description: What it gives (rPDUIdentDevicePowerWatts).}
  power_factor: {oid: 1.3.6.1.4.1.318.1.1.12.1.17.0, type: float64, scale: 0.001, min: 0, description: Of that (rPDUIdentDevicePowerFactor).}
  apparent_power: {oid: 1.3.6.1.4.1.318.1.1.12.1.18.0, type: float64, unit: VA, min: 0, description: What it gives (rPDUIdentDevicePowerVA).}
  supply1: {oid: 1.3.6.1.4.1.318.1.1.12.4.1.1.0, values: {1: ok, 2: failed}, description: Its first power supply (rPDUPowerSupply1Status).}
  supply2: {oid: 1.3.6.1.4.1.318.1.1.12.4.1.2.0, values: {1: ok, 2: failed, 3: notPresent}, description: Its second power supply (rPDUPowerSupply2Status).}
tables:
  loads:
    title: Loads
    description: The load of a phase or of a bank.
    index: [load]
    columns:
      current: {oid: 1.3.6.1.4.1.318.1.1.12.2.3.1.1.2, type: float64, scale: 0.1, unit: A, description: What it carries (rPDULoadStatusLoad).}
      state: {oid: 1.3.6.1.4.1.318.1.1.12.2.3.1.1.3, values: {1: normal, 2: low, 3: nearOverload, 4: overload}, description: How that is (rPDULoadStatusLoadState).}
      phase: {oid: 1.3.6.1.4.1.318.1.1.12.2.3.1.1.4, type: int64, description: "Which phase it is; 0 for none (rPDULoadStatusPhaseNumber)."}
      bank: {oid: 1.3.6.1.4.1.318.1.1.12.2.3.1.1.5, type: int64, description: "Which bank it is; 0 for none (rPDULoadStatusBankNumber)."}
  outlets:
    title: Outlets
    description: An outlet.
    index: [outlet]
    label: name
    columns:
      outlet: {index: outlet, type: int64}
      name: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.2, as: text, description: What hangs on it (rPDUOutletStatusOutletName).}
      phase: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.3, type: int64, description: On which phase it is (rPDUOutletStatusOutletPhase).}
      state: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.4, values: {1: "on", 2: "off"}, description: Whether it is on (rPDUOutletStatusOutletState).}
      pending: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.5, values: {1: "yes", 2: "no"}, description: Whether a command waits (rPDUOutletStatusCommandPending).}
      bank: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.6, type: int64, description: On which bank it is (rPDUOutletStatusOutletBank).}
      current: {oid: 1.3.6.1.4.1.318.1.1.12.3.5.1.1.7, type: float64, scale: 0.1, unit: A, description: "What it carries, where that is measured (rPDUOutletStatusLoad)."}
      command: {oid: 1.3.6.1.4.1.318.1.1.12.3.3.1.1.4, values: {1: immediateOn, 2: immediateOff, 3: immediateReboot, 4: delayedOn, 5: delayedOff, 6: delayedReboot, 7: cancelPendingCommand}, writable: true, description: "Set it to switch the outlet; otherwise what was done last (rPDUOutletControlOutletCommand)."}
  units:
    title: Units
    description: A unit of the group.
    index: [unit]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.3, as: text, description: What it is called (rPDU2DeviceStatusName).}
      load_state: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.4, values: {1: low, 2: normal, 3: nearOverload, 4: overload, 5: notsupported}, description: How its load is (rPDU2DeviceStatusLoadState).}
      power: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.5, type: float64, scale: 10, unit: W, min: 0, description: What it gives (rPDU2DeviceStatusPower).}
      peak_power: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.6, type: float64, scale: 10, unit: W, min: 0, description: The most that it gave (rPDU2DeviceStatusPeakPower).}
      energy: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.9, type: float64, scale: 0.1, unit: kWh, min: 0, description: What it has given (rPDU2DeviceStatusEnergy).}
      apparent_power: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.16, type: float64, scale: 10, unit: VA, min: 0, description: What it gives (rPDU2DeviceStatusApparentPower).}
      power_factor: {oid: 1.3.6.1.4.1.318.1.1.26.4.3.1.17, type: float64, scale: 0.01, min: 0, description: Of that (rPDU2DeviceStatusPowerFactor).}
  phases:
    title: Phases
    description: A phase.
    index: [phase]
    columns:
      unit: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.2, type: int64, description: Of which unit (rPDU2PhaseStatusModule).}
      number: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.3, type: int64, description: Which of its phases (rPDU2PhaseStatusNumber).}
      load_state: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.4, values: {1: low, 2: normal, 3: nearOverload, 4: overload}, description: How its load is (rPDU2PhaseStatusLoadState).}
      current: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.5, type: float64, scale: 0.1, unit: A, min: 0, description: What it carries (rPDU2PhaseStatusCurrent).}
      voltage: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.6, type: float64, unit: V, min: 0, description: Its voltage (rPDU2PhaseStatusVoltage).}
      power: {oid: 1.3.6.1.4.1.318.1.1.26.6.3.1.7, type: float64, scale: 10, unit: W, min: 0, description: What it gives (rPDU2PhaseStatusPower).}
  banks:
    title: Banks
    description: A bank of outlets with a breaker.
    index: [bank]
    columns:
      unit: {oid: 1.3.6.1.4.1.318.1.1.26.8.3.1.2, type: int64, description: Of which unit (rPDU2BankStatusModule).}
      number: {oid: 1.3.6.1.4.1.318.1.1.26.8.3.1.3, type: int64, description: Which of its banks (rPDU2BankStatusNumber).}
      load_state: {oid: 1.3.6.1.4.1.318.1.1.26.8.3.1.4, values: {1: low, 2: normal, 3: nearOverload, 4: overload}, description: How its load is (rPDU2BankStatusLoadState).}
      current: {oid: 1.3.6.1.4.1.318.1.1.26.8.3.1.5, type: float64, scale: 0.1, unit: A, min: 0, description: What it carries (rPDU2BankStatusCurrent).}
  climate:
    title: Temperature and humidity
    description: A sensor that is plugged in.
    index: [sensor]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.3, as: text, description: What it is called (rPDU2SensorTempHumidityStatusName).}
      kind: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.5, values: {1: temperatureOnly, 2: temperatureHumidity, 3: commsLost, 4: notInstalled}, description: What it measures (rPDU2SensorTempHumidityStatusType).}
      status: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.6, values: {1: notInstalled, 2: commsOK, 3: commsLost}, description: Whether it answers (rPDU2SensorTempHumidityStatusCommStatus).}
      temperature: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.8, type: float64, scale: 0.1, unit: °C, min: 0, description: What it measures (rPDU2SensorTempHumidityStatusTempC).}
      humidity: {oid: 1.3.6.1.4.1.318.1.1.26.10.2.2.1.10, type: float64, unit: "%", min: 0, max: 100, description: What it measures (rPDU2SensorTempHumidityStatusRelativeHumidity).}
health:
  temperature: {table: climate, value: temperature, where: {status: commsOK}}
  power_supply_status: [{value: supply1, ok: ok, failed: failed}, {value: supply2, ignore: notPresent, ok: ok, failed: failed}]
