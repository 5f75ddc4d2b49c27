kind: snmp
title: Vertiv Liebert device
description: What the cards of Liebert UPSs, air conditioners and PDUs share, from the LIEBERT-GP MIBs.
match: {sys_object_id: [1.3.6.1.4.1.476.1.42], priority: 11}
points:
  model: {oid: 1.3.6.1.4.1.476.1.42.2.4.2.1.4.1, as: text, description: Model (lgpAgentDeviceModel).}
  serial_number: {oid: 1.3.6.1.4.1.476.1.42.2.4.2.1.7.1, as: text, description: Serial number (lgpAgentDeviceSerialNumber).}
  software_version: {oid: [1.3.6.1.4.1.476.1.42.2.4.2.1.5.1, 1.3.6.1.4.1.476.1.42.2.1.3.0], as: text, description: "Firmware of the device, or else of its card (lgpAgentDeviceFirmwareVersion, lgpAgentIdentFirmwareVersion)."}
  system_state: {oid: 1.3.6.1.4.1.476.1.42.3.7.2.2.0, values: {1: normal, 2: startUp, 3: warning, 4: alarm, 5: abnormal}, description: Overall status (lgpSysState).}
  conditions: {oid: 1.3.6.1.4.1.476.1.42.3.2.2.0, type: int64, description: Number of present conditions (lgpConditionsPresent).}
  self_test: {oid: 1.3.6.1.4.1.476.1.42.3.7.2.1.0, values: {1: unknown, 2: passed, 3: failed, 4: inProgress, 5: systemFailure, 6: inhibited}, description: Result of the last self-test (lgpSysSelfTestResult).}
tables:
  unit_temperatures:
    title: Temperatures
    rows: temperature
    columns:
      temperature: {oid: 1.3.6.1.4.1.476.1.42.3.4.1.3.3.1.3, type: float64, unit: °C, no_value: &none [2147483647, 32767, -32768], description: Temperature (lgpEnvTemperatureMeasurementDegC).}
      high: {oid: 1.3.6.1.4.1.476.1.42.3.4.1.3.3.1.4, static: true, type: float64, unit: °C, no_value: [0, 2147483647, 32767, -32768], description: Upper limit (lgpEnvTemperatureHighThresholdDegC).}
  unit_humidities:
    title: Humidities
    columns:
      humidity: {oid: 1.3.6.1.4.1.476.1.42.3.4.2.2.3.1.3, type: float64, unit: "%", no_value: *none, description: Relative humidity (lgpEnvHumidityMeasurementRel).}
  rack_pdus:
    title: Rack PDUs
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.476.1.42.3.8.20.1.10, static: true, as: text, description: Name (lgpPduEntryUsrLabel).}
      state: {oid: 1.3.6.1.4.1.476.1.42.3.8.20.1.25, type: int64, description: "Overall status, a sum of 1 normal, 2 starting, 8 warning, 16 alarm and 32 abnormal (lgpPduEntrySysStatus)."}
  room_probes:
    title: Room probes
    index: [pdu, sensor, measurement]
    label: name
    columns:
      name: {oid: [1.3.6.1.4.1.476.1.42.3.8.60.15.1.20, 1.3.6.1.4.1.476.1.42.3.8.60.15.1.15], static: true, as: text, description: Name (lgpPduAuxMeasUsrLabel).}
      temperature: {oid: 1.3.6.1.4.1.476.1.42.3.8.60.15.1.70, type: float64, scale: 0.1, unit: °C, description: Temperature (lgpPduAuxMeasTempDegC).}
      humidity: {oid: 1.3.6.1.4.1.476.1.42.3.8.60.15.1.95, type: float64, scale: 0.1, unit: "%", description: Relative humidity (lgpPduAuxMeasHum).}
health:
  temperature:
    - {table: unit_temperatures, value: temperature, separate: true, check: {warning_limit: vars.high}}
    - {table: room_probes, value: temperature, separate: true, check: {warning: 35, critical: 45}}
checks:
  overall-status:
    - value: system_state
      ok: normal|startUp
      critical_when: value in ["alarm", "abnormal"]
      depends_on: [ups-on-battery, battery, ups-output, ups-load, temperature, humidity, hardware, sensor]
      message: "{device} reports {value}, with {vars.conditions} conditions"
    - table: rack_pdus
      value: state
      ok_when: value in [1, 2, 3]
      critical_when: value >= 16
      message: "{device}: PDU {label} has the status {value} (8 warning, 16 alarm, 32 abnormal)"
  hardware: {value: self_test, ok: unknown|passed|inProgress|inhibited, depends_on: [battery]}
  humidity: [{table: room_probes, value: humidity}, {table: unit_humidities, value: humidity}]
