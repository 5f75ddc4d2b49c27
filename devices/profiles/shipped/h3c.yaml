kind: snmp
title: H3C or HPE Comware switch or router
description: From the HH3C MIBs for entities, devices, stacks and transceivers.
match: {has: [1.3.6.1.4.1.25506.2.6.1.1], priority: 13}
options: {with: [generic-switch]}
points:
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '(?s)(?:Release|Feature|ESS) \w+\s+(?:HPE? |H3C )?(.+?)\s*Copyright', output: '\1'}], description: Model (from sysDescr).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'Software Version (\d[\d.]*,? (?:Release|Feature|ESS) \w+|\d[\d.]*)', output: '\1'}], description: Software version (from sysDescr).}
  stack_topology: {oid: 1.3.6.1.4.1.25506.2.91.1.7.0, values: {1: chain, 2: ring}, description: Cabling of the IRF stack (hh3cStackTopology).}
tables:
  boards:
    title: Boards
    label: name
    rows: cpu
    unless: {cpu: 0, memory: "0|", temperature: "0|65535|2147483647|"}
    columns:
      name: {oid: [1.3.6.1.2.1.47.1.1.1.1.7, 1.3.6.1.2.1.47.1.1.1.1.2], static: true, as: text, description: Name (entPhysicalName or entPhysicalDescr).}
      cpu: {oid: 1.3.6.1.4.1.25506.2.6.1.1.1.1.6, type: float64, unit: "%", min: 0, max: 100, unless: {cpu: 0, memory: "0|"}, description: CPU utilization (hh3cEntityExtCpuUsage).}
      memory: {oid: 1.3.6.1.4.1.25506.2.6.1.1.1.1.8, type: float64, unit: "%", min: 0, max: 100, unless: {memory: 0}, description: Memory in use (hh3cEntityExtMemUsage).}
      temperature: {oid: 1.3.6.1.4.1.25506.2.6.1.1.1.1.12, type: int64, unit: °C, unless: {temperature: 0|65535|2147483647}, description: Temperature (hh3cEntityExtTemperature).}
      threshold: {oid: 1.3.6.1.4.1.25506.2.6.1.1.1.1.13, static: true, type: int64, unit: °C, unless: {threshold: 0|65535|2147483647}, description: Temperature at which the device raises an alarm (hh3cEntityExtTemperatureThreshold).}
      state: {oid: 1.3.6.1.4.1.25506.2.6.1.1.1.1.19, values: &errors {1: notSupported, 2: normal, 3: postFailure, 4: entityAbsent, 11: poeError, 21: stackError, 22: stackPortBlocked, 23: stackPortFailed, 31: sfpRecvError, 32: sfpSendError, 33: sfpBothError, 41: fanError, 51: psuError, 61: rpsError, 71: moduleFaulty, 81: sensorError, 91: hardwareFaulty}, description: State (hh3cEntityExtErrorStatus).}
  chassis_parts:
    title: Fans and power supplies
    label: name
    rows: state
    where: {class: fan|powerSupply}
    columns:
      name: {oid: [1.3.6.1.2.1.47.1.1.1.1.7, 1.3.6.1.2.1.47.1.1.1.1.2], static: true, as: text, description: Name (entPhysicalName or entPhysicalDescr).}
      class: {oid: 1.3.6.1.2.1.47.1.1.1.1.5, static: true, values: {6: powerSupply, 7: fan}, description: Kind (entPhysicalClass).}
      state: {oid: 1.3.6.1.4.1.25506.2.6.1.1.1.1.19, values: *errors, description: State (hh3cEntityExtErrorStatus).}
  chassis_fans:
    title: Fans
    columns:
      state: {oid: 1.3.6.1.4.1.25506.8.35.9.1.1.1.2, values: &device {1: active, 2: inactive, 3: notPresent, 4: unsupported}, description: State (hh3cDevMFanStatus).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.25506.8.35.9.1.2.1.2, values: *device, description: State (hh3cDevMPowerStatus).}
  stack_members:
    title: Main boards of the stack
    index: [physical]
    columns:
      role: {oid: 1.3.6.1.4.1.25506.2.91.3.1.1, values: {1: slave, 2: master, 3: loading, 4: other}, description: Role (hh3cStackBoardRole).}
  transceivers:
    title: Transceivers
    index: [port]
    label: name
    rows: rx_power
    unless: {rx_power: '2\.?1474836.*'}
    columns:
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: port, static: true, as: text, description: Port (ifDescr).}
      link_up: {oid: 1.3.6.1.2.1.2.2.1.8, by: port, type: bool, description: Whether the port is up (ifOperStatus).}
      rx_power: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.12, type: float64, unit: dBm, scale: 0.01, description: Received light (hh3cTransceiverCurRXPower).}
      tx_power: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.9, type: float64, unit: dBm, scale: 0.01, description: Transmitted light (hh3cTransceiverCurTXPower).}
      rx_low_critical: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.35, static: true, type: float64, unit: dBm, preprocess: [{map: {'2147483647': '0'}}, {dbm: 0.0001}], unless: {rx_low_critical: -40}, description: Lower critical limit of rx_power.}
      rx_low_warning: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.37, static: true, type: float64, unit: dBm, preprocess: [{map: {'2147483647': '0'}}, {dbm: 0.0001}], unless: {rx_low_warning: -40}, description: Lower warning limit of rx_power.}
      rx_high_warning: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.36, static: true, type: float64, unit: dBm, preprocess: [{map: {'2147483647': '0'}}, {dbm: 0.0001}], unless: {rx_high_warning: -40}, description: Upper warning limit of rx_power.}
      rx_high_critical: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.34, static: true, type: float64, unit: dBm, preprocess: [{map: {'2147483647': '0'}}, {dbm: 0.0001}], unless: {rx_high_critical: -40}, description: Upper critical limit of rx_power.}
      tx_low_critical: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.31, static: true, type: float64, unit: dBm, preprocess: [{map: {'2147483647': '0'}}, {dbm: 0.0001}], unless: {tx_low_critical: -40}, description: Lower critical limit of tx_power.}
      tx_low_warning: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.33, static: true, type: float64, unit: dBm, preprocess: [{map: {'2147483647': '0'}}, {dbm: 0.0001}], unless: {tx_low_warning: -40}, description: Lower warning limit of tx_power.}
      tx_high_warning: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.32, static: true, type: float64, unit: dBm, preprocess: [{map: {'2147483647': '0'}}, {dbm: 0.0001}], unless: {tx_high_warning: -40}, description: Upper warning limit of tx_power.}
      tx_high_critical: {oid: 1.3.6.1.4.1.25506.2.70.1.1.1.30, static: true, type: float64, unit: dBm, preprocess: [{map: {'2147483647': '0'}}, {dbm: 0.0001}], unless: {tx_high_critical: -40}, description: Upper critical limit of tx_power.}
