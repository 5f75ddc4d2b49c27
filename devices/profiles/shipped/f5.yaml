kind: snmp
title: F5 BIG-IP
description: From F5-BIGIP-SYSTEM-MIB and F5-BIGIP-LOCAL-MIB.
match: {has: [1.3.6.1.4.1.3375.2.1], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.3375.2.1.3.5.2.0, as: text, description: Model (sysPlatformInfoMarketingName).}
  serial_number: {oid: 1.3.6.1.4.1.3375.2.1.3.3.3.0, as: text, description: Serial number (sysGeneralChassisSerialNum).}
  software_version: {oid: 1.3.6.1.4.1.3375.2.1.4.2.0, as: text, description: Version (sysProductVersion).}
  failover_state: {oid: 1.3.6.1.4.1.3375.2.1.14.3.1.0, values: {0: unknown, 1: offline, 2: forcedOffline, 3: standby, 4: active}, description: Failover state (sysCmFailoverStatusId).}
  sync_state: {oid: 1.3.6.1.4.1.3375.2.1.14.1.1.0, values: {0: unknown, 1: syncing, 2: needManualSync, 3: inSync, 4: syncFailed, 5: syncDisconnected, 6: standalone, 7: awaitingInitialSync, 8: incompatibleVersion, 9: partialSync}, description: Whether the group has one configuration (sysCmSyncStatusId).}
  cpu_percent: {oid: 1.3.6.1.4.1.3375.2.1.1.2.20.29.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization over one minute (sysGlobalHostCpuUsageRatio1m).}
  tmm_memory_total: {oid: 1.3.6.1.4.1.3375.2.1.1.2.1.44.0, type: int64, unit: B, description: Memory for traffic management (sysStatMemoryTotal).}
  tmm_memory_used: {oid: 1.3.6.1.4.1.3375.2.1.1.2.1.45.0, type: int64, unit: B, description: Traffic management memory in use (sysStatMemoryUsed).}
  sessions: {oid: 1.3.6.1.4.1.3375.2.1.1.2.1.8.0, type: int64, description: Client connections (sysStatClientCurConns).}
tables:
  chassis_temperatures:
    title: Temperatures
    columns:
      temperature: {oid: 1.3.6.1.4.1.3375.2.1.3.2.3.2.1.2, type: float64, unit: °C, description: Temperature (sysChassisTempTemperature).}
  chassis_fans:
    title: Fans
    columns:
      state: {oid: 1.3.6.1.4.1.3375.2.1.3.2.1.2.1.2, values: {0: bad, 1: good, 2: notpresent}, description: State (sysChassisFanStatus).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.3375.2.1.3.2.2.2.1.2, values: {0: bad, 1: good, 2: notpresent}, description: State (sysChassisPowerSupplyStatus).}
  processor_sensors:
    title: Processor sensors
    columns:
      temperature: {oid: 1.3.6.1.4.1.3375.2.1.3.6.2.1.2, type: float64, unit: °C, description: Temperature (sysCpuSensorTemperature).}
      fan_speed: {oid: 1.3.6.1.4.1.3375.2.1.3.6.2.1.3, type: float64, unit: rpm, description: Speed of its fan (sysCpuSensorFanSpeed).}
  array_disks:
    title: Disks
    index: [serial:string]
    columns:
      state: {oid: 1.3.6.1.4.1.3375.2.1.7.7.2.1.5, values: {0: undefined, 1: ok, 2: replicating, 3: missing, 4: failed}, description: State in its array (sysPhysicalDiskArrayStatus).}
  virtual_servers:
    title: Virtual servers
    index: [name:string]
    rows: state
    columns:
      state: {oid: 1.3.6.1.4.1.3375.2.2.10.13.2.1.2, values: {0: none, 1: green, 2: yellow, 3: red, 4: blue, 5: gray}, description: "Availability; blue means that nothing monitors it (ltmVsStatusAvailState)."}
      admin_status: {oid: 1.3.6.1.4.1.3375.2.2.10.13.2.1.3, values: {0: none, 1: enabled, 2: disabled, 3: disabledbyparent}, informative: true, description: Whether it is enabled (ltmVsStatusEnabledState).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {used: tmm_memory_used, total: tmm_memory_total}
  temperature:
    - {table: chassis_temperatures, value: temperature}
    - {table: processor_sensors, value: temperature, ignore: 0, check: {warning: 85, critical: 95}}
  fan_status: {table: chassis_fans, value: state, ignore: notpresent, ok: good, failed: bad}
  power_supply_status: {table: chassis_power, value: state, ignore: notpresent, ok: good, failed: bad}
checks:
  fan: {table: processor_sensors, value: fan_speed, fallback: true, learn: value > 0, critical_when: value == 0, message: "{device}: fan fault: the fan of processor {label} has stopped"}
  disk: {table: array_disks, value: state, where: value != "undefined", ok: ok, critical_when: value == "failed"}
  redundancy:
    - {value: failover_state, ok: active|standby, critical_when: value == "offline", message: "{device}: redundancy is lost: this unit is {value}"}
    - value: sync_state
      unless: vars.failover_state in ["offline", "forcedOffline"]
      ok: inSync|syncing|standalone
      message: "{device}: redundancy is lost: the device group is not in sync ({value})"
  virtual-server:
    table: virtual_servers
    value: state
    learn: value in ["green", "blue"]
    unless: vars.admin_status in ["disabled", "disabledbyparent"]
    ok: green|blue
    critical_when: value == "red"
