kind: snmp
title: Cisco ASA or Firepower firewall
description: Failover and connections, from CISCO-FIREWALL-MIB.
match: {has: [1.3.6.1.4.1.9.9.147.1.2], priority: 31}
points:
  sessions: {oid: 1.3.6.1.4.1.9.9.147.1.2.2.2.1.5.40.6, type: int64, description: Connections in use (cfwConnectionStatValue).}
  primary_unit: {oid: 1.3.6.1.4.1.9.9.147.1.2.1.1.1.3.6, values: &states {1: other, 2: up, 3: down, 4: error, 5: overTemp, 6: busy, 7: noMedia, 8: backup, 9: active, 10: standby}, description: Failover state of the primary unit (cfwHardwareStatusValue).}
  secondary_unit: {oid: 1.3.6.1.4.1.9.9.147.1.2.1.1.1.3.7, values: *states, description: Failover state of the secondary unit (cfwHardwareStatusValue).}
  failover_link: {oid: 1.3.6.1.4.1.9.9.147.1.2.1.1.1.3.4, values: *states, description: State of the failover link (cfwHardwareStatusValue).}
checks:
  # Without failover, both units and the link are "down".
  redundancy:
    - value: primary_unit
      learn: vars.secondary_unit != null && (value in ["active", "standby", "error"] || vars.secondary_unit in ["active", "standby", "error"])
      ok_when: value in ["active", "standby"] && vars.secondary_unit in ["active", "standby"]
      critical_when: value == "error" || vars.secondary_unit == "error" || value == "standby" && vars.secondary_unit == "standby"
      message: "{device}: redundancy is lost: the primary unit is {value}, and the secondary is {vars.secondary_unit}"
    - value: failover_link
      learn: value == "up"
      unless: '!(vars.primary_unit in ["active", "standby"] && vars.secondary_unit in ["active", "standby"])'
      ok: up
      message: "{device}: redundancy is lost: the failover link is {value}"
