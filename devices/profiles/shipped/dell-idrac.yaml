kind: snmp
title: Dell server with iDRAC
description: From IDRAC-MIB-SMIv2, for iDRAC 7 and later.
match: {has: [1.3.6.1.4.1.674.10892.5.4], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.674.10892.5.1.3.12.0, as: text, description: Model (systemModelName).}
  service_tag: {oid: 1.3.6.1.4.1.674.10892.5.1.3.2.0, as: text, description: Service tag (systemServiceTag).}
  serial_number: {oid: 1.3.6.1.4.1.674.10892.5.1.3.2.0, as: text, description: Service tag (systemServiceTag).}
  software_version: {oid: 1.3.6.1.4.1.674.10892.5.1.1.8.0, as: text, description: Firmware of the iDRAC (racFirmwareVersion).}
  global_status: {oid: [1.3.6.1.4.1.674.10892.5.2.1.0, 1.3.6.1.4.1.674.10892.2.2.1.0], values: &status {1: other, 2: unknown, 3: ok, 4: nonCritical, 5: critical, 6: nonRecoverable}, description: The worst state of any part (globalSystemStatus).}
  storage_status: {oid: 1.3.6.1.4.1.674.10892.5.2.3.0, values: *status, description: The worst state of any part of the storage (globalStorageStatus).}
  power_state: {oid: 1.3.6.1.4.1.674.10892.5.2.4.0, values: {1: other, 2: unknown, 3: "off", 4: "on"}, informative: true, description: Whether the server is switched on (systemPowerState).}
  power_redundancy: {oid: 1.3.6.1.4.1.674.10892.5.4.600.10.1.5.1.1, values: &redundancy {1: other, 2: unknown, 3: full, 4: degraded, 5: lost, 6: notRedundant, 7: redundancyOffline}, description: Redundancy of the power supplies (powerUnitRedundancyStatus).}
  fan_redundancy: {oid: 1.3.6.1.4.1.674.10892.5.4.700.10.1.5.1.1, values: *redundancy, description: Redundancy of the fans (coolingUnitRedundancyStatus).}
  intrusion: {oid: 1.3.6.1.4.1.674.10892.5.4.300.70.1.6.1.1, values: {1: closed, 2: open, 3: wasOpened, 4: sensorFailure}, description: State of the cover (intrusionReading).}
tables:
  chassis_fans:
    title: Fans
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.4.700.12.1.8, static: true, as: text, description: Name (coolingDeviceLocationName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.4.700.12.1.5, values: &probe {1: other, 2: unknown, 3: ok, 4: nonCriticalUpper, 5: criticalUpper, 6: nonRecoverableUpper, 7: nonCriticalLower, 8: criticalLower, 9: nonRecoverableLower, 10: failed}, description: State (coolingDeviceStatus).}
      speed: {oid: 1.3.6.1.4.1.674.10892.5.4.700.12.1.6, type: int64, unit: rpm, description: Speed (coolingDeviceReading).}
  chassis_power:
    title: Power supplies
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.4.600.12.1.8, static: true, as: text, description: Name (powerSupplyLocationName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.4.600.12.1.5, values: *status, description: State (powerSupplyStatus).}
  chassis_temperatures:
    title: Temperatures
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.4.700.20.1.8, static: true, as: text, description: Name (temperatureProbeLocationName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.4.700.20.1.5, values: *probe, description: State (temperatureProbeStatus).}
      temperature: {oid: 1.3.6.1.4.1.674.10892.5.4.700.20.1.6, type: float64, scale: 0.1, unit: °C, description: Temperature (temperatureProbeReading).}
      high_warning: {oid: 1.3.6.1.4.1.674.10892.5.4.700.20.1.11, static: true, type: float64, scale: 0.1, unit: °C, description: Upper warning limit (temperatureProbeUpperNonCriticalThreshold).}
      high_critical: {oid: 1.3.6.1.4.1.674.10892.5.4.700.20.1.10, static: true, type: float64, scale: 0.1, unit: °C, description: Upper critical limit (temperatureProbeUpperCriticalThreshold).}
  voltages:
    title: Voltages
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.4.600.20.1.8, static: true, as: text, description: Name (voltageProbeLocationName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.4.600.20.1.5, values: *probe, description: State (voltageProbeStatus).}
  currents:
    title: Currents
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.4.600.30.1.8, static: true, as: text, description: Name (amperageProbeLocationName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.4.600.30.1.5, values: *probe, description: State (amperageProbeStatus).}
  cpus:
    title: CPUs
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.4.1100.30.1.26, static: true, as: text, description: Name (processorDeviceFQDD).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.4.1100.30.1.5, values: *status, description: State (processorDeviceStatus).}
  memory_modules:
    title: Memory modules
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.4.1100.50.1.8, static: true, as: text, description: Name (memoryDeviceLocationName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.4.1100.50.1.5, values: *status, description: State (memoryDeviceStatus).}
  batteries:
    title: Batteries
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.4.600.50.1.7, static: true, as: text, description: Name (systemBatteryLocationName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.4.600.50.1.5, values: *status, description: State (systemBatteryStatus).}
  controllers:
    title: RAID controllers
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.130.1.1.79, static: true, as: text, description: Name (controllerDisplayName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.130.1.1.38, values: *status, description: "State of the controller, without its drives (controllerComponentStatus)."}
  cache_batteries:
    title: Cache batteries
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.130.15.1.21, static: true, as: text, description: Name (batteryDisplayName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.130.15.1.4, values: {1: unknown, 2: ready, 3: failed, 4: degraded, 5: missing, 6: charging, 7: belowThreshold}, description: State (batteryState).}
  drives:
    title: Drives
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.130.4.1.55, static: true, as: text, description: Name (physicalDiskDisplayName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.130.4.1.4, values: {1: unknown, 2: ready, 3: online, 4: foreign, 5: offline, 6: blocked, 7: failed, 8: nonRaid, 9: removed, 10: readOnly}, description: State (physicalDiskState).}
      failure_predicted: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.130.4.1.31, type: bool, description: Whether SMART predicts a failure (physicalDiskSmartAlertIndication).}
      condition: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.130.4.1.24, values: *status, description: "Its health, which includes the wear of an SSD (physicalDiskComponentStatus)."}
  arrays:
    title: RAID arrays
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.140.1.1.36, static: true, as: text, description: Name (virtualDiskDisplayName).}
      state: {oid: 1.3.6.1.4.1.674.10892.5.5.1.20.140.1.1.4, values: {1: unknown, 2: online, 3: failed, 4: degraded}, description: State (virtualDiskState).}
