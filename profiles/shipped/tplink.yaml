kind: snmp
title: TP-Link switch
description: From TPLINK-SYSMONITOR-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.11863.6.4], priority: 13}
options: {with: [generic-switch]}
tables:
  stack_units:
    title: Units
    columns:
      cpu: {oid: 1.3.6.1.4.1.11863.6.4.1.1.1.1.3, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization over one minute (tpSysMonitorCpu1Minute).}
      memory: {oid: 1.3.6.1.4.1.11863.6.4.1.2.1.1.2, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (tpSysMonitorMemoryUtilization).}
health:
  cpu_percent: {table: stack_units, value: cpu}
  memory_used_percent: {table: stack_units, value: memory}
