kind: snmp
title: TP-Link switch
description: From the TPLINK MIBs for the system and for transceivers.
match: {has: [1.3.6.1.4.1.11863.6], priority: 13}
options: {with: [generic-switch]}
points:
  model: {oid: 1.3.6.1.4.1.11863.6.1.1.5.0, as: text, description: Model (tpSysInfoHwVersion).}
  serial_number: {oid: 1.3.6.1.4.1.11863.6.1.1.8.0, as: text, description: Serial number (tpSysInfoSerialNum).}
  software_version: {oid: 1.3.6.1.4.1.11863.6.1.1.6.0, as: text, description: Software version (tpSysInfoSwVersion).}
tables:
  stack_units:
    title: Units
    columns:
      cpu: {oid: [1.3.6.1.4.1.11863.6.4.1.1.1.1.3, 1.3.6.1.4.1.11863.6.4.1.1.1.1.2], type: float64, unit: "%", min: 0, max: 100, description: CPU utilization over one minute or else five seconds (tpSysMonitorCpu1Minute).}
      memory: {oid: 1.3.6.1.4.1.11863.6.4.1.2.1.1.2, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (tpSysMonitorMemoryUtilization).}
  transceivers:
    title: Transceivers
    index: [port]
    label: name
    rows: rx_power
    unless: {rx_power: -99}
    columns:
      name: {oid: 1.3.6.1.4.1.11863.6.96.1.7.1.1.1, static: true, as: text, description: Port (ddmStatusPort).}
      signal_lost: {oid: 1.3.6.1.4.1.11863.6.96.1.7.1.1.8, as: text, description: Whether no signal arrives (ddmStatusLossSignal).}
      tx_fault: {oid: 1.3.6.1.4.1.11863.6.96.1.7.1.1.9, as: text, description: Whether the transmitter has failed (ddmStatusTxFault).}
      temperature: {oid: 1.3.6.1.4.1.11863.6.96.1.7.1.1.2, type: float64, unit: °C, preprocess: [{regex: '^-?[\d.]+', otherwise: '-99'}], unless: {temperature: -99}, description: Temperature (ddmStatusTemperature).}
      temperature_warning: {oid: 1.3.6.1.4.1.11863.6.96.1.2.1.1.4, static: true, type: float64, unit: °C, preprocess: [{regex: '^-?[\d.]+', otherwise: '-99'}], unless: {temperature_warning: -99}, description: Warning limit (ddmTempThresholdHighWarn).}
      temperature_critical: {oid: 1.3.6.1.4.1.11863.6.96.1.2.1.1.2, static: true, type: float64, unit: °C, preprocess: [{regex: '^-?[\d.]+', otherwise: '-99'}], unless: {temperature_critical: -99}, description: Critical limit (ddmTempThresholdHighAlarm).}
      rx_power: {oid: 1.3.6.1.4.1.11863.6.96.1.7.1.1.6, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_power: -99}, description: Received light (ddmStatusRxPow).}
      tx_power: {oid: 1.3.6.1.4.1.11863.6.96.1.7.1.1.5, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_power: -99}, description: Transmitted light (ddmStatusTxPow).}
      rx_low_critical: {oid: 1.3.6.1.4.1.11863.6.96.1.6.1.1.3, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_low_critical: -99}, description: Lower critical limit of rx_power.}
      rx_low_warning: {oid: 1.3.6.1.4.1.11863.6.96.1.6.1.1.5, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_low_warning: -99}, description: Lower warning limit of rx_power.}
      rx_high_warning: {oid: 1.3.6.1.4.1.11863.6.96.1.6.1.1.4, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_high_warning: -99}, description: Upper warning limit of rx_power.}
      rx_high_critical: {oid: 1.3.6.1.4.1.11863.6.96.1.6.1.1.2, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_high_critical: -99}, description: Upper critical limit of rx_power.}
      tx_low_critical: {oid: 1.3.6.1.4.1.11863.6.96.1.5.1.1.3, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_low_critical: -99}, description: Lower critical limit of tx_power.}
      tx_low_warning: {oid: 1.3.6.1.4.1.11863.6.96.1.5.1.1.5, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_low_warning: -99}, description: Lower warning limit of tx_power.}
      tx_high_warning: {oid: 1.3.6.1.4.1.11863.6.96.1.5.1.1.4, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_high_warning: -99}, description: Upper warning limit of tx_power.}
      tx_high_critical: {oid: 1.3.6.1.4.1.11863.6.96.1.5.1.1.2, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_high_critical: -99}, description: Upper critical limit of tx_power.}
health:
  cpu_percent: {table: stack_units, value: cpu}
  memory_used_percent: {table: stack_units, value: memory}
  temperature: {table: transceivers, value: temperature, check: {transient: true, warning_limit: vars.temperature_warning, critical_limit: vars.temperature_critical}}
checks:
  hardware: {table: transceivers, value: tx_fault, where: value != "N/A", transient: true, ok: "false", message: "{device}: the transmitter of {label} has failed"}
  # A port without light has its own alert, or is unused.
  optical-level:
    - table: transceivers
      value: rx_power
      where: vars.rx_low_critical != null && vars.rx_high_critical != null && vars.rx_low_critical < vars.rx_high_critical
      unless: vars.signal_lost == "True" || value <= -40
      transient: true
      below: true
      strict: true
      hysteresis: 0.5
      warning_limit: vars.rx_low_warning
      critical_limit: vars.rx_low_critical
      warning_when: vars.rx_high_warning != null && value > vars.rx_high_warning
      critical_when: value > vars.rx_high_critical
    - table: transceivers
      value: tx_power
      where: vars.tx_low_critical != null && vars.tx_high_critical != null && vars.tx_low_critical < vars.tx_high_critical
      unless: vars.signal_lost == "True" || value <= -40
      transient: true
      below: true
      strict: true
      hysteresis: 0.5
      warning_limit: vars.tx_low_warning
      critical_limit: vars.tx_low_critical
      warning_when: vars.tx_high_warning != null && value > vars.tx_high_warning
      critical_when: value > vars.tx_high_critical
