kind: snmp
title: HPE Aruba CX switch
description: From the ARUBAWIRED MIBs and HOST-RESOURCES-MIB.
match: {sys_object_id: [1.3.6.1.4.1.47196.4.1.1.1], priority: 13}
options: {with: [generic-switch, host-resources]}
points:
  # The first chassis is row 101001 of ENTITY-MIB.
  model: {oid: [1.3.6.1.2.1.47.1.1.1.1.13.101001, 1.3.6.1.2.1.47.1.1.1.1.2.101001], as: text, description: Model (entPhysicalModelName or entPhysicalDescr).}
  serial_number: {oid: 1.3.6.1.2.1.47.1.1.1.1.11.101001, as: text, description: Serial number (entPhysicalSerialNum).}
  software_version: {oid: [1.3.6.1.2.1.47.1.1.1.1.10.101001, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '\b([A-Z]{2}\.\d+\.\d+\.\d+)', output: '\1'}], description: Software version (from entPhysicalSoftwareRev or sysDescr).}
  stack_state: {oid: [1.3.6.1.4.1.47196.4.1.1.3.15.1.1.1.0, 1.3.6.1.4.1.47196.4.1.1.3.10.0.2.1.0], as: text, description: Whether the VSF stack has split (arubaWiredVsfv2OperStatus).}
  stack_topology: {oid: [1.3.6.1.4.1.47196.4.1.1.3.15.1.1.2.0, 1.3.6.1.4.1.47196.4.1.1.3.10.0.2.2.0], as: text, description: "Cabling of the stack: standalone, chain or ring (arubaWiredVsfv2Topology)."}
  vsx_link: {oid: 1.3.6.1.4.1.47196.4.1.1.3.7.2.1.1.0, values: {1: init, 2: outSync, 3: inSync}, description: State of the link to the VSX peer (arubaWiredVsxIslOperState).}
  vsx_keepalive: {oid: 1.3.6.1.4.1.47196.4.1.1.3.7.2.2.1.0, values: {1: init, 2: configured, 3: inSyncEstablished, 4: outofSyncEstablished, 5: initEstablished, 6: failed, 7: stopped}, description: State of the VSX keepalive (arubaWiredVsxKeepAliveOperState).}
tables:
  chassis_temperatures:
    title: Temperatures
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.47196.4.1.1.3.11.3.1.1.5, as: text, description: Name (arubaWiredTempSensorName).}
      temperature: {oid: 1.3.6.1.4.1.47196.4.1.1.3.11.3.1.1.7, type: float64, unit: °C, scale: 0.001, description: Temperature (arubaWiredTempSensorTemperature).}
      state: {oid: 1.3.6.1.4.1.47196.4.1.1.3.11.3.1.1.6, as: text, description: State (arubaWiredTempSensorState).}
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.47196.4.1.1.3.11.5.1.1.4, as: text, description: Name (arubaWiredFanName).}
      state: {oid: 1.3.6.1.4.1.47196.4.1.1.3.11.5.1.1.5, as: text, description: State (arubaWiredFanState).}
  chassis_power:
    title: Power supplies
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.47196.4.1.1.3.11.2.1.1.3, as: text, description: Name (arubaWiredPSUName).}
      state: {oid: [1.3.6.1.4.1.47196.4.1.1.3.11.2.1.1.11, 1.3.6.1.4.1.47196.4.1.1.3.11.2.1.1.4], values: {1: ok, 2: fault_absent, 3: fault_input, 4: fault_output, 5: fault_poe, 6: fault_norecov, 7: alert, 8: unknown, 9: unsupported, 10: warning, 11: init, 12: empty, 13: fault_airflow, 14: fault_redundancy, 15: fault_mixed_input, 16: overvoltage, 17: undervoltage}, description: State (arubaWiredPSUStateEnum or arubaWiredPSUState).}
  cards:
    title: Modules
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.47196.4.1.1.3.11.6.1.1.4, static: true, as: text, description: Name (arubaWiredModuleName).}
      state: {oid: 1.3.6.1.4.1.47196.4.1.1.3.11.6.1.1.6, as: text, description: State (arubaWiredModuleState).}
  stack_members:
    title: Stack members
    index: [member]
    rows: state
    columns:
      role: {oid: [1.3.6.1.4.1.47196.4.1.1.3.15.1.2.1.2, 1.3.6.1.4.1.47196.4.1.1.3.10.0.3.1.2], as: text, informative: true, description: Role (arubaWiredVsfv2MemberRole).}
      state: {oid: [1.3.6.1.4.1.47196.4.1.1.3.15.1.2.1.3, 1.3.6.1.4.1.47196.4.1.1.3.10.0.3.1.3], as: text, description: State (arubaWiredVsfv2MemberStatus).}
  transceivers:
    title: Transceivers
    index: [port, lane]
    label: name
    unless: {rx_power: -99}
    columns:
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: port, static: true, as: text, description: Port (ifDescr).}
      link_up: {oid: 1.3.6.1.2.1.2.2.1.8, by: port, type: bool, description: Whether the port is up (ifOperStatus).}
      rx_power: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.2.1.12, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_power: -99}, description: Received light (arubaWiredPmXcvrLaneDomRxPower).}
      tx_power: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.2.1.7, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_power: -99}, description: Transmitted light (arubaWiredPmXcvrLaneDomTxPower).}
      rx_low_critical: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.1.1.29, by: port, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_low_critical: -99}, description: Lower critical limit of rx_power.}
      rx_low_warning: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.1.1.31, by: port, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_low_warning: -99}, description: Lower warning limit of rx_power.}
      rx_high_warning: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.1.1.30, by: port, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_high_warning: -99}, description: Upper warning limit of rx_power.}
      rx_high_critical: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.1.1.28, by: port, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {rx_high_critical: -99}, description: Upper critical limit of rx_power.}
      tx_low_critical: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.1.1.25, by: port, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_low_critical: -99}, description: Lower critical limit of tx_power.}
      tx_low_warning: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.1.1.27, by: port, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_low_warning: -99}, description: Lower warning limit of tx_power.}
      tx_high_warning: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.1.1.26, by: port, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_high_warning: -99}, description: Upper warning limit of tx_power.}
      tx_high_critical: {oid: 1.3.6.1.4.1.47196.4.1.1.3.27.1.2.1.1.24, by: port, static: true, type: float64, unit: dBm, preprocess: [{dbm: 1, otherwise: '-99'}], unless: {tx_high_critical: -99}, description: Upper critical limit of tx_power.}
