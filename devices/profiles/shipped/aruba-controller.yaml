kind: snmp
title: HPE Aruba wireless controller
description: From WLSX-SYSTEMEXT-MIB, WLSX-SWITCH-MIB and WLSX-WLAN-MIB.
match: {has: [1.3.6.1.4.1.14823.2.2.1.2.1], priority: 13}
points:
  serial_number: {oid: [1.3.6.1.4.1.14823.2.2.1.2.1.29.0, 1.3.6.1.4.1.14823.2.2.1.2.1.11.0, 1.3.6.1.4.1.14823.2.2.1.1.1.12.0], as: text, description: Serial number (wlsxSysExtSerialNumber or that of the licence).}
  cpu_percent: {oid: 1.3.6.1.4.1.14823.2.2.1.2.1.30.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (wlsxSysExtCpuUsedPercent).}
  memory_used_percent: {oid: 1.3.6.1.4.1.14823.2.2.1.2.1.31.0, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (wlsxSysExtMemoryUsedPercent).}
  temperature: {oid: 1.3.6.1.4.1.14823.2.2.1.2.1.10.0, type: float64, unit: °C, description: Internal temperature (wlsxSysExtInternalTemparature).}
  access_points: {oid: 1.3.6.1.4.1.14823.2.2.1.1.3.1.0, type: int64, description: Connected access points (wlsxSwitchTotalNumAccessPoints).}
  clients: {oid: 1.3.6.1.4.1.14823.2.2.1.1.3.2.0, type: int64, description: Associated clients (wlsxSwitchTotalNumStationsAssociated).}
tables:
  chassis_fans:
    title: Fans
    columns:
      state: {oid: 1.3.6.1.4.1.14823.2.2.1.2.1.17.1.2, values: {1: active, 2: inactive}, description: State (sysExtFanStatus).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.14823.2.2.1.2.1.18.1.2, values: {1: active, 2: inactive}, description: State (sysExtPowerSupplyStatus).}
  controller_cards:
    title: Cards
    columns:
      state: {oid: 1.3.6.1.4.1.14823.2.2.1.2.1.16.1.12, values: {1: active, 2: inactive}, description: State (sysExtCardStatus).}
  controller_processors:
    title: Processors
    columns:
      load: {oid: 1.3.6.1.4.1.14823.2.2.1.2.1.13.1.3, type: float64, unit: "%", description: CPU utilization over one minute (sysExtProcessorLoad).}
  controller_memory:
    title: Memory
    columns:
      size: {oid: [1.3.6.1.4.1.14823.2.2.1.2.1.15.1.2, 1.3.6.1.4.1.14823.2.2.1.1.1.11.1.2], type: int64, scale: 1024, unit: B, description: Size (sysExtMemorySize or sysXMemorySize).}
      used: {oid: [1.3.6.1.4.1.14823.2.2.1.2.1.15.1.3, 1.3.6.1.4.1.14823.2.2.1.1.1.11.1.3], type: int64, scale: 1024, unit: B, description: In use (sysExtMemoryUsed or sysXMemoryUsed).}
  wireless_access_points:
    title: Access points
    index: [address:mac]
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.14823.2.2.1.5.2.1.4.1.3, static: true, as: text, description: Name (wlanAPName).}
      model: {oid: 1.3.6.1.4.1.14823.2.2.1.5.2.1.4.1.13, static: true, as: text, description: Model (wlanAPModelName).}
      state: {oid: 1.3.6.1.4.1.14823.2.2.1.5.2.1.4.1.19, values: {1: up, 2: down}, description: State (wlanAPStatus).}
health:
  cpu_percent: [{value: cpu_percent}, {table: controller_processors, value: load, average: true}]
  memory_used_percent: [{value: memory_used_percent}, {table: controller_memory, used: used, total: size}]
  temperature: {value: temperature}
  fan_status: {table: chassis_fans, value: state, ok: active, failed: inactive}
  power_supply_status: {table: chassis_power, value: state, ok: active, failed: inactive}
checks:
  hardware: {table: controller_cards, value: state, learn: value == "active", ok: active, critical_when: value == "inactive", message: "{device}: card {label} is {value}"}
  access-point: {table: wireless_access_points, value: state, learn: value == "up", ok: up}
