kind: snmp
title: Dell PowerConnect or N-series switch
description: From Dell-Vendor-MIB, and the FASTPATH or RADLAN MIBs, of which each model has one.
match: {sys_object_id: [1.3.6.1.4.1.674.10895], priority: 13}
options: {with: [generic-switch]}
points:
  model: {oid: [1.3.6.1.4.1.674.10895.3000.1.2.100.1.0, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '^([^,]*\d{4}[^,]*)', output: '\1'}], description: Model (from productIdentificationDisplayName or sysDescr).}
  serial_number: {oid: [1.3.6.1.4.1.674.10895.3000.1.2.100.8.1.2.1, 1.3.6.1.4.1.674.10895.3000.1.2.100.8.1.4.1], as: text, description: Serial number (productIdentificationSerialNumber or its service tag).}
  software_version: {oid: [1.3.6.1.4.1.674.10895.3000.1.2.100.4.0, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '(?:^v?|, )(\d+(?:\.\d+)+)', output: '\1'}], description: Software version (from productIdentificationVersion or sysDescr).}
  global_status: {oid: 1.3.6.1.4.1.674.10895.3000.1.2.110.1.0, values: {1: other, 2: unknown, 3: ok, 4: non-critical, 5: critical, 6: non-recoverable}, description: The device's summary of its health (productStatusGlobalStatus).}
  cpu_percent: {oid: 1.3.6.1.4.1.674.10895.5000.2.6132.1.1.1.1.4.9.0, type: float64, unit: "%", min: 0, max: 100, preprocess: [{regex: '60 Secs *\( *([\d.]+)%', output: '\1'}], description: CPU utilization over one minute (agentSwitchCpuProcessTotalUtilization).}
  ram_free: {oid: 1.3.6.1.4.1.674.10895.5000.2.6132.1.1.1.1.4.1.0, type: int64, description: "Free memory, in kilobytes or on some models bytes (agentSwitchCpuProcessMemFree)."}
  ram_total: {oid: 1.3.6.1.4.1.674.10895.5000.2.6132.1.1.1.1.4.2.0, type: int64, description: "Installed memory, in the same unit (agentSwitchCpuProcessMemAvailable)."}
  cpu_load: {oid: [1.3.6.1.4.1.89.1.8.0, 1.3.6.1.4.1.89.1.7.0], type: float64, unit: "%", min: 0, max: 100, description: "CPU utilization over one minute or else one second; 101 while it is not measured (rlCpuUtilDuringLastMinute)."}
tables:
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.674.10895.3000.1.2.110.7.1.1.2, static: true, as: text, description: Name (envMonFanStatusDescr).}
      state: {oid: 1.3.6.1.4.1.674.10895.3000.1.2.110.7.1.1.3, values: &part {1: normal, 2: warning, 3: critical, 4: shutdown, 5: notPresent, 6: notFunctioning}, description: State (envMonFanState).}
  chassis_power:
    title: Power supplies
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.674.10895.3000.1.2.110.7.2.1.2, static: true, as: text, description: Name (envMonSupplyStatusDescr).}
      state: {oid: 1.3.6.1.4.1.674.10895.3000.1.2.110.7.2.1.3, values: *part, description: State (envMonSupplyState).}
  # Old firmware has no column 5, and the temperature in column 4.
  chassis_temperatures:
    title: Temperatures
    columns:
      temperature: {oid: [1.3.6.1.4.1.674.10895.5000.2.6132.1.1.43.1.8.1.5, 1.3.6.1.4.1.674.10895.5000.2.6132.1.1.43.1.8.1.4], type: float64, unit: °C, description: Temperature (boxServicesTempSensorTemperature).}
  # In later versions of the MIB, column 9 is the state of a fan, which has one digit.
  stack_units:
    title: Units
    unless: {temperature: '\d'}
    columns:
      temperature: {oid: 1.3.6.1.4.1.89.53.15.1.9, type: float64, unit: °C, description: Temperature (rlPhdUnitEnvParamTempSensorValue).}
  stack_members:
    title: Stack members
    index: [unit]
    columns:
      state: {oid: 1.3.6.1.4.1.674.10895.5000.2.6132.1.1.13.2.2.1.11, values: {1: ok, 2: unsupported, 3: codeMismatch, 4: configMismatch, 5: sdmMismatch, 6: notPresent, 7: codeUpdate, 8: stmMismatch}, description: State (agentInventoryUnitStatus).}
  stack_ports:
    title: Stack ports
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10895.5000.2.6132.1.1.13.7.2.1.3, static: true, as: text, description: Name (agentInventoryStackPortTag).}
      state: {oid: 1.3.6.1.4.1.674.10895.5000.2.6132.1.1.13.7.2.1.6, values: {1: up, 2: down}, description: State (agentInventoryStackPortLinkStatus).}
health:
  cpu_percent: [{value: cpu_percent}, {value: cpu_load}]
  memory_used_percent: {free: ram_free, total: ram_total}
  temperature: [{table: chassis_temperatures, value: temperature, check: {warning: 85, critical: 95}}, {table: stack_units, value: temperature}]
  fan_status: {table: chassis_fans, value: state, ignore: notPresent, ok: normal, warning: warning, failed: critical|shutdown|notFunctioning}
  power_supply_status: {table: chassis_power, value: state, ignore: notPresent, ok: normal, warning: warning, failed: critical|shutdown|notFunctioning}
checks:
  overall-status: {value: global_status, ok: ok, critical_when: 'value in ["critical", "non-recoverable"]', depends_on: [fan, power-supply, temperature, sensor, hardware, redundancy]}
  redundancy:
    - {table: stack_members, value: state, learn: value != "notPresent", ok: ok, critical_when: value == "notPresent" || value.endsWith("Mismatch"), message: "{device}: stack member {label} is {value}"}
    - {table: stack_ports, value: state, learn: value == "up", ok: up, message: "{device}: stack port {label} is {value}"}
