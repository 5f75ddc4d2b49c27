kind: snmp
title: CyberPower PDU
description: From CPS-MIB.
match: {has: [1.3.6.1.4.1.3808.1.1.3.1], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.3808.1.1.3.1.5.0, as: text, description: Model (ePDUIdentModelNumber).}
  serial_number: {oid: 1.3.6.1.4.1.3808.1.1.3.1.6.0, as: text, description: Serial number (ePDUIdentSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.3808.1.1.3.1.3.0, as: text, description: Firmware (ePDUIdentFirmwareRev).}
  supply1: {oid: 1.3.6.1.4.1.3808.1.1.3.4.1.1.0, values: {1: ok, 2: failed}, description: State of the first power supply (ePDUPowerSupply1Status).}
  supply2: {oid: 1.3.6.1.4.1.3808.1.1.3.4.1.2.0, values: {1: ok, 2: failed, 3: notPresent}, description: State of the second power supply (ePDUPowerSupply2Status).}
tables:
  loads:
    title: Loads
    description: The load of a phase or of a bank.
    columns:
      current: {oid: 1.3.6.1.4.1.3808.1.1.3.2.3.1.1.2, type: float64, scale: 0.1, unit: A, description: Current (ePDULoadStatusLoad).}
      state: {oid: 1.3.6.1.4.1.3808.1.1.3.2.3.1.1.3, values: {1: normal, 2: low, 3: nearOverload, 4: overload}, description: Load state (ePDULoadStatusLoadState).}
health:
  power_supply_status: [{value: supply1, ok: ok, failed: failed}, {value: supply2, ignore: notPresent, ok: ok, failed: failed}]
checks:
  sensor: {table: loads, value: state, ok: normal|low, critical_when: 'value == "overload"', message: "{device}: load {label} reports {value} at {vars.current} A"}
