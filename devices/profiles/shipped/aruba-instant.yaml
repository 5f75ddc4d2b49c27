kind: snmp
title: HPE Aruba Instant access points
description: From AI-AP-MIB. The device is the cluster; serial numbers are those of its access points.
match: {has: [1.3.6.1.4.1.14823.2.3.3.1], priority: 13}
tables:
  wireless_access_points:
    title: Access points
    description: A member of the cluster. One that has left it is shown as gone.
    index: [address:mac]
    label: name
    rows: state
    vanished: {state: gone}
    columns:
      name: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.1.1.2, static: true, as: text, description: Name (aiAPName).}
      model: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.1.1.6, static: true, as: text, description: Model (aiAPModelName).}
      serial_number: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.1.1.4, static: true, as: text, description: Serial number (aiAPSerialNum).}
      load: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.1.1.7, type: float64, unit: "%", description: CPU utilization (aiAPCPUUtilization).}
      ram_total: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.1.1.10, static: true, type: int64, unsigned: true, unit: B, description: Memory (aiAPTotalMemory).}
      ram_free: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.1.1.8, type: int64, unsigned: true, unit: B, description: Free memory (aiAPMemoryFree).}
      state: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.1.1.11, values: {0: gone, 1: up, 2: down}, description: State (aiAPStatus).}
  access_point_radios:
    title: Radios
    index: [address:mac, radio]
    columns:
      access_point: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.1.1.2, by: address, static: true, as: text, description: Its access point (aiAPName).}
      access_point_state: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.1.1.11, by: address, values: {1: up, 2: down}, description: State of that (aiAPStatus).}
      state: {oid: 1.3.6.1.4.1.14823.2.3.3.1.2.2.1.20, values: {1: up, 2: down}, description: State (aiRadioStatus).}
health:
  cpu_percent: {table: wireless_access_points, value: load}
  memory_used_percent: {table: wireless_access_points, total: ram_total, free: ram_free}
checks:
  access-point:
    - {table: wireless_access_points, value: state, learn: value == "up", ok: up}
    - table: access_point_radios
      value: state
      learn: value == "up"
      unless: vars.access_point_state != "up"
      transient: true
      ok: up
      message: "{device}: a radio of the access point {vars.access_point} is {value}"
