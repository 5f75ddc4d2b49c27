kind: snmp
title: Huawei switch, router or firewall
description: From HUAWEI-ENTITY-EXTENT-MIB and HUAWEI-STACK-MIB.
match: {has: [1.3.6.1.4.1.2011.5.25.31.1.1], priority: 13}
options: {with: [generic-switch]}
points:
  model: {oid: [1.3.6.1.4.1.2011.5.25.31.6.5.0, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '^(?:(.{1,60}?)\s*$|(?:Huawei )?([A-Z]+\d\S*)\s)', output: '\1\2'}], description: Model (hwEntitySystemModel or sysDescr).}
  serial_number: {oid: 1.3.6.1.4.1.2011.5.25.188.1.1.0, as: text, description: Serial number (hwDeviceEsn).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '\b(V\d{3}R\d\w*)', output: '\1'}], description: Software version (from sysDescr).}
  stack_topology: {oid: 1.3.6.1.4.1.2011.5.25.183.1.2.0, values: {1: ring, 2: chain}, description: Cabling of the stack (hwStackTopoType).}
tables:
  boards:
    title: Boards
    label: name
    rows: cpu
    unless: {cpu: 0, memory: "0|", temperature: "0|65535|2147483647|"}
    columns:
      name: {oid: [1.3.6.1.2.1.47.1.1.1.1.7, 1.3.6.1.2.1.47.1.1.1.1.2], static: true, as: text, description: Name (entPhysicalName or entPhysicalDescr).}
      cpu: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.1.1.5, type: float64, unit: "%", min: 0, max: 100, unless: {cpu: 0, memory: "0|"}, description: CPU utilization (hwEntityCpuUsage).}
      memory: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.1.1.7, type: float64, unit: "%", min: 0, max: 100, unless: {memory: 0}, description: Memory in use (hwEntityMemUsage).}
      temperature: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.1.1.11, type: int64, unit: °C, unless: {temperature: 0|65535|2147483647}, description: Temperature (hwEntityTemperature).}
      threshold: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.1.1.12, static: true, type: int64, unit: °C, unless: {threshold: 0|65535|2147483647}, description: Temperature at which the device raises an alarm (hwEntityTemperatureThreshold).}
      state: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.1.1.2, values: {1: notSupported, 2: disabled, 3: enabled, 4: offline, 11: up, 12: down, 13: connect, 15: protocolUp, 16: linkUp, 17: linkDown, 18: present, 19: absent}, description: State (hwEntityOperStatus).}
  chassis_fans:
    title: Fans
    index: [slot, fan]
    columns:
      present: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.10.1.6, values: {1: present, 2: absent}, description: Whether it is installed (hwEntityFanPresent).}
      state: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.10.1.7, values: {1: normal, 2: abnormal}, unless: {present: absent}, description: State (hwEntityFanState).}
  chassis_power:
    title: Power supplies
    index: [slot, supply]
    columns:
      present: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.18.1.5, values: {1: present, 2: absent}, description: Whether it is installed (hwEntityPwrPresent).}
      state: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.18.1.6, values: {1: supply, 2: notSupply, 3: sleep, 4: unknown}, unless: {present: absent}, description: State (hwEntityPwrState).}
  board_temperatures:
    title: Temperature sensors
    index: [slot, bus, address, channel]
    columns:
      state: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.8.1.5, values: {1: normal, 2: minor, 3: major, 4: fatal}, description: State (hwEntityTempStatus).}
  board_voltages:
    title: Voltage sensors
    index: [slot, bus, address, channel]
    columns:
      state: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.9.1.5, values: {0: abnormal, 1: normal, 2: major, 3: fatal}, description: State (hwEntityVolStatus).}
  stack_members:
    title: Stack members
    index: [member]
    columns:
      role: {oid: 1.3.6.1.4.1.2011.5.25.183.1.20.1.3, values: {1: master, 2: standby, 3: slave}, description: Role (hwMemberStackRole).}
  stack_ports:
    title: Stack ports
    index: [member, port]
    columns:
      state: {oid: 1.3.6.1.4.1.2011.5.25.183.1.21.1.5, values: {1: up, 2: down}, description: State (hwStackPortStatus).}
      topology: {oid: 1.3.6.1.4.1.2011.5.25.183.1.2, suffix: "0", static: true, values: {1: ring, 2: chain}, description: The same as stack_topology.}
  # The texts for lanes are in dBm on all models. hwEntityOpticalRxPower is in microwatts on some.
  transceivers:
    title: Transceivers
    description: A transceiver, or its first lane.
    label: name
    rows: rx_power
    unless: {rx_power: -99}
    columns:
      name: {oid: [1.3.6.1.2.1.47.1.1.1.1.7, 1.3.6.1.2.1.47.1.1.1.1.2], static: true, as: text, description: Name (entPhysicalName or entPhysicalDescr).}
      rx_power: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.32, type: float64, unit: dBm, scale: 0.01, preprocess: [{regex: '^-?[\d.]+', otherwise: '-9900'}], unless: {rx_power: -99}, description: Received light (hwEntityOpticalLaneRxPower).}
      tx_power: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.33, type: float64, unit: dBm, scale: 0.01, preprocess: [{regex: '^-?[\d.]+', otherwise: '-9900'}], unless: {tx_power: -99}, description: Transmitted light (hwEntityOpticalLaneTxPower).}
      rx_low_critical: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.13, static: true, type: float64, unit: dBm, scale: 0.01, unless: {rx_low_critical: '-0\.01'}, description: Lower critical limit of rx_power.}
      rx_low_warning: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.20, static: true, type: float64, unit: dBm, scale: 0.01, unless: {rx_low_warning: '-0\.01'}, description: Lower warning limit of rx_power.}
      rx_high_warning: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.21, static: true, type: float64, unit: dBm, scale: 0.01, unless: {rx_high_warning: '-0\.01'}, description: Upper warning limit of rx_power.}
      rx_high_critical: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.14, static: true, type: float64, unit: dBm, scale: 0.01, unless: {rx_high_critical: '-0\.01'}, description: Upper critical limit of rx_power.}
      tx_low_critical: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.15, static: true, type: float64, unit: dBm, scale: 0.01, unless: {tx_low_critical: '-0\.01'}, description: Lower critical limit of tx_power.}
      tx_low_warning: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.22, static: true, type: float64, unit: dBm, scale: 0.01, unless: {tx_low_warning: '-0\.01'}, description: Lower warning limit of tx_power.}
      tx_high_warning: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.23, static: true, type: float64, unit: dBm, scale: 0.01, unless: {tx_high_warning: '-0\.01'}, description: Upper warning limit of tx_power.}
      tx_high_critical: {oid: 1.3.6.1.4.1.2011.5.25.31.1.1.3.1.16, static: true, type: float64, unit: dBm, scale: 0.01, unless: {tx_high_critical: '-0\.01'}, description: Upper critical limit of tx_power.}
