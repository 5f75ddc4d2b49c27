kind: snmp
title: Juniper router, switch or firewall
description: From JUNIPER-MIB and its alarm, virtual chassis and DOM MIBs.
match: {has: [1.3.6.1.4.1.2636.3.1], priority: 13}
options: {with: [generic-switch]}
points:
  model: {oid: [1.3.6.1.4.1.2636.3.1.2.0, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '^(?:Juniper Networks, Inc\. (\S+)[\s\S]*|(.*))', output: '\1\2'}], description: Model (jnxBoxDescr or sysDescr).}
  chassis: {oid: 1.3.6.1.4.1.2636.3.1.2.0, as: text, description: The same as model.}
  chassis_serial_number: {oid: 1.3.6.1.4.1.2636.3.1.3.0, as: text, description: Serial number (jnxBoxSerialNo).}
  red_alarms: {oid: 1.3.6.1.4.1.2636.3.4.2.3.2.0, type: int64, description: Active major alarms (jnxRedAlarmCount).}
  yellow_alarms: {oid: 1.3.6.1.4.1.2636.3.4.2.2.2.0, type: int64, description: Active minor alarms (jnxYellowAlarmCount).}
  serial_number: {oid: [1.3.6.1.4.1.2636.3.1.3.0, 1.3.6.1.4.1.2636.3.40.1.4.1.1.1.2.0], as: text, description: Serial number (jnxBoxSerialNo or jnxVirtualChassisMemberSerialnumber).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'JUNOS (\d[^\s,]*)', output: '\1'}], description: Software version (from sysDescr).}
  red_alarm: {oid: 1.3.6.1.4.1.2636.3.4.2.3.1.0, values: &lamp {1: other, 2: "off", 3: "on"}, description: Lamp for major alarms (jnxRedAlarmState).}
  yellow_alarm: {oid: 1.3.6.1.4.1.2636.3.4.2.2.1.0, values: *lamp, description: Lamp for minor alarms (jnxYellowAlarmState).}
