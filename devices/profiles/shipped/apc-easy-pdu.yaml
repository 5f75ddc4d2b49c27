kind: snmp
title: Easy or Advanced rack PDU by APC
description: From PowerNet-MIB. Of an Easy PDU, only the model, serial number and version.
match: {sys_object_id: [1.3.6.1.4.1.318.1.3.4.9, 1.3.6.1.4.1.318.1.1.32], priority: 11}
points:
  model: {oid: [1.3.6.1.4.1.318.1.1.30.2.1.1.4.1, 1.3.6.1.4.1.318.1.1.32.1.2.1.11.1], as: text, description: Model of the first unit (ePDUDeviceStatusModelNumber).}
  serial_number: {oid: [1.3.6.1.4.1.318.1.1.30.2.1.1.5.1, 1.3.6.1.4.1.318.1.1.32.1.2.1.12.1], as: text, description: Serial number of the first unit.}
  software_version: {oid: [1.3.6.1.4.1.318.1.1.30.2.1.1.3.1, 1.3.6.1.4.1.318.1.1.32.1.2.1.14.1], as: text, description: Firmware of the first unit.}
tables:
  units:
    title: Units
    columns:
      load_state: {oid: 1.3.6.1.4.1.318.1.1.32.2.4.1.3, values: &limits {1: upperCritical, 2: upperWarning, 3: lowerWarning, 4: lowerCritical, 5: normal, 6: "off"}, description: The load compared with its limits (pduUnitStatusLoadState).}
      power: {oid: 1.3.6.1.4.1.318.1.1.32.2.4.1.4, type: float64, unit: W, description: Active power (pduUnitStatusActivePower).}
  input_phases:
    title: Input phases
    columns:
      current_state: {oid: 1.3.6.1.4.1.318.1.1.32.3.4.1.3, values: *limits, description: The current compared with its limits (pduInputPhaseStatusCurrentState).}
      voltage_state: {oid: 1.3.6.1.4.1.318.1.1.32.3.4.1.4, values: *limits, description: The voltage compared with its limits (pduInputPhaseStatusVoltageState).}
  breakers:
    title: Circuit breakers
    columns:
      load_state: {oid: 1.3.6.1.4.1.318.1.1.32.4.4.1.4, values: *limits, description: The load compared with its limits (pduCircuitBreakerStatusLoadState).}
checks:
  sensor:
    - &limit {table: units, value: load_state, ok: normal, critical_when: 'value.endsWith("Critical") || value == "off"', message: "{device}: the load of unit {label} reports {value}"}
    - {<<: *limit, table: input_phases, value: current_state, message: "{device}: the current of phase {label} reports {value}"}
    - {<<: *limit, table: input_phases, value: voltage_state, message: "{device}: the voltage of phase {label} reports {value}"}
    - {<<: *limit, table: breakers, message: "{device}: breaker {label} reports {value}"}
