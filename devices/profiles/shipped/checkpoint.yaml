kind: snmp
title: Check Point firewall
description: From CHECKPOINT-MIB.
match: {has: [1.3.6.1.4.1.2620.1], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.2620.1.6.16.7.0, as: text, description: Model (svnApplianceProductName).}
  serial_number: {oid: 1.3.6.1.4.1.2620.1.6.16.3.0, as: text, description: Serial number (svnApplianceSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.2620.1.6.4.1.0, as: text, description: Version (svnVersion).}
  system_status: {oid: 1.3.6.1.4.1.2620.1.6.101.0, values: &codes {0: ok, 1: attention, 2: problem}, description: Overall state (svnStatCode).}
  management_status: {oid: 1.3.6.1.4.1.2620.1.7.101.0, values: *codes, description: State of the management server (mgStatCode).}
  log_server_status: {oid: 1.3.6.1.4.1.2620.1.11.101.0, values: *codes, description: State of the log server (lsStatCode).}
  policy_status: {oid: 1.3.6.1.4.1.2620.1.1.1.0, as: text, description: Whether a policy is installed (fwModuleState).}
  ha_started: {oid: 1.3.6.1.4.1.2620.1.5.5.0, as: text, description: Whether clustering runs (haStarted).}
  ha_state: {oid: 1.3.6.1.4.1.2620.1.5.6.0, as: text, description: State of this cluster member (haState).}
  ha_status: {oid: 1.3.6.1.4.1.2620.1.5.101.0, values: *codes, description: State of the cluster (haStatCode).}
  cpu_percent: {oid: 1.3.6.1.4.1.2620.1.6.7.2.4.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (procUsage).}
  ram_total: {oid: 1.3.6.1.4.1.2620.1.6.7.4.3.0, type: int64, unit: B, description: Installed memory (memTotalReal64).}
  ram_used: {oid: 1.3.6.1.4.1.2620.1.6.7.4.4.0, type: int64, unit: B, description: Memory in use (memActiveReal64).}
  sessions: {oid: 1.3.6.1.4.1.2620.1.1.25.3.0, type: int64, description: Active connections (fwNumConn).}
  log_connection: {oid: 1.3.6.1.4.1.2620.1.1.30.1.0, values: {0: ok, 1: warning, 2: error}, description: Connection to the log servers (fwLSConnOverall).}
  application_control_licence: {oid: 1.3.6.1.4.1.2620.1.39.1.1.0, as: text, description: Subscription to Application Control (applicationControlSubscriptionStatus).}
  url_filtering_licence: {oid: 1.3.6.1.4.1.2620.1.43.1.1.0, as: text, description: Subscription to URL Filtering (advancedUrlFilteringSubscriptionStatus).}
  anti_bot_licence: {oid: 1.3.6.1.4.1.2620.1.46.2.1.0, as: text, description: Subscription to Anti-Bot (antiBotSubscriptionStatus).}
  anti_virus_licence: {oid: 1.3.6.1.4.1.2620.1.46.3.1.0, as: text, description: Subscription to Anti-Virus (antiVirusSubscriptionStatus).}
tables:
  chassis_temperatures:
    title: Temperatures
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.2620.1.6.7.8.1.1.2, as: text, description: Name (tempertureSensorName).}
      temperature: {oid: 1.3.6.1.4.1.2620.1.6.7.8.1.1.3, type: float64, unit: °C, unless: {state: readError}, description: Temperature (tempertureSensorValue).}
      state: {oid: 1.3.6.1.4.1.2620.1.6.7.8.1.1.6, values: {0: ok, 1: outOfRange, 2: readError}, description: State (tempertureSensorStatus).}
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.2620.1.6.7.8.2.1.2, as: text, description: Name (fanSpeedSensorName).}
      speed: {oid: 1.3.6.1.4.1.2620.1.6.7.8.2.1.3, type: float64, unit: rpm, unless: {state: readError}, description: Speed (fanSpeedSensorValue).}
      state: {oid: 1.3.6.1.4.1.2620.1.6.7.8.2.1.6, values: {0: ok, 1: outOfRange, 2: readError}, description: State (fanSpeedSensorStatus).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.2620.1.6.7.9.1.1.2, as: text, description: State (powerSupplyStatus).}
  chassis_voltages:
    title: Voltages
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.2620.1.6.7.8.3.1.2, as: text, description: Name (voltageSensorName).}
      voltage: {oid: 1.3.6.1.4.1.2620.1.6.7.8.3.1.3, type: float64, unit: V, unless: {state: readError}, description: Voltage (voltageSensorValue).}
      state: {oid: 1.3.6.1.4.1.2620.1.6.7.8.3.1.6, values: {0: ok, 1: outOfRange, 2: readError}, description: State (voltageSensorStatus).}
  raid_volumes:
    title: Arrays
    columns:
      state: {oid: 1.3.6.1.4.1.2620.1.6.7.7.1.1.6, values: {0: optimal, 1: degraded, 2: failed}, description: State (raidVolumeState).}
  raid_disks:
    title: Disks
    columns:
      state: {oid: 1.3.6.1.4.1.2620.1.6.7.7.2.1.9, values: {0: online, 1: missing, 2: notCompatible, 3: diskFailed, 4: initializing, 5: offlineRequested, 6: failedRequested, 7: unconfiguredSpunUp, 8: unconfiguredSpunDown, 9: unconfiguredBad, 10: hotSpare, 11: offline, 12: rebuild, 13: failed, 15: copyback, 255: otherOffline}, description: State (raidDiskState).}
  processor_cores:
    title: Cores
    columns:
      load: {oid: 1.3.6.1.4.1.2620.1.6.7.5.1.5, type: float64, unit: "%", description: Utilization (multiProcUsage).}
  virtual_systems:
    title: Virtual systems
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.2620.1.16.22.1.1.3, static: true, as: text, description: Name (vsxStatusVsName).}
      state: {oid: 1.3.6.1.4.1.2620.1.16.22.1.1.9, as: text, description: Cluster state (vsxStatusHAState).}
      member_state: {oid: 1.3.6.1.4.1.2620.1.5.6, suffix: "0", as: text, description: That of the whole member (haState).}
  vpn_tunnels:
    title: VPN tunnels
    description: The tunnel to another gateway.
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.2620.500.9002.1.2, as: text, description: Peer (tunnelPeerObjName).}
      state: {oid: 1.3.6.1.4.1.2620.500.9002.1.3, values: &tunnel {3: active, 4: destroy, 129: idle, 130: phase1, 131: down, 132: init}, description: State (tunnelState).}
      kind: {oid: 1.3.6.1.4.1.2620.500.9002.1.11, values: {1: regular, 2: permanent}, informative: true, description: A regular tunnel is set up on demand (tunnelType).}
  permanent_tunnels:
    title: Permanent VPN tunnels
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.2620.500.9003.1.2, as: text, description: Peer (permanentTunnelPeerObjName).}
      state: {oid: 1.3.6.1.4.1.2620.500.9003.1.3, values: *tunnel, description: State (permanentTunnelState).}
      repeated: {listed_in: [vpn_tunnels], description: Whether the other table of tunnels has it too.}
