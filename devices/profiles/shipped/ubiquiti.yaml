kind: snmp
title: Ubiquiti UniFi or airMAX access point
description: From UBNT-UniFi-MIB, the MIBs of airMAX and airFiber, and FROGFOOT-RESOURCES-MIB.
match: {has: [1.3.6.1.4.1.41112.1], priority: 13}
options: {with: [host-resources]}
points:
  # airMAX has its model and version in IEEE802dot11-MIB, under the number of its radio's interface.
  model: {oid: [1.3.6.1.4.1.41112.1.6.3.3.0, 1.3.6.1.4.1.41112.1.10.1.3.2.0, 1.3.6.1.4.1.41112.1.11.1.2.2.1, 1.2.840.10036.3.1.2.1.3.5, 1.2.840.10036.3.1.2.1.3.6, 1.2.840.10036.3.1.2.1.3.7, 1.2.840.10036.3.1.2.1.3.8, 1.2.840.10036.3.1.2.1.3.9, 1.2.840.10036.3.1.2.1.3.10], as: text, description: Model (unifiApSystemModel or its like).}
  software_version: {oid: [1.3.6.1.4.1.41112.1.6.3.6.0, 1.3.6.1.4.1.41112.1.10.1.3.4.0, 1.3.6.1.4.1.41112.1.11.1.2.4.1, 1.3.6.1.4.1.41112.1.3.2.1.40.1, 1.2.840.10036.3.1.2.1.4.5, 1.2.840.10036.3.1.2.1.4.6, 1.2.840.10036.3.1.2.1.4.7, 1.2.840.10036.3.1.2.1.4.8, 1.2.840.10036.3.1.2.1.4.9, 1.2.840.10036.3.1.2.1.4.10], as: text, description: Firmware version (unifiApSystemVersion or its like).}
  cpu_percent: {oid: [1.3.6.1.4.1.41112.1.10.1.3.6.0, 1.3.6.1.4.1.41112.1.11.1.2.6.1], type: float64, unit: "%", min: 0, max: 100, description: CPU utilization of an airFiber (afLTUCpuUsage or af60CpuUsage).}
  temperature: {oid: [1.3.6.1.4.1.41112.1.4.8.4.0, 1.3.6.1.4.1.41112.1.3.2.1.8.1], type: float64, unit: °C, description: Temperature (ubntHostTemperature or radio0TempC).}
  isolated: {oid: 1.3.6.1.4.1.41112.1.6.3.2.0, type: bool, description: Whether a UniFi access point has lost its uplink (unifiApSystemIsolated).}
  radio_link: {oid: 1.3.6.1.4.1.41112.1.3.2.1.26.1, values: {0: down, 1: up}, description: State of an airFiber's link (radioLinkState).}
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
  cpu_percent: {value: cpu_percent}
  temperature: {value: temperature, ignore: 0, check: {warning: 85, critical: 95}}
  memory_used_percent: {total: ram_total, free: [ram_free, ram_buffers, ram_cached]}
checks:
  access-point:
    - {value: isolated, warning_when: value, message: "{device} has lost its uplink"}
    - {value: radio_link, learn: value == "up", ok: up, message: "{device}: the radio link is {value}"}
