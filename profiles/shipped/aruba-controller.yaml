kind: snmp
title: HPE Aruba wireless controller
description: From WLSX-SYSTEMEXT-MIB and WLSX-SWITCH-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.14823.2.2.1.2.1], priority: 13}
points:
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
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {value: memory_used_percent}
  temperature: {value: temperature}
  fan_status: {table: chassis_fans, value: state, ok: active, failed: inactive}
  power_supply_status: {table: chassis_power, value: state, ok: active, failed: inactive}
