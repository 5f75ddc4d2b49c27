kind: snmp
title: Fortinet FortiGate firewall
description: From FORTINET-FORTIGATE-MIB.
match: {has: [1.3.6.1.4.1.12356.101.4], priority: 13}
points:
  model: {oid: 1.3.6.1.2.1.47.1.1.1.1.13.1, as: text, description: Model (entPhysicalModelName of the chassis).}
  serial_number: {oid: [1.3.6.1.4.1.12356.100.1.1.1.0, 1.3.6.1.2.1.47.1.1.1.1.11.1], as: text, description: Serial number (fnSysSerial).}
  software_version: {oid: 1.3.6.1.4.1.12356.101.4.1.1.0, as: text, description: FortiOS version (fgSysVersion).}
  cpu_percent: {oid: 1.3.6.1.4.1.12356.101.4.1.3.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (fgSysCpuUsage).}
  memory_used_percent: {oid: 1.3.6.1.4.1.12356.101.4.1.4.0, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (fgSysMemUsage).}
  sessions: {oid: 1.3.6.1.4.1.12356.101.4.1.8.0, type: int64, description: Active sessions (fgSysSesCount).}
  ha_mode: {oid: 1.3.6.1.4.1.12356.101.13.1.1.0, values: &modes {1: standalone, 2: activeActive, 3: activePassive}, informative: true, description: High-availability mode (fgHaSystemMode).}