tables:
  components:
    title: Components
    index: [container, level1, level2, level3]
    label: name
    columns:
      container: {index: container, type: int64, description: "Kind of component: 2 and 22 power supply, 4 fan, 7 line card, 9 routing engine."}
      name: {oid: 1.3.6.1.4.1.2636.3.1.13.1.5, static: true, as: text, description: Name (jnxOperatingDescr).}
      state: {oid: 1.3.6.1.4.1.2636.3.1.13.1.6, values: &operating {1: unknown, 2: running, 3: ready, 4: reset, 5: runningAtFullSpeed, 6: down, 7: standby}, description: Operating state (jnxOperatingState).}
      temperature: {oid: 1.3.6.1.4.1.2636.3.1.13.1.7, type: float64, unit: °C, unless: {temperature: 0}, description: Temperature (jnxOperatingTemp).}
      cpu: {oid: 1.3.6.1.4.1.2636.3.1.13.1.8, type: float64, unit: "%", min: 0, max: 100, unless: {cpu: 0, memory: "0|"}, description: CPU utilization (jnxOperatingCPU).}
      memory: {oid: 1.3.6.1.4.1.2636.3.1.13.1.11, type: float64, unit: "%", min: 0, max: 100, unless: {memory: 0}, description: Memory in use (jnxOperatingBuffer).}
  slots:
    title: Slots
    description: A slot for a field-replaceable unit.
    index: [container, level1, level2, level3]
    label: name
    rows: state
    columns:
      container: {index: container, type: int64, description: "Kind of slot, as in components."}
      name: {oid: 1.3.6.1.4.1.2636.3.1.15.1.5, static: true, as: text, description: Name (jnxFruName).}
      state: {oid: 1.3.6.1.4.1.2636.3.1.15.1.8, values: {1: unknown, 2: empty, 3: present, 4: ready, 5: announceOnline, 6: online, 7: announceOffline, 8: offline, 9: diagnostic, 10: standby}, description: State (jnxFruState).}
      operating: {oid: 1.3.6.1.4.1.2636.3.1.13.1.6, values: *operating, description: Operating state (jnxOperatingState).}
      offline_reason: {oid: 1.3.6.1.4.1.2636.3.1.15.1.10, type: int64, description: "Why it is offline. An operator is the cause of 5 to 8 and 34 (jnxFruOfflineReason)."}
  stack_members:
    title: Virtual Chassis members
    index: [member]
    rows: role
    columns:
      role: {oid: 1.3.6.1.4.1.2636.3.40.1.4.1.1.1.3, values: {1: master, 2: backup, 3: linecard}, description: Role (jnxVirtualChassisMemberRole).}
      model: {oid: 1.3.6.1.4.1.2636.3.40.1.4.1.1.1.8, static: true, as: text, description: Model (jnxVirtualChassisMemberModel).}
      serial_number: {oid: 1.3.6.1.4.1.2636.3.40.1.4.1.1.1.2, static: true, as: text, description: Serial number (jnxVirtualChassisMemberSerialnumber).}
  stack_ports:
    title: Virtual Chassis ports
    index: [member, port:string]
    rows: state
    columns:
      admin: {oid: 1.3.6.1.4.1.2636.3.40.1.4.1.2.1.3, values: &link {1: up, 2: down, 3: unknown}, description: Whether it is enabled (jnxVirtualChassisPortAdminStatus).}
      state: {oid: 1.3.6.1.4.1.2636.3.40.1.4.1.2.1.4, values: *link, description: State (jnxVirtualChassisPortOperStatus).}
  routing_engines:
    title: Routing engines
    index: [container, level1, level2, level3]
    label: name
    rows: role
    where: {container: 9}
    columns:
      container: {index: container, type: int64}
      name: {oid: 1.3.6.1.4.1.2636.3.1.14.1.5, static: true, as: text, description: Name (jnxRedundancyDescr).}
      role: {oid: 1.3.6.1.4.1.2636.3.1.14.1.7, values: {1: unknown, 2: master, 3: backup, 4: disabled}, description: Role (jnxRedundancyState).}
      slot: {oid: 1.3.6.1.4.1.2636.3.1.15.1.8, type: int64, description: State of its slot; 6 is online and 10 standby (jnxFruState).}
  transceivers:
    title: Transceivers
    index: [port]
    label: name
    rows: rx_power
    unless: {rx_power: 0, tx_power: 0}
    columns:
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: port, static: true, as: text, description: Port (ifDescr).}
      link_up: {oid: 1.3.6.1.2.1.2.2.1.8, by: port, type: bool, description: Whether the port is up (ifOperStatus).}
      rx_power: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.5, type: float64, unit: dBm, scale: 0.01, description: Received light (jnxDomCurrentRxLaserPower).}
      tx_power: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.7, type: float64, unit: dBm, scale: 0.01, description: Transmitted light (jnxDomCurrentTxLaserOutputPower).}
      rx_low_critical: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.10, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower critical limit of rx_power.}
      rx_low_warning: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.12, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower warning limit of rx_power.}
      rx_high_warning: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.11, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper warning limit of rx_power.}
      rx_high_critical: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.9, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper critical limit of rx_power.}
      tx_low_critical: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.18, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower critical limit of tx_power.}
      tx_low_warning: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.20, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower warning limit of tx_power.}
      tx_high_warning: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.19, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper warning limit of tx_power.}
      tx_high_critical: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.17, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper critical limit of tx_power.}
  transceiver_lanes:
    title: Further lanes of transceivers
    index: [port, lane]
    label: name
    where: {lane: '[1-9]\d*'}
    unless: {rx_power: 0, tx_power: 0}
    columns:
      lane: {index: lane, type: int64, description: Lane; lane 0 is in transceivers.}
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: port, static: true, as: text, description: Port (ifDescr).}
      link_up: {oid: 1.3.6.1.2.1.2.2.1.8, by: port, type: bool, description: Whether the port is up (ifOperStatus).}
      rx_power: {oid: 1.3.6.1.4.1.2636.3.60.1.2.1.1.6, type: float64, unit: dBm, scale: 0.01, description: Received light (jnxDomCurrentLaneRxLaserPower).}
      tx_power: {oid: 1.3.6.1.4.1.2636.3.60.1.2.1.1.8, type: float64, unit: dBm, scale: 0.01, description: Transmitted light (jnxDomCurrentLaneTxLaserOutputPower).}
      rx_low_critical: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.10, by: port, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower critical limit of rx_power.}
      rx_low_warning: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.12, by: port, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower warning limit of rx_power.}
      rx_high_warning: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.11, by: port, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper warning limit of rx_power.}
      rx_high_critical: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.9, by: port, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper critical limit of rx_power.}
      tx_low_critical: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.18, by: port, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower critical limit of tx_power.}
      tx_low_warning: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.20, by: port, static: true, type: float64, unit: dBm, scale: 0.01, description: Lower warning limit of tx_power.}
      tx_high_warning: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.19, by: port, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper warning limit of tx_power.}
      tx_high_critical: {oid: 1.3.6.1.4.1.2636.3.60.1.1.1.1.17, by: port, static: true, type: float64, unit: dBm, scale: 0.01, description: Upper critical limit of tx_power.}
