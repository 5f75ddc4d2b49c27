kind: snmp
title: QNAP NAS
description: From NAS-MIB.
match: {has: [1.3.6.1.4.1.24681.1], priority: 13}
options: {with: [host-resources]}
points:
  model: {oid: [1.3.6.1.4.1.24681.1.2.12.0, 1.3.6.1.4.1.24681.1.4.1.1.1.1.1.2.1.3.1], as: text, description: Model (modelName).}
  serial_number: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.1.2.1.4.1, as: text, description: Serial number (enclosureSerialNum).}
  cpu_percent: {oid: 1.3.6.1.4.1.24681.1.2.1.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (systemCPU-Usage).}
  cpu_temperature: {oid: 1.3.6.1.4.1.24681.1.2.5.0, type: float64, unit: °C, description: CPU temperature (cpu-Temperature).}
  system_temperature: {oid: 1.3.6.1.4.1.24681.1.2.6.0, type: float64, unit: °C, description: System temperature (systemTemperature).}
tables:
  drives:
    title: Drives
    label: name
    unless: {state: noDisk}
    columns:
      name: {oid: 1.3.6.1.4.1.24681.1.2.11.1.2, as: text, description: Name (hdDescr).}
      state: {oid: 1.3.6.1.4.1.24681.1.2.11.1.4, values: &drive {0: ready, -4: unknown, -5: noDisk, -6: invalid, -9: rwError}, description: State (hdStatus).}
      temperature: {oid: 1.3.6.1.4.1.24681.1.2.11.1.3, type: float64, unit: °C, where: {state: ready}, description: Temperature (hdTemperature).}
      smart: {oid: 1.3.6.1.4.1.24681.1.2.11.1.7, as: text, description: Summary of its SMART data (hdSmartInfo).}
  volumes:
    title: Volumes
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.24681.1.2.17.1.2, as: text, description: Name (sysVolumeDescr).}
      state: {oid: 1.3.6.1.4.1.24681.1.2.17.1.6, as: text, description: State (sysVolumeStatus).}
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.24681.1.2.15.1.2, as: text, description: Name (sysFanDescr).}
      speed: {oid: 1.3.6.1.4.1.24681.1.2.15.1.3, type: float64, unit: rpm, description: Speed (sysFanSpeed).}
  enclosures:
    title: Enclosures
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.1.2.1.6, static: true, as: text, description: Name (enclosureName).}
      number: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.1.2.1.2, static: true, type: int64, description: Number; the NAS itself is 0 (enclosureID).}
      temperature: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.1.2.1.7, type: float64, unit: °C, no_value: [-1], description: Temperature (enclosureSystemTemp).}
  enclosure_fans:
    title: Fans of all enclosures
    rows: state
    columns:
      enclosure: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.2.2.1.3, static: true, type: int64, description: Number of its enclosure (systemFanEnclosureID).}
      state: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.2.2.1.4, values: &state {0: ok, -1: failed}, description: State (systemFanStatus).}
      speed: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.2.2.1.5, type: float64, unit: rpm, no_value: [-1], description: Speed (systemFanSpeed).}
  enclosure_power:
    title: Power supplies
    rows: state
    columns:
      enclosure: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.3.2.1.3, static: true, type: int64, description: Number of its enclosure (systemPowerEnclosureID).}
      state: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.3.2.1.4, values: *state, description: State (systemPowerStatus).}
  enclosure_drives:
    title: Drives of all enclosures
    rows: smart
    columns:
      enclosure: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.5.2.1.3, static: true, type: int64, description: Number of its enclosure (diskEnclosureID).}
      slot: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.5.2.1.2, static: true, type: int64, description: Slot (diskID).}
      smart: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.5.2.1.5, values: {0: good, 1: warning, 2: abnormal, -1: error}, description: Summary of its SMART data (diskSmartInfo).}
      temperature: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.1.5.2.1.6, type: float64, unit: °C, no_value: [-1, 0], description: Temperature (diskTemperture).}
      drive_state: {oid: 1.3.6.1.4.1.24681.1.2.11.1.4, by: slot, values: *drive, where: {enclosure: 0}, description: Its state in drives (hdStatus).}
      drive_smart: {oid: 1.3.6.1.4.1.24681.1.2.11.1.7, by: slot, as: text, where: {enclosure: 0}, description: Its SMART summary in drives (hdSmartInfo).}
  raid_groups:
    title: RAID groups
    columns:
      state: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.2.1.2.1.5, as: text, description: State (raidStatus).}
  pools:
    title: Storage pools
    columns:
      state: {oid: 1.3.6.1.4.1.24681.1.4.1.1.1.2.2.2.1.5, values: {0: ready, -1: warning, -2: notReady, -3: error}, description: State (poolStatus).}
health:
  cpu_percent: {value: cpu_percent}
  temperature:
    - {value: cpu_temperature, check: {warning: 85, critical: 95}}
    - {value: system_temperature}
    - {table: drives, value: temperature, check: &warm {warning: 55, critical: 65, transient: true}}
    - {table: enclosures, value: temperature, unless: {number: 0, system_temperature: .+}}
    - {table: enclosure_drives, value: temperature, unless: {enclosure: 0}, check: *warm}
  fan_status: {table: enclosure_fans, value: state, ok: ok, failed: failed}
  power_supply_status: {table: enclosure_power, value: state, ok: ok, failed: failed}
checks:
  fan:
    - {table: enclosure_fans, value: speed, unless: 'vars.state != "ok"', learn: value > 0, critical_when: value == 0, message: &stopped "{device}: fan {label} has stopped"}
    - {table: chassis_fans, value: speed, learn: value > 0, critical_when: value == 0, message: *stopped, fallback: true}
  raid:
    - &array {table: volumes, value: state, ok: 'ready|locked|(synchroniz|scrubb|check|expand|migrat|initializ|format|optimiz|creat).*', critical_when: 'value.matches("(?i)degrad|fail|error|not active")'}
    - {<<: *array, table: raid_groups, message: "{device}: RAID group {label} reports {value}"}
    - {table: pools, value: state, ok: ready, critical_when: 'value in ["notReady", "error"]', message: "{device}: storage pool {label} reports {value}"}
  disk:
    - {table: drives, value: state, ok: ready, critical_when: 'value in ["invalid", "rwError"]'}
    - {table: drives, value: smart, unless: '!(vars.state in ["ready", null])', transient: true, warning_when: 'value.matches("(?i)warning|abnormal")', message: "{device}: disk fault: SMART of {label} reports {value}"}
    - table: enclosure_drives
      value: smart
      unless: vars.drive_state != null && vars.drive_state != "ready" || vars.drive_smart != null && vars.drive_smart.matches("(?i)warning|abnormal")
      ok: good
      critical_when: value in ["abnormal", "error"]
      message: "{device}: disk fault: slot {vars.slot} of enclosure {vars.enclosure} reports {value}"
