kind: snmp
title: Matrix inverter system by Eaton
description: From TELECOM-MIB.
match: {sys_object_id: [1.3.6.1.4.1.935.10.2], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.935.10.2.1.1.2.0, as: text, description: Model.}
  serial_number: {oid: 1.3.6.1.4.1.935.10.2.1.1.1.0, as: text, description: Serial number of the controller (matConSerialNum).}
  software_version: {oid: 1.3.6.1.4.1.935.10.2.1.1.5.0, as: text, description: Firmware of the card (matAgentSoftwareVerison).}
tables:
  inverters:
    title: Inverters
    columns:
      temperature: {oid: 1.3.6.1.4.1.935.10.2.1.2.2.1.13, type: float64, scale: 0.1, unit: °C, description: Temperature (matInvTemperature).}
      state: {oid: 1.3.6.1.4.1.935.10.2.1.2.2.1.26, values: {1: shutdown, 2: running}, description: State (matInvOnOffStatus).}
  transfer_switches:
    title: Transfer switches
    columns:
      bypass: {oid: 1.3.6.1.4.1.935.10.2.1.3.2.1.17, values: {1: normal, 2: issPosition, 3: ibpPosition, 4: mssPosition, 5: mbpPosition, 6: error}, description: Position of the maintenance bypass (matStsMbsStatus).}
      state: {oid: 1.3.6.1.4.1.935.10.2.1.3.2.1.18, values: {1: onLine, 2: offLine}, description: State (matStsStatus).}
health:
  temperature: {table: inverters, value: temperature, check: {transient: true}}
checks:
  hardware:
    - {table: inverters, value: state, learn: value == "running", ok: running, message: "{device}: inverter {label} reports {value}"}
    - {table: transfer_switches, value: state, learn: value == "onLine", ok: onLine, message: "{device}: transfer switch {label} is {value}"}
  ups-output: {table: transfer_switches, value: bypass, ok: normal, critical_when: value == "error", message: "{device}: the maintenance bypass reports {value}"}