health:
  temperature: {table: chassis_temperatures, value: temperature, check: {warning: 85, critical: 95, ok_when: 'vars.state == null || vars.state in ["normal", "uninitialized"]', critical_when: 'vars.state in ["critical", "emergency"]'}}
  fan_status: {table: chassis_fans, value: state, ignore: empty, ok: ok, failed: fault.*, check: {where: 'value != "unknown"'}}
  power_supply_status: {table: chassis_power, value: state, ignore: empty|fault_absent, ok: ok, warning: warning|alert, failed: fault.*|overvoltage|undervoltage, check: {where: 'value != "unknown"'}}
checks:
  hardware: {table: cards, value: state, learn: 'value.matches("(?i)^ready|fail|fault")', ok: ready, critical_when: 'value.matches("(?i)fail|fault|down|empty")'}
  # Only what has been redundant is expected to stay so.
  redundancy:
    - {value: stack_state, ok: no_split, critical_when: value.startsWith("fragment"), message: "{device}: the stack has split ({value})"}
    - {value: stack_topology, learn: value == "ring", unless: vars.stack_state != null && vars.stack_state != "no_split", ok: ring, message: "{device}: the stack's ring is open ({value})"}
    - {table: stack_members, value: state, learn: value != "not_present", ok: ready, critical_when: '!(value in ["ready", "booting"])', message: "{device}: stack member {label} is {value}"}
    - {value: vsx_link, learn: value != "init", ok: inSync}
    - {value: vsx_keepalive, learn: value.endsWith("Established"), unless: vars.vsx_link != "inSync", ok: inSyncEstablished}
  # A port without light has its own alert, or is unused.
  optical-level:
    - table: transceivers
      value: rx_power
      where: vars.rx_low_critical != null && vars.rx_high_critical != null && vars.rx_low_critical < vars.rx_high_critical
      unless: vars.link_up == false || value <= -40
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
      unless: vars.link_up == false || value <= -40
      transient: true
      below: true
      strict: true
      hysteresis: 0.5
      warning_limit: vars.tx_low_warning
      critical_limit: vars.tx_low_critical
      warning_when: vars.tx_high_warning != null && value > vars.tx_high_warning
      critical_when: value > vars.tx_high_critical