tables:
  hardware_sensors:
    title: Sensors
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.12356.101.4.3.2.1.2, as: text, description: "Name, the only indication of what it measures (fgHwSensorEntName)."}
      value: {oid: 1.3.6.1.4.1.12356.101.4.3.2.1.3, type: float64, description: "Reading in °C, V or rpm (fgHwSensorEntValue)."}
      temperature: {oid: 1.3.6.1.4.1.12356.101.4.3.2.1.3, type: float64, unit: °C, where: &temperatures {name: '.*temp.*|DTS .*|T[DS]\d+|CPU ?\d+ Core ?\d+'}, description: "The reading, if the name is that of a temperature."}
      speed: {oid: 1.3.6.1.4.1.12356.101.4.3.2.1.3, type: float64, unit: rpm, where: {name: .*fan.*}, unless: {name: .*(temp|status).*}, description: "The reading, if the name is that of a fan."}
      voltage: {oid: 1.3.6.1.4.1.12356.101.4.3.2.1.3, type: float64, unit: V, where: {name: '.*(\dV|V(CC|DD|TT|IN|OUT|BAT|CORE)|volt).*'}, unless: {name: .*(temp|fan|status).*}, description: "The reading, if the name is that of a voltage."}
      alarm: {oid: 1.3.6.1.4.1.12356.101.4.3.2.1.4, values: {0: "false", 1: "true"}, description: Whether it is beyond its threshold (fgHwSensorEntAlarmStatus).}
  cluster_members:
    title: Cluster members
    description: A unit of the cluster. One that has left it is shown as gone.
    label: name
    rows: state
    vanished: {state: gone}
    columns:
      name: {oid: [1.3.6.1.4.1.12356.101.13.2.1.1.2, 1.3.6.1.4.1.12356.101.13.2.1.1.11], as: text, description: Serial number (fgHaStatsSerial).}
      host_name: {oid: 1.3.6.1.4.1.12356.101.13.2.1.1.11, as: text, description: Host name (fgHaStatsHostname).}
      state: {oid: 1.3.6.1.4.1.12356.101.13.2.1.1.12, values: {-1: gone, 0: unsynchronized, 1: synchronized}, description: Whether it has the cluster's configuration (fgHaStatsSyncStatus).}
      mode: {oid: 1.3.6.1.4.1.12356.101.13.1.1, suffix: "0", values: *modes, informative: true, description: High-availability mode (fgHaSystemMode).}
  vpn_tunnels:
    title: VPN tunnels
    description: A phase 2 of an IPsec tunnel over IPv4.
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.12356.101.12.2.2.1.3, as: text, description: Name of phase 2 (fgVpnTunEntPhase2Name).}
      phase1: {oid: 1.3.6.1.4.1.12356.101.12.2.2.1.2, as: text, description: Name of phase 1 (fgVpnTunEntPhase1Name).}
      peer: {oid: 1.3.6.1.4.1.12356.101.12.2.2.1.4, type: string, description: Remote gateway (fgVpnTunEntRemGwyIp).}
      state: {oid: 1.3.6.1.4.1.12356.101.12.2.2.1.20, values: {1: down, 2: up}, description: State (fgVpnTunEntStatus).}
  vpn_tunnels_ipv6:
    title: VPN tunnels over IPv6
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.12356.101.12.4.2.1.3, as: text, description: Name of phase 2 (fgVpn2TunPhase2Name).}
      phase1: {oid: 1.3.6.1.4.1.12356.101.12.4.2.1.2, as: text, description: Name of phase 1 (fgVpn2TunPhase1Name).}
      state: {oid: 1.3.6.1.4.1.12356.101.12.4.2.1.26, values: {1: down, 2: up}, description: State (fgVpn2TunStatus).}
      repeated: {listed_in: [vpn_tunnels], description: Whether the other table of tunnels has it too.}
  link_monitors:
    title: Link monitors
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.12356.101.4.8.2.1.2, as: text, description: Name (fgLinkMonitorName).}
      state: {oid: 1.3.6.1.4.1.12356.101.4.8.2.1.3, values: {0: alive, 1: dead}, description: State (fgLinkMonitorState).}
  sdwan_links:
    title: SD-WAN links
    description: One health check on one member of the SD-WAN.
    label: interface
    rows: state
    columns:
      interface: {oid: [1.3.6.1.4.1.12356.101.4.9.2.1.14, 1.3.6.1.4.1.12356.101.4.9.2.1.2], as: text, description: Member (fgVWLHealthCheckLinkIfName).}
      health_check: {oid: 1.3.6.1.4.1.12356.101.4.9.2.1.2, as: text, description: Name of the health check (fgVWLHealthCheckLinkName).}
      state: {oid: 1.3.6.1.4.1.12356.101.4.9.2.1.4, values: {0: alive, 1: dead}, description: State (fgVWLHealthCheckLinkState).}
      repeated: {same_as: [interface, state], description: Whether an earlier health check says the same of this member.}
  wireless_access_points:
    title: Access points
    index: [domain, serial:string]
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.12356.101.14.4.3.1.3, static: true, as: text, description: Name (fgWcWtpConfigWtpName).}
      admin_status: {oid: 1.3.6.1.4.1.12356.101.14.4.3.1.2, values: {0: other, 1: discovered, 2: disable, 3: enable}, informative: true, description: Whether it is authorized (fgWcWtpConfigWtpAdmin).}
      state: {oid: 1.3.6.1.4.1.12356.101.14.4.4.1.7, values: {0: other, 1: offLine, 2: onLine, 3: downloadingImage, 4: connectedImage, 5: standby}, description: State (fgWcWtpSessionConnectionState).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {value: memory_used_percent}
  temperature: {table: hardware_sensors, value: value, where: *temperatures, check: {warning: 85, critical: 95, ok_when: 'vars.alarm == null || vars.alarm == "false"'}}
  fan_status: {table: hardware_sensors, value: alarm, where: {name: .*fan.*}, ok: "false", failed: "true", check: &alarm {message: "{device}: {label} is in alarm"}}
  # A supply has several sensors, of which one kind is enough.
  power_supply_status:
    - {table: hardware_sensors, value: alarm, where: {name: 'PSU? ?\d.*status.*|PSU *'}, ok: "false", failed: "true", check: *alarm}
    - {table: hardware_sensors, value: alarm, where: {name: 'PSU? ?\d.*vin.*'}, ok: "false", failed: "true", check: *alarm, fallback: true}
    - {table: hardware_sensors, value: alarm, where: {name: 'PSU? ?\d.*vout.*'}, ok: "false", failed: "true", check: *alarm, fallback: true}
checks:
  sensor:
    table: hardware_sensors
    value: alarm
    where: '!vars.name.matches(r"(?i)temp|fan|^DTS |^T[DS]\d+$|^CPU ?\d+ Core|^PSU? ?\d|^PSU *$")'
    ok: "false"
    message: "{device}: {label} is in alarm at {vars.value}"
  fan:
    table: hardware_sensors
    value: speed
    learn: value > 0
    unless: vars.alarm == "true"
    critical_when: value == 0
    message: "{device}: fan fault: {label} has stopped"
  redundancy:
    table: cluster_members
    value: state
    learn: value != "gone" && vars.mode != "standalone"
    unless: vars.mode == "standalone"
    ok: synchronized
    critical_when: value == "gone"
    message: "{device}: redundancy is lost: the cluster member {label} is {value}"
  # The tunnel of a dial-up user is named after its template, with a number, and is listed only while it is up.
  vpn-tunnel:
    - {table: vpn_tunnels, value: state, learn: value == "up", transient: &dialup 'vars.phase1 != null && vars.phase1.matches(r"_[0-9a-f]+$")', ok: up, critical_when: value == "down"}
    - {table: vpn_tunnels_ipv6, value: state, learn: value == "up", unless: vars.repeated, transient: *dialup, ok: up, critical_when: value == "down"}
  link-monitor:
    - {table: link_monitors, value: state, learn: value == "alive", ok: alive}
    - {table: sdwan_links, value: state, learn: value == "alive", unless: value != "alive" && vars.repeated, ok: alive}
  access-point: {table: wireless_access_points, value: state, learn: value == "onLine", unless: vars.admin_status == "disable", ok: onLine|standby|downloadingImage|connectedImage}
layout:
  tables:
    hardware_sensors: [temperature, voltage, speed, alarm]
    cluster_members: [host_name, state]
    vpn_tunnels: [phase1, peer, state]
    vpn_tunnels_ipv6: [phase1, state]
    link_monitors: [state]
    sdwan_links: [health_check, state]
    wireless_access_points: [state]
