kind: snmp
title: Dell rack PDU
description: From DellrPDU-MIB.
match: {sys_object_id: [1.3.6.1.4.1.674.10903.200], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.674.10903.200.2.200.100.2.1.7.1, as: text, description: Model (rPDUIdentModelNumberD).}
  serial_number: {oid: 1.3.6.1.4.1.674.10903.200.2.200.100.2.1.8.1, as: text, description: Serial number (rPDUIdentSerialNumberD).}
  software_version: {oid: 1.3.6.1.4.1.674.10903.200.2.200.100.2.1.5.1, as: text, description: Firmware (rPDUIdentFirmwareRevD).}
  load_state: {oid: 1.3.6.1.4.1.674.10903.200.2.200.110.2.1.6.1, values: &load {1: low, 2: normal, 3: nearOverload, 4: overload}, description: Load state (rPDUDeviceStatusLoadState).}
tables:
  phases:
    title: Phases
    columns:
      load_state: {oid: 1.3.6.1.4.1.674.10903.200.2.200.120.2.1.3, values: *load, description: Load state (rPDUPhaseStatusLoadState).}
checks:
  sensor: {table: phases, value: load_state, ok: normal|low, critical_when: &overload value == "overload", message: "{device}: phase {label} reports {value}"}
  overall-status: {value: load_state, ok: normal|low, critical_when: *overload, depends_on: [sensor]}
