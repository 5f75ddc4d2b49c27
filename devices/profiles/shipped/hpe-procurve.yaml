kind: snmp
title: ProCurve or Aruba switch by HPE
match: {sys_object_id: [1.3.6.1.4.1.11.2.3.7.11, 1.3.6.1.4.1.11.2.3.7.8.5], priority: 30}
options: {with: [generic-switch]}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.9.6.1.0, type: float64, unit: "%", description: CPU utilization (hpSwitchCpuStat).}
  software_version: {oid: [1.3.6.1.4.1.11.2.14.11.5.1.1.3.0, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '(?:^|revision )([A-Z]+\.\d[\w.]*)', output: '\1'}], description: Software version (from hpSwitchOsVersion or sysDescr).}
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '^(?:HPE?|Aruba|ProCurve) (.*\d.*?)(?: Switch)?, revision', output: '\1'}], description: Model (from sysDescr).}
  serial_number: {oid: 1.3.6.1.4.1.11.2.36.1.1.2.9.0, as: text, description: Serial number (hpHttpMgSerialNumber).}
  stack_state: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.69.1.1.2.0, values: {0: unAvailable, 1: disabled, 2: active, 3: fragmentInactive, 4: fragmentActive}, description: State of the stack (hpStackOperStatus).}
  stack_topology: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.69.1.1.4.0, values: {0: unknown, 1: chain, 2: ring, 3: mesh, 4: partialMesh}, description: Cabling of the stack (hpStackTopology).}
