kind: snmp
title: Rack transfer switch by Eaton
description: From EATON-ATS2-MIB. Not tried against a recording.
match: {has: [1.3.6.1.4.1.534.10.2.3], priority: 30}
points:
  model: {oid: 1.3.6.1.4.1.534.10.2.1.2.0, as: text, description: Model (ats2IdentModel).}
  serial_number: {oid: 1.3.6.1.4.1.534.10.2.1.5.0, as: text, description: Serial number (ats2IdentSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.534.10.2.1.3.0, as: text, description: Firmware (ats2IdentFWVersion).}
  switch_state: {oid: 1.3.6.1.4.1.534.10.2.3.3.1.0, values: {1: ok, 2: failed}, description: State of the switch (ats2StatusInternalFailure).}
  output_state: {oid: 1.3.6.1.4.1.534.10.2.3.3.2.0, values: {1: "off", 2: "on"}, description: Whether the output has power (ats2StatusOutput).}
  load_state: {oid: 1.3.6.1.4.1.534.10.2.3.3.3.0, values: {1: ok, 2: warning, 3: critical}, description: The load compared with the limits (ats2StatusOverload).}
  heat_state: {oid: 1.3.6.1.4.1.534.10.2.3.3.4.0, values: {1: ok, 2: overTemperature}, description: Whether it is too hot (ats2StatusOverTemperature).}
  communication: {oid: 1.3.6.1.4.1.534.10.2.3.3.6.0, values: {1: ok, 2: lost}, description: Whether the card reaches the switch (ats2StatusCommunicationLost).}
tables:
  sources:
    title: Sources
    columns:
      state: {oid: 1.3.6.1.4.1.534.10.2.3.2.1.3, values: {1: outOfRange, 2: ok, 3: derated, 4: badWaveform}, description: State (ats2InputStatusGood).}
health:
  power_supply_status: {table: sources, value: state, ok: ok, warning: derated|badWaveform, failed: outOfRange}
checks:
  sensor:
    - {value: load_state, ok: ok, critical_when: value == "critical"}
    - {value: heat_state, ok: ok}
  hardware:
    - {value: communication, ok: ok}
    - {value: switch_state, ok: ok, critical_when: value == "failed"}
    - {value: output_state, ok: "on", critical_when: value == "off", unless: vars.switch_state == "failed"}