health:
  temperature:
    table: chassis_temperatures
    value: temperature
    check:
      warning: 85
      critical: 95
      warning_limit: vars.high_warning
      critical_limit: vars.high_critical
      ok_when: vars.state in ["ok", "other", "unknown"]
      critical_when: vars.state.matches("^(critical|nonRecoverable)")
  fan_status: {table: chassis_fans, value: state, ignore: other|unknown, ok: ok, warning: nonCritical.*, failed: .*}
  power_supply_status:
    - {table: chassis_power, value: state, ignore: other|unknown, ok: ok, warning: nonCritical, failed: critical|nonRecoverable}
    - {table: currents, value: state, where: {name: PS.*}, ignore: other|unknown, ok: ok, warning: nonCritical.*, failed: (critical|nonRecoverable).*|failed, fallback: true}
checks:
  overall-status:
    - &overall {value: global_status, ok: ok, critical_when: &critical 'value in ["critical", "nonRecoverable"]', depends_on: [fan, power-supply, temperature, raid, disk, sensor, battery, hardware, redundancy]}
    # It is unknown while the server is off, and without a RAID controller.
    - {<<: *overall, value: storage_status, unless: 'value in ["other", "unknown"] || vars.global_status in [value, "critical", "nonRecoverable"]'}
  fan: {table: chassis_fans, value: speed, unless: '!(vars.state in ["ok", null])', learn: value > 0, critical_when: value == 0, message: "{device}: fan {label} has stopped"}
  raid: {table: arrays, value: state, where: &known '!(value in ["other", "unknown"])', ok: online, critical_when: 'value in ["degraded", "failed"]'}
  disk:
    - {table: drives, value: state, where: *known, ok: ready|online|nonRaid, critical_when: 'value in ["offline", "failed", "removed"]'}
    - table: drives
      value: failure_predicted
      unless: '!(vars.state in ["ready", "online", "nonRaid", null])'
      transient: true
      warning_when: value
      message: "{device}: disk fault: {label} is expected to fail"
    - table: drives
      value: condition
      where: *known
      unless: '!(vars.state in ["ready", "online", "nonRaid", null]) || vars.failure_predicted == true'
      transient: true
      ok: ok
      message: "{device}: disk fault: the health of {label} is {value}"
  # The voltages and currents of a supply fail with it.
  sensor:
    - &reading {table: voltages, value: state, where: '!(value in ["other", "unknown"] || vars.name != null && vars.name.startsWith("PS"))', ok: ok, critical_when: 'value.matches("^(critical|nonRecoverable|failed)")'}
    - {<<: *reading, table: currents}
  battery:
    - &part {table: batteries, value: state, where: *known, ok: ok, critical_when: *critical}
    - {table: cache_batteries, value: state, where: *known, ok: ready|charging, critical_when: 'value in ["failed", "missing"]'}
  hardware:
    - {<<: *part, table: cpus}
    - {<<: *part, table: memory_modules}
    - {<<: *part, table: controllers}
    - {value: intrusion, ok: closed, message: "{device}: the cover reports {value}"}
  redundancy:
    - &redundant {value: power_redundancy, where: *known, ok: full|notRedundant|redundancyOffline, depends_on: [power-supply]}
    - {<<: *redundant, value: fan_redundancy, depends_on: [fan]}