tables:
  memory:
    title: Memory
    description: The memory of a slot (hpGlobalMemTable).
    index: [slot]
    columns:
      total: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.1.2.2.1.1.5, type: int64, unit: B, description: Total memory (hpGlobalMemTotalBytes).}
      free: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.1.2.2.1.1.6, type: int64, unit: B, description: Free (hpGlobalMemFreeBytes).}
      used: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.1.2.2.1.1.7, type: int64, unit: B, description: In use (hpGlobalMemAllocBytes).}
  chassis:
    title: Fans, power supplies, temperature
    description: A sensor of the chassis (hpicfSensorTable).
    index: [sensor]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.11.2.14.11.1.2.6.1.7, as: text, description: Sensor description (hpicfSensorDescr).}
      status: {oid: 1.3.6.1.4.1.11.2.14.11.1.2.6.1.4, values: {1: unknown, 2: bad, 3: warning, 4: good, 5: notPresent}, description: Sensor status (hpicfSensorStatus).}
      warnings: {oid: 1.3.6.1.4.1.11.2.14.11.1.2.6.1.5, type: int64, description: Number of times it entered the warning state (hpicfSensorWarnings).}
      failures: {oid: 1.3.6.1.4.1.11.2.14.11.1.2.6.1.6, type: int64, description: Number of times it entered the failed state (hpicfSensorFailures).}
      kind: {oid: 1.3.6.1.4.1.11.2.14.11.1.2.6.1.2, type: string, description: "Kind: 1.3.6.1.4.1.11.2.3.7.8.3.N, where N is 1 for a power supply, 2 for a fan, 3 for temperature (hpicfSensorObjectId)."}
      air_too_hot: {oid: 1.3.6.1.4.1.11.2.14.11.1.2.8.1.1.6, suffix: "0", type: bool, description: The same as too_hot of the first air sensor.}
  air:
    title: Air temperature
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.11.2.14.11.1.2.8.1.1.2, as: text, description: Name (hpSystemAirName).}
      temperature: {oid: 1.3.6.1.4.1.11.2.14.11.1.2.8.1.1.3, type: float64, unit: °C, description: Temperature (hpSystemAirCurrentTemp).}
      too_hot: {oid: 1.3.6.1.4.1.11.2.14.11.1.2.8.1.1.6, values: {1: "yes", 2: "no"}, description: Whether it is above the device's limit (hpSystemAirOverTemp).}
  chassis_fans:
    title: Fans
    columns:
      state: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.54.2.1.1.4, values: {0: failed, 1: notPresent, 2: "off", 3: underspeed, 4: overspeed, 5: ok, 6: maxstate}, description: State (hpicfFanState).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.55.1.1.1.2, values: {1: notPresent, 2: notPlugged, 3: powered, 4: failed, 5: permanentFailure, 6: max}, description: State (hpicfPsState).}
  stack_members:
    title: Stack members
    index: [member]
    columns:
      state: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.69.1.3.1.9, values: {0: unusedId, 1: missing, 2: provision, 3: commander, 4: standby, 5: member, 6: shutdown, 7: booting, 8: communicationFailure, 9: incompatibleOs, 10: unknownState, 11: standbyBooting}, description: State (hpStackMemberState).}
  transceivers:
    title: Transceivers
    index: [port]
    label: name
    rows: diagnostics
    where: {diagnostics: dom}
    columns:
      diagnostics: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.9, values: {0: none, 1: dom, 2: vct, 3: other}, informative: true, description: What it can measure (hpicfXcvrDiagnostics).}
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: port, static: true, as: text, description: Port (ifDescr).}
      link_up: {oid: 1.3.6.1.2.1.2.2.1.8, by: port, type: bool, description: Whether the port is up (ifOperStatus).}
      rx_power: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.15, type: float64, unit: dBm, scale: 0.001, preprocess: [{map: {'-99999999': '-40000'}}], description: Received light (hpicfXcvrRxPower).}
      tx_power: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.14, type: float64, unit: dBm, scale: 0.001, preprocess: [{map: {'-99999999': '-40000'}}], description: Transmitted light (hpicfXcvrTxPower).}
      rx_low_critical: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.35, static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Lower critical limit of rx_power.}
      rx_low_warning: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.37, static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Lower warning limit of rx_power.}
      rx_high_warning: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.36, static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Upper warning limit of rx_power.}
      rx_high_critical: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.34, static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Upper critical limit of rx_power.}
      tx_low_critical: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.31, static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Lower critical limit of tx_power.}
      tx_low_warning: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.33, static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Lower warning limit of tx_power.}
      tx_high_warning: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.32, static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Upper warning limit of tx_power.}
      tx_high_critical: {oid: 1.3.6.1.4.1.11.2.14.11.5.1.82.1.1.1.1.30, static: true, type: float64, unit: dBm, preprocess: [{dbm: 0.0001}], description: Upper critical limit of tx_power.}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {table: memory, used: used, total: total}
  temperature: {table: air, value: temperature, check: {critical_when: 'vars.too_hot == "yes"'}}
  fan_status:
    - {table: chassis, value: status, where: {kind: 1.3.6.1.4.1.11.2.3.7.8.3.2}, ignore: notPresent, ok: good, warning: warning, failed: bad, check: {where: 'value != "unknown"'}}
    - {table: chassis_fans, value: state, ignore: notPresent, ok: ok, warning: off|underspeed|overspeed, failed: failed, fallback: true}
  power_supply_status:
    - {table: chassis, value: status, where: {kind: 1.3.6.1.4.1.11.2.3.7.8.3.1}, ignore: notPresent, ok: good, warning: warning, failed: bad, check: {where: 'value != "unknown"'}}
    - {table: chassis_power, value: state, ignore: notPresent, ok: powered, failed: notPlugged|failed|permanentFailure, fallback: true}
checks:
  temperature:
    table: chassis
    value: status
    unless: vars.air_too_hot == true
    where: vars.kind == "1.3.6.1.4.1.11.2.3.7.8.3.3" && !(value in ["unknown", "notPresent"])
    ok: good
    critical_when: value == "bad"
    message: "{device}: {label} reports {value}"
  # Only what has been redundant is expected to stay so.
  redundancy:
    - {value: stack_state, learn: '!(value in ["unAvailable", "disabled"])', ok: active, critical_when: value.startsWith("fragment"), message: "{device}: the stack is {value}"}
    - {value: stack_topology, learn: 'value in ["ring", "mesh"]', unless: vars.stack_state != null && vars.stack_state != "active", ok: ring|mesh, message: "{device}: the stack has lost a link ({value})"}
    - table: stack_members
      value: state
      learn: '!(value in ["unusedId", "provision"])'
      ok: commander|standby|member
      critical_when: value in ["missing", "communicationFailure", "incompatibleOs"]
      message: "{device}: stack member {label} is {value}"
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
