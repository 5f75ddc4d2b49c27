kind: snmp
title: Rack transfer switch by APC
description: From PowerNet-MIB.
match: {has: [1.3.6.1.4.1.318.1.1.8.5], priority: 30}
points:
  model: {oid: 1.3.6.1.4.1.318.1.1.8.1.5.0, as: text, description: Model (atsIdentModelNumber).}
  serial_number: {oid: 1.3.6.1.4.1.318.1.1.8.1.6.0, as: text, description: Serial number (atsIdentSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.318.1.1.8.1.2.0, as: text, description: Firmware (atsIdentFirmwareRev).}
  communication: {oid: 1.3.6.1.4.1.318.1.1.8.5.1.1.0, values: {1: neverDiscovered, 2: ok, 3: lost}, description: Whether the card reaches the switch (atsStatusCommStatus).}
  selected_source: {oid: 1.3.6.1.4.1.318.1.1.8.5.1.2.0, values: {1: A, 2: B}, informative: true, description: The source that feeds the load (atsStatusSelectedSource).}
  redundancy: {oid: 1.3.6.1.4.1.318.1.1.8.5.1.3.0, values: {1: lost, 2: full}, description: Whether it could switch to the other source (atsStatusRedundancyState).}
  current_state: {oid: 1.3.6.1.4.1.318.1.1.8.5.1.4.0, values: {1: overCurrent, 2: ok}, description: Whether the load is within the limit (atsStatusOverCurrentState).}
  switch_state: {oid: 1.3.6.1.4.1.318.1.1.8.5.1.10.0, values: &state {1: failed, 2: ok}, description: State of the switch (atsStatusSwitchStatus).}
  source_a: {oid: 1.3.6.1.4.1.318.1.1.8.5.1.12.0, values: *state, description: State of source A (atsStatusSourceAStatus).}
  source_b: {oid: 1.3.6.1.4.1.318.1.1.8.5.1.13.0, values: *state, description: State of source B (atsStatusSourceBStatus).}
  hardware_state: {oid: 1.3.6.1.4.1.318.1.1.8.5.1.16.0, values: *state, description: State of the hardware (atsStatusHardwareStatus).}
health:
  power_supply_status: [{value: source_a, ok: ok, failed: failed}, {value: source_b, ok: ok, failed: failed}]
checks:
  redundancy: {value: redundancy, ok: full, depends_on: [power-supply, hardware]}
  sensor: {value: current_state, ok: ok, critical_when: value == "overCurrent"}
  hardware:
    - {value: communication, ok: ok}
    - {value: switch_state, ok: ok, critical_when: value == "failed"}
    - {value: hardware_state, ok: ok, critical_when: value == "failed", unless: vars.switch_state == "failed"}
