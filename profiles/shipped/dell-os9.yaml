kind: snmp
title: Dell Networking OS9 switch
description: From DELL-NETWORKING-CHASSIS-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.6027.3.26], priority: 13}
options: {with: [generic-switch]}
tables:
  unit_cpus:
    title: CPUs
    columns:
      cpu: {oid: 1.3.6.1.4.1.6027.3.26.1.4.4.1.4, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization over one minute (dellNetCpuUtil1Min).}
      memory: {oid: 1.3.6.1.4.1.6027.3.26.1.4.4.1.6, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (dellNetCpuUtilMemUsage).}
  stack_units:
    title: Units
    columns:
      temperature: {oid: 1.3.6.1.4.1.6027.3.26.1.3.4.1.13, type: float64, unit: °C, unless: {temperature: 0}, description: Temperature (dellNetStackUnitTemp).}
  chassis_fans:
    title: Fan trays
    columns:
      state: {oid: 1.3.6.1.4.1.6027.3.26.1.4.7.1.4, values: {1: up, 2: down, 3: absent}, description: State (dellNetFanTrayOperStatus).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.6027.3.26.1.4.6.1.4, values: {1: up, 2: down, 3: absent}, description: State (dellNetPowerSupplyOperStatus).}
health:
  cpu_percent: {table: unit_cpus, value: cpu}
  memory_used_percent: {table: unit_cpus, value: memory}
  temperature: {table: stack_units, value: temperature}
  fan_status: {table: chassis_fans, value: state, ignore: absent, ok: up, failed: down}
  power_supply_status: {table: chassis_power, value: state, ignore: absent, ok: up, failed: down}
