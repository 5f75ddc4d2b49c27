kind: snmp
title: SonicWall firewall
description: From SNWL-COMMON-MIB, SONICWALL-FIREWALL-IP-STATISTICS-MIB and SNWL-SSLVPN-MIB.
match: {has: [1.3.6.1.4.1.8741], priority: 13}
points:
  model: {oid: [1.3.6.1.4.1.8741.2.1.1.1.0, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '(?i)^(?:(?:Dell )?SonicWall )?([^(]*[^( ])', output: '\1'}], description: Model (snwlSysModel or sysDescr).}
  serial_number: {oid: 1.3.6.1.4.1.8741.2.1.1.2.0, as: text, description: Serial number (snwlSysSerialNumber).}
  software_version: {oid: [1.3.6.1.4.1.8741.2.1.1.3.0, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '\d+\.\d+\.[^\s)]+', output: '\0'}], description: Firmware version (snwlSysFirmwareVersion or sysDescr).}
  cpu_percent: {oid: [1.3.6.1.4.1.8741.1.3.1.3.0, 1.3.6.1.4.1.8741.6.2.1.3.0], type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (sonicCurrentCPUUtil).}
  memory_used_percent: {oid: [1.3.6.1.4.1.8741.1.3.1.4.0, 1.3.6.1.4.1.8741.6.2.1.5.0], type: float64, unit: "%", min: 0, max: 100, description: Memory in use (sonicCurrentRAMUtil).}
  sessions: {oid: 1.3.6.1.4.1.8741.1.3.1.2.0, type: int64, description: Active connections (sonicCurrentConnCacheEntries).}
tables:
  vpn_tunnels:
    title: VPN tunnels
    description: A VPN policy that has a security association. The device lists no others, so one that has lost its last is shown as down.
    label: name
    distinct: true
    vanished: {state: down}
    unless: {name: .*GroupVPN.*}
    columns:
      name: {oid: [1.3.6.1.4.1.8741.1.3.2.1.1.1.14, 1.3.6.1.4.1.8741.1.3.2.1.1.1.2], type: string, description: Policy (sonicSAStatUserName).}
      peer: {oid: 1.3.6.1.4.1.8741.1.3.2.1.1.1.2, type: string, description: Remote gateway (sonicSAStatPeerGateway).}
      state: {oid: [1.3.6.1.4.1.8741.1.3.2.1.1.1.7, 1.3.6.1.4.1.8741.1.3.2.1.1.1.14], preprocess: [{regex: '^', output: '1'}], values: {0: down, 1: up}, description: Whether it is listed.}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {value: memory_used_percent}
checks:
  vpn-tunnel: {table: vpn_tunnels, value: state, learn: value == "up", ok: up, critical_when: value == "down"}