health:
  cpu_percent: {table: components, value: cpu, where: {container: 9}}
  memory_used_percent: {table: components, value: memory, where: {container: 9}}
  temperature: {table: components, value: temperature, check: {warning: 85, critical: 95}}
  fan_status: {table: components, value: state, where: {container: 4}, ok: running|ready|standby|runningAtFullSpeed, warning: reset, failed: down, check: {where: 'value != "unknown"'}}
  power_supply_status: {table: components, value: state, where: {container: 2|22}, ok: running|ready|standby|runningAtFullSpeed, warning: reset, failed: down, check: {where: 'value != "unknown"'}}
checks:
  hardware:
    # A fan or a supply that fails raises a chassis alarm too.
    - value: red_alarms
      unless: >-
        has(vars.fan_status) && vars.fan_status in ["warning", "failed"] ||
        has(vars.power_supply_status) && vars.power_supply_status in ["warning", "failed"]
      warning_when: vars.yellow_alarms != null && vars.yellow_alarms > 0
      critical_when: value > 0
      message: "{device} has {value} major and {vars.yellow_alarms} minor chassis alarms"
    # Fans and supplies are checked here only for what their operating state does not show.
    - table: slots
      value: state
      learn: '!(value in ["unknown", "empty", "present"])'
      unless: >-
        value == "offline" && vars.offline_reason in [5, 6, 7, 8, 34] ||
        vars.container in [2, 4, 22] && (value == "empty" || vars.operating in ["reset", "down"])
      ok_when: >-
        value in ["online", "standby", "ready"] &&
        (vars.operating == null || vars.operating in ["unknown", "running", "ready", "runningAtFullSpeed", "standby"])
      critical_when: value in ["offline", "empty"] || vars.operating == "down"
      message: "{device}: {label} is {value} (operating state {vars.operating})"
  redundancy:
    - {table: stack_members, value: role, ok: master|backup|linecard, message: "{device}: stack member {label} is {value}"}
    - {table: stack_ports, value: state, learn: value == "up", unless: vars.admin == "down", ok: up, message: "{device}: stack port {label} is {value}"}
    - {table: routing_engines, value: role, learn: 'value in ["master", "backup"]', unless: '!(vars.slot in [6, 10])', ok: master|backup}
  overall-status:
    value: red_alarm
    where: value != "other"
    ok_when: value == "off" && (vars.yellow_alarm == null || vars.yellow_alarm in ["off", "other"])
    critical_when: value == "on"
    depends_on: [fan, power-supply, temperature, sensor, hardware, redundancy]
    message: "{device} has a chassis alarm: major {value}, minor {vars.yellow_alarm}"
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
    - table: transceiver_lanes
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
    - table: transceiver_lanes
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
