kind: snmp
title: Ubiquiti UniFi or airMAX access point
description: From UBNT-UniFi-MIB, UBNT-AirMAX-MIB and FROGFOOT-RESOURCES-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.41112.1], priority: 13}
options: {with: [host-resources]}
points:
  software_version: {oid: 1.3.6.1.4.1.41112.1.6.3.6.0, as: text, description: UniFi firmware version (unifiApSystemVersion).}
  ram_total: {oid: 1.3.6.1.4.1.10002.1.1.1.1.1.0, type: int64, scale: 1024, unit: B, description: Usable memory (memTotal).}
  ram_free: {oid: 1.3.6.1.4.1.10002.1.1.1.1.2.0, type: int64, scale: 1024, unit: B, description: Free memory (memFree).}
  ram_buffers: {oid: 1.3.6.1.4.1.10002.1.1.1.1.3.0, type: int64, scale: 1024, unit: B, description: Memory used for buffers (memBuffer).}
  ram_cached: {oid: 1.3.6.1.4.1.10002.1.1.1.1.4.0, type: int64, scale: 1024, unit: B, description: Memory used as cache (memCache).}
tables:
  wireless_networks:
    title: UniFi wireless networks
    label: ssid
    columns:
      ssid: {oid: 1.3.6.1.4.1.41112.1.6.1.2.1.6, as: text, description: Network name (unifiVapEssId).}
      clients: {oid: 1.3.6.1.4.1.41112.1.6.1.2.1.8, type: int64, description: Associated clients (unifiVapNumStations).}
  radios:
    title: airMAX radios
    label: ssid
    columns:
      ssid: {oid: 1.3.6.1.4.1.41112.1.4.5.1.2, as: text, description: Network name (ubntWlStatSsid).}
      signal: {oid: 1.3.6.1.4.1.41112.1.4.5.1.5, type: int64, unit: dBm, description: Signal strength (ubntWlStatSignal).}
      clients: {oid: 1.3.6.1.4.1.41112.1.4.5.1.15, type: int64, description: Associated stations (ubntWlStatStaCount).}
health:
  memory_used_percent: {total: ram_total, free: [ram_free, ram_buffers, ram_cached]}