health:
  cpu_percent: [{value: cpu_percent}, {table: processor_cores, value: load, average: true}]
  memory_used_percent: {used: ram_used, total: ram_total}
  temperature: {table: chassis_temperatures, value: temperature, check: {warning: 85, critical: 95, ok_when: 'vars.state == null || vars.state == "ok"'}}
  fan_status: {table: chassis_fans, value: state, ok: ok, failed: outOfRange}
  power_supply_status: {table: chassis_power, value: state, ignore: dummy, ok: up|ok, failed: down}
checks:
  overall-status:
    value: system_status
    ok: ok
    critical_when: value == "problem"
    depends_on: [fan, power-supply, temperature, sensor, raid, disk, redundancy]
  sensor: {table: chassis_voltages, value: state, learn: value != "readError", ok: ok}
  raid: {table: raid_volumes, value: state, ok: optimal, critical_when: 'value in ["degraded", "failed"]'}
  disk:
    table: raid_disks
    value: state
    ok: online|hotSpare|unconfiguredSpun.*
    critical_when: value in ["diskFailed", "failed", "failedRequested", "unconfiguredBad", "offline", "otherOffline"]
  # A gateway that is in no cluster calls that a problem.
  redundancy:
    - value: ha_state
      learn: vars.ha_started == "yes" || value.matches("(?i)^(active|standby|backup)")
      ok_when: value.matches("(?i)^(active|standby|backup)$") && vars.ha_started != "no" && (vars.ha_status == null || vars.ha_status == "ok")
      critical_when: value.matches("(?i)^down")
      message: "{device}: redundancy is lost: this member is {value}, with the cluster status {vars.ha_status}"
    - table: virtual_systems
      value: state
      learn: value.matches("(?i)^(active|standby|backup)")
      unless: vars.member_state != null && !vars.member_state.matches("(?i)^(active|standby|backup)$")
      ok: active|standby|backup
  licence:
    - {value: application_control_licence, learn: value == "valid", ok: valid, message: "{device}: the Application Control licence is {value}"}
    - {value: url_filtering_licence, learn: value == "valid", ok: valid, message: "{device}: the URL Filtering licence is {value}"}
    - {value: anti_bot_licence, learn: value == "valid", ok: valid, message: "{device}: the Anti-Bot licence is {value}"}
    - {value: anti_virus_licence, learn: value == "valid", ok: valid, message: "{device}: the Anti-Virus licence is {value}"}
  appliance-service:
    - {value: policy_status, learn: 'value.matches("(?i)^installed$")', ok: installed, message: "{device}: the policy is {value}"}
    - {value: management_status, learn: value == "ok", ok: ok, message: "{device}: the management server reports {value}"}
    - {value: log_server_status, learn: value == "ok", ok: ok, message: "{device}: the log server reports {value}"}
    - {value: log_connection, learn: value == "ok", ok: ok, message: "{device}: the connection to the log servers reports {value}"}
  vpn-tunnel:
    - table: vpn_tunnels
      value: state
      learn: value == "active"
      transient: vars.kind == "regular"
      ok_when: value in ["active", "idle"] || vars.kind == "regular" && value in ["destroy", "init"]
      critical_when: value == "down"
    - {table: permanent_tunnels, value: state, learn: value == "active", unless: vars.repeated, ok: active|idle, critical_when: value == "down"}
