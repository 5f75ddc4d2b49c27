kind: snmp
title: Palo Alto Networks firewall
description: From PAN-COMMON-MIB, HOST-RESOURCES-MIB and ENTITY-SENSOR-MIB.
match: {has: [1.3.6.1.4.1.25461.2.1.2], priority: 13}
options: {with: [host-resources, entity-sensors]}
points:
  model: {oid: 1.3.6.1.4.1.25461.2.1.2.2.1.0, as: text, description: Model (panChassisType).}
  serial_number: {oid: 1.3.6.1.4.1.25461.2.1.2.1.3.0, as: text, description: Serial number (panSysSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.25461.2.1.2.1.1.0, as: text, description: PAN-OS version (panSysSwVersion).}
  chassis_serial_number: {oid: 1.3.6.1.4.1.25461.2.1.2.1.3.0, as: text, description: Serial number (panSysSerialNumber).}
  ha_state: {oid: 1.3.6.1.4.1.25461.2.1.2.1.11.0, as: text, description: High-availability state (panSysHAState).}
  ha_peer_state: {oid: 1.3.6.1.4.1.25461.2.1.2.1.12.0, as: text, description: High-availability state of the peer (panSysHAPeerState).}
  ha_mode: {oid: 1.3.6.1.4.1.25461.2.1.2.1.13.0, as: text, description: High-availability mode (panSysHAMode).}
  panorama_status: {oid: 1.3.6.1.4.1.25461.2.1.2.4.1.0, as: text, description: Connection to Panorama (panMgmtPanoramaConnected).}
  second_panorama_status: {oid: 1.3.6.1.4.1.25461.2.1.2.4.2.0, as: text, description: Connection to the second Panorama (panMgmtPanorama2Connected).}
  sessions: {oid: 1.3.6.1.4.1.25461.2.1.2.3.3.0, type: int64, description: Active sessions (panSessionActive).}
  sessions_percent: {oid: 1.3.6.1.4.1.25461.2.1.2.3.1.0, type: float64, unit: "%", min: 0, max: 100, description: Session table in use (panSessionUtilization).}
checks:
  redundancy:
    - value: ha_state
      ok: disabled|(primary-|secondary-)?(active|passive)|active-(primary|secondary)
      critical_when: value == "non-functional" || value == "suspended" && vars.ha_peer_state in ["non-functional", "suspended"]
      message: "{device}: redundancy is lost: this unit is {value}"
    # Two units in the same state are both active, or neither is.
    - value: ha_peer_state
      unless: vars.ha_state != null && !vars.ha_state.matches("(?i)active|passive")
      ok: (primary-|secondary-)?(active|passive)|active-(primary|secondary)
      critical_when: value in ["non-functional", "unknown"] || value == vars.ha_state
      message: "{device}: redundancy is lost: the peer is {value}, and this unit is {vars.ha_state}"
  appliance-service:
    - {value: panorama_status, learn: value == "connected", ok: connected, message: "{device}: Panorama is {value}"}
    - {value: second_panorama_status, learn: value == "connected", ok: connected, message: "{device}: the second Panorama is {value}"}