health:
  cpu_percent: {table: boards, value: cpu}
  memory_used_percent: {table: boards, value: memory}
  temperature: {table: boards, value: temperature, check: {warning_limit: vars.threshold, critical_limit: 'vars.threshold == null ? null : dyn(vars.threshold + 10)'}}
  fan_status: {table: chassis_fans, value: state, ok: normal, failed: abnormal}
  power_supply_status: {table: chassis_power, value: state, ok: supply|sleep, failed: notSupply, check: {where: 'value != "unknown"'}}
checks:
  # A part that is pulled has no state. One that is no longer listed is critical by its state.
  fan: {table: chassis_fans, value: present, unless: value == "missing", ok: present}
  power-supply: {table: chassis_power, value: present, unless: value == "missing", ok: present}
  hardware: {table: boards, value: state, where: value != "notSupported", ok: enabled|up|present, critical_when: 'value in ["disabled", "offline", "down", "absent"]'}
  temperature: {table: board_temperatures, value: state, ok: normal, critical_when: 'value in ["major", "fatal"]', message: "{device}: temperature sensor {label} reports {value}"}
  sensor: {table: board_voltages, value: state, ok: normal, critical_when: value == "fatal"}
  # A stack port that fails opens the ring or cuts off a member, so ports count only without a topology.
  redundancy:
    - {value: stack_topology, learn: value == "ring", ok: ring, message: "{device}: the stack's ring is open ({value})"}
    - {table: stack_members, value: role, ok: master|standby|slave, message: "{device}: stack member {label} is {value}"}
    - {table: stack_ports, value: state, where: vars.topology == null, learn: value == "up", ok: up, message: "{device}: stack port {label} is {value}"}
  # A port without light has its own alert, or is unused.
  optical-level:
    - table: transceivers
      value: rx_power
      where: vars.rx_low_critical != null && vars.rx_high_critical != null && vars.rx_low_critical < vars.rx_high_critical
      unless: value <= -30 || value < vars.rx_low_critical - 6.0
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
      unless: value <= -30 || value < vars.tx_low_critical - 6.0
      transient: true
      below: true
      strict: true
      hysteresis: 0.5
      warning_limit: vars.tx_low_warning
      critical_limit: vars.tx_low_critical
      warning_when: vars.tx_high_warning != null && value > vars.tx_high_warning
      critical_when: value > vars.tx_high_critical