health:
  cpu_percent: {table: boards, value: cpu}
  memory_used_percent: {table: boards, value: memory}
  temperature: {table: boards, value: temperature, check: {warning_limit: vars.threshold, critical_limit: 'vars.threshold == null ? null : dyn(vars.threshold + 10)'}}
  fan_status:
    - {table: chassis_parts, value: state, where: {class: fan}, ignore: notSupported|entityAbsent, ok: normal, failed: .*}
    - {table: chassis_fans, value: state, ignore: notPresent|unsupported, ok: active, failed: inactive, fallback: true}
  power_supply_status:
    - {table: chassis_parts, value: state, where: {class: powerSupply}, ignore: notSupported|entityAbsent, ok: normal, failed: .*}
    - {table: chassis_power, value: state, ignore: notPresent|unsupported, ok: active, failed: inactive, fallback: true}
checks:
  hardware: {table: boards, value: state, where: '!(value in ["notSupported", "entityAbsent"])', unless: 'value in ["fanError", "psuError", "rpsError"]', ok: normal, critical_when: 'value in ["postFailure", "moduleFaulty", "hardwareFaulty"]'}
  redundancy:
    - {value: stack_topology, learn: value == "ring", ok: ring, message: "{device}: the stack's ring is open ({value})"}
    - {table: stack_members, value: role, learn: value != "other", ok: master|slave, message: "{device}: stack member {label} is {value}"}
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
