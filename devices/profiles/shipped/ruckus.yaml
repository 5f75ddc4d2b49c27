kind: snmp
title: Ruckus wireless controller or access point
description: ZoneDirector, Unleashed, SmartZone and standalone access points, from their RUCKUS MIBs.
match: {has: [1.3.6.1.4.1.25053.1], priority: 13}
points:
  model: {oid: [1.3.6.1.4.1.25053.1.2.1.1.1.1.9.0, 1.3.6.1.4.1.25053.1.15.1.1.1.1.9.0, 1.3.6.1.4.1.25053.1.1.2.1.1.1.1.0], as: text, description: Model (ruckusZDSystemModel or its like).}
  serial_number: {oid: [1.3.6.1.4.1.25053.1.2.1.1.1.1.15.0, 1.3.6.1.4.1.25053.1.15.1.1.1.1.15.0, 1.3.6.1.4.1.25053.1.1.2.1.1.1.2.0], as: text, description: Serial number (ruckusZDSystemSerialNumber or its like).}
  software_version: {oid: [1.3.6.1.4.1.25053.1.2.1.1.1.1.18.0, 1.3.6.1.4.1.25053.1.15.1.1.1.1.18.0, 1.3.6.1.4.1.25053.1.1.3.1.1.1.1.1.3.1], as: text, description: Version (ruckusZDSystemVersion or its like).}
  cpu_percent: {oid: [1.3.6.1.4.1.25053.1.2.1.1.1.5.58.0, 1.3.6.1.4.1.25053.1.2.1.1.1.15.13.0, 1.3.6.1.4.1.25053.1.15.1.1.1.15.13.0, 1.3.6.1.4.1.25053.1.1.11.1.1.1.1.0], type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (ruckusZDSystemCPUUtil or its like).}
  memory_used_percent: {oid: [1.3.6.1.4.1.25053.1.2.1.1.1.5.59.0, 1.3.6.1.4.1.25053.1.2.1.1.1.15.14.0, 1.3.6.1.4.1.25053.1.15.1.1.1.15.14.0, 1.3.6.1.4.1.25053.1.1.11.1.1.1.2.0], type: float64, unit: "%", min: 0, max: 100, description: Memory in use (ruckusZDSystemMemoryUtil or its like).}
  access_points: {oid: [1.3.6.1.4.1.25053.1.2.1.1.1.15.1.0, 1.3.6.1.4.1.25053.1.15.1.1.1.15.1.0, 1.3.6.1.4.1.25053.1.4.1.1.1.15.1.0], type: int64, description: Access points (ruckusZDSystemStatsNumAP or its like).}
  clients: {oid: [1.3.6.1.4.1.25053.1.2.1.1.1.15.2.0, 1.3.6.1.4.1.25053.1.15.1.1.1.15.2.0, 1.3.6.1.4.1.25053.1.4.1.1.1.15.2.0], type: int64, description: Authorized clients (ruckusZDSystemStatsNumSta or its like).}
  ha_role: {oid: 1.3.6.1.4.1.25053.1.2.1.1.1.1.30.0, values: {1: master, 2: standby, 3: noredundancy}, informative: true, description: Role in a pair of ZoneDirectors (ruckusZDSystemStatus).}
  ha_peer_state: {oid: 1.3.6.1.4.1.25053.1.2.1.1.1.1.31.0, values: {1: connected, 2: disconnected}, description: Connection to the other one (ruckusZDSystemPeerConnectedStatus).}
tables:
  wireless_access_points:
    title: Access points
    description: An access point of a ZoneDirector.
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.25053.1.2.2.1.1.2.1.1.2, static: true, as: text, description: Description (ruckusZDWLANAPDescription).}
      address: {oid: 1.3.6.1.4.1.25053.1.2.2.1.1.2.1.1.1, static: true, as: mac, description: MAC address (ruckusZDWLANAPMacAddr).}
      state: {oid: 1.3.6.1.4.1.25053.1.2.2.1.1.2.1.1.3, values: {0: disconnected, 1: connected, 2: approvalPending, 3: upgradingFirmware, 4: provisioning}, description: State (ruckusZDWLANAPStatus).}
  smartzone_access_points:
    title: SmartZone access points
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.25053.1.4.2.1.1.2.2.1.5, static: true, as: text, description: Name (ruckusSZAPName).}
      state: {oid: 1.3.6.1.4.1.25053.1.4.2.1.1.2.2.1.16, as: text, description: State (ruckusSZAPConnStatus).}
  cluster_members:
    title: SmartZone nodes
    index: [serial:string]
    columns:
      model: {oid: 1.3.6.1.4.1.25053.1.8.1.1.1.1.1.1.3, static: true, as: text, description: Model (ruckusCtrlSystemNodeModel).}
      version: {oid: 1.3.6.1.4.1.25053.1.8.1.1.1.1.1.1.9, static: true, as: text, description: Version (ruckusCtrlSystemNodeVersion).}
      state: {oid: 1.3.6.1.4.1.25053.1.8.1.1.1.1.1.1.17, values: {0: out-of-service, 8: in-service}, description: State (ruckusCtrlSystemNodeStatus).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {value: memory_used_percent}
checks:
  redundancy:
    - {value: ha_peer_state, unless: vars.ha_role == "noredundancy", learn: 'value == "connected" || vars.ha_role in ["master", "standby"]', ok: connected, message: "{device}: redundancy is lost: the peer is {value}"}
    - {table: cluster_members, value: state, ok: in-service, message: "{device}: the node {label} is {value}"}
  access-point:
    - {table: wireless_access_points, value: state, learn: value == "connected", ok: connected|upgradingFirmware|provisioning}
    - {table: smartzone_access_points, value: state, learn: 'value.matches("(?i)^connect(ed)?$")', ok: connect(ed)?}
