kind: snmp
title: Ubiquiti EdgeSwitch or UniFi switch
description: From the EdgeSwitch MIBs.
match: {sys_descr: ['^EdgeSwitch', '^US[WFL]?[- ]', '^UBNT US'], priority: 13}
options: {with: [generic-switch]}
points:
  model: {oid: [1.3.6.1.4.1.4413.1.1.1.1.1.3.0, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '^(.+?)(?:,| \d+\.\d|$)', output: '\1'}], description: Model (from agentInventoryMachineModel or sysDescr).}
  serial_number: {oid: 1.3.6.1.4.1.4413.1.1.1.1.1.4.0, as: text, description: Serial number (agentInventorySerialNumber).}
  software_version: {oid: [1.3.6.1.4.1.4413.1.1.1.1.1.13.0, 1.3.6.1.2.1.1.1.0], type: string, preprocess: [{regex: '(?:^|[ v])(\d+(?:\.\d+){2,})', output: '\1'}], description: Software version (from agentInventorySoftwareVersion or sysDescr).}
  cpu_percent: {oid: 1.3.6.1.4.1.4413.1.1.1.1.4.9.0, type: float64, unit: "%", min: 0, max: 100, preprocess: [{regex: '60 Secs *\( *([\d.]+)%', output: '\1'}], description: CPU utilization over one minute (agentSwitchCpuProcessTotalUtilization).}
  ram_free: {oid: 1.3.6.1.4.1.4413.1.1.1.1.4.1.0, type: int64, description: "Free memory, in kilobytes or on some models bytes (agentSwitchCpuProcessMemFree)."}
  ram_total: {oid: 1.3.6.1.4.1.4413.1.1.1.1.4.2.0, type: int64, description: "Installed memory, in the same unit (agentSwitchCpuProcessMemAvailable)."}
  temperature_state: {oid: 1.3.6.1.4.1.4413.1.1.43.1.15.1.2.1, values: &heat {0: low, 1: normal, 2: warning, 3: critical, 4: shutdown, 5: notPresent, 6: notOperational}, description: Temperature state of the first unit (boxServicesTempUnitState).}
tables:
  chassis_temperatures:
    title: Temperatures
    index: [unit, sensor]
    rows: temperature
    columns:
      state: {oid: 1.3.6.1.4.1.4413.1.1.43.1.8.1.4, values: *heat, description: State (boxServicesTempSensorState).}
      temperature: {oid: 1.3.6.1.4.1.4413.1.1.43.1.8.1.5, type: float64, unit: °C, unless: {state: notPresent|notOperational}, description: Temperature (boxServicesTempSensorTemperature).}
  chassis_fans:
    title: Fans
    rows: state
    columns:
      state: {oid: 1.3.6.1.4.1.4413.1.1.43.1.6.1.3, values: &part {1: notPresent, 2: operational, 3: failed, 4: powering, 5: noPower, 6: notPowering, 7: incompatible}, description: State (boxServicesFanItemState).}
      speed: {oid: 1.3.6.1.4.1.4413.1.1.43.1.6.1.4, type: int64, unit: rpm, preprocess: [{regex: '^\d+', otherwise: '-1'}], unless: {speed: -1}, description: Speed (boxServicesFanSpeed).}
      duty: {oid: 1.3.6.1.4.1.4413.1.1.43.1.6.1.5, type: int64, unit: "%", preprocess: [{regex: '^\d+', otherwise: '-1'}], unless: {duty: -1}, description: How hard it is driven (boxServicesFanDutyLevel).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.4413.1.1.43.1.7.1.3, values: *part, description: State (boxServicesPowSupplyItemState).}
  stack_members:
    title: Stack members
    index: [unit]
    columns:
      state: {oid: 1.3.6.1.4.1.4413.1.1.13.2.2.1.11, values: {1: ok, 2: unsupported, 3: codeMismatch, 4: configMismatch, 5: sdmMismatch, 6: notPresent, 7: codeUpdate, 8: stmMismatch}, description: State (agentInventoryUnitStatus).}
  stack_ports:
    title: Stack ports
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.4413.1.1.13.7.2.1.3, static: true, as: text, description: Name (agentInventoryStackPortTag).}
      state: {oid: 1.3.6.1.4.1.4413.1.1.13.7.2.1.6, values: {1: up, 2: down}, description: State (agentInventoryStackPortLinkStatus).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {free: ram_free, total: ram_total}
  temperature:
    table: chassis_temperatures
    value: temperature
    check: {warning: 85, critical: 95, ok_when: vars.state == null || vars.state == "normal", critical_when: 'vars.state in ["critical", "shutdown"]'}
  fan_status: {table: chassis_fans, value: state, ignore: notPresent, ok: operational|powering|notPowering, failed: failed|noPower|incompatible}
  power_supply_status: {table: chassis_power, value: state, ignore: notPresent, ok: operational|powering|notPowering, failed: failed|noPower|incompatible}
checks:
  fan: {table: chassis_fans, value: speed, learn: value > 0, unless: vars.state != "operational" || vars.duty == 0, critical_when: value == 0, message: "{device}: fan fault: {label} has stopped"}
  sensor: {table: chassis_temperatures, value: state, where: value != "notPresent", unless: vars.temperature != null, ok: normal}
  overall-status: {value: temperature_state, where: value != "notPresent", ok: normal, critical_when: 'value in ["critical", "shutdown"]', depends_on: [temperature, sensor]}
  redundancy:
    - {table: stack_members, value: state, learn: value != "notPresent", ok: ok, critical_when: value == "notPresent" || value.endsWith("Mismatch"), message: "{device}: stack member {label} is {value}"}
    - {table: stack_ports, value: state, learn: value == "up", ok: up, message: "{device}: stack port {label} is {value}"}
