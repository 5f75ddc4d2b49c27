kind: snmp
title: HPE server with iLO
description: From CPQHLTH-MIB, CPQIDA-MIB, CPQHOST-MIB and CPQSTDEQ-MIB.
match: {has: [1.3.6.1.4.1.232.6.2], priority: 13}
points:
  system_health: {oid: 1.3.6.1.4.1.232.11.2.10.7.0, preprocess: [{regex: '^0([1-4])', output: '\1', otherwise: '1'}], values: {1: other, 2: ok, 3: degraded, 4: failed}, description: Overall health (the first element of cpqHoMibHealthStatusArray).}
  memory_condition: {oid: 1.3.6.1.4.1.232.6.2.14.4.0, values: &condition {1: other, 2: ok, 3: degraded, 4: failed}, description: Condition of the memory (cpqHeResilientMemCondition).}
  health_condition: {oid: 1.3.6.1.4.1.232.6.1.3.0, values: *condition, description: "Condition of cooling, power, memory and the management log (cpqHeMibCondition)."}
  storage_condition: {oid: 1.3.6.1.4.1.232.3.1.3.0, values: *condition, description: Condition of all drive arrays (cpqDaMibCondition).}
tables:
  chassis_fans:
    title: Fans
    index: [chassis, fan]
    columns:
      present: {oid: 1.3.6.1.4.1.232.6.2.6.7.1.4, values: &presence {1: other, 2: absent, 3: present}, informative: true, description: Whether it is installed (cpqHeFltTolFanPresent).}
      state: {oid: 1.3.6.1.4.1.232.6.2.6.7.1.9, values: *condition, unless: {present: absent}, description: State (cpqHeFltTolFanCondition).}
  chassis_power:
    title: Power supplies
    index: [chassis, bay]
    columns:
      present: {oid: 1.3.6.1.4.1.232.6.2.9.3.1.3, values: *presence, informative: true, description: Whether it is installed (cpqHeFltTolPowerSupplyPresent).}
      state: {oid: 1.3.6.1.4.1.232.6.2.9.3.1.4, values: *condition, unless: {present: absent}, description: State (cpqHeFltTolPowerSupplyCondition).}
  chassis_temperatures:
    title: Temperatures
    index: [chassis, sensor]
    columns:
      place: {oid: 1.3.6.1.4.1.232.6.2.6.8.1.3, static: true, values: {1: other, 2: unknown, 3: system, 4: systemBoard, 5: ioBoard, 6: cpu, 7: memory, 8: storage, 9: removableMedia, 10: powerSupply, 11: ambient, 12: chassis, 13: bridgeCard}, informative: true, description: Where it is (cpqHeTemperatureLocale).}
      temperature: {oid: 1.3.6.1.4.1.232.6.2.6.8.1.4, type: float64, unit: °C, unless: {temperature: '0|-.*'}, description: Temperature (cpqHeTemperatureCelsius).}
      threshold: {oid: 1.3.6.1.4.1.232.6.2.6.8.1.5, static: true, type: float64, unit: °C, unless: {threshold: '0|-.*'}, description: The device's limit (cpqHeTemperatureThreshold).}
      state: {oid: 1.3.6.1.4.1.232.6.2.6.8.1.6, values: *condition, description: State (cpqHeTemperatureCondition).}
  cpus:
    title: CPUs
    columns:
      state: {oid: 1.3.6.1.4.1.232.1.2.2.1.1.6, values: {1: unknown, 2: ok, 3: degraded, 4: failed, 5: disabled}, description: State (cpqSeCpuStatus).}
  memory_modules:
    title: Memory modules
    label: name
    rows: state
    unless: {state: other}
    columns:
      name: {oid: 1.3.6.1.4.1.232.6.2.14.13.1.13, static: true, as: text, description: Location (cpqHeResMem2ModuleHwLocation).}
      state: {oid: 1.3.6.1.4.1.232.6.2.14.13.1.20, values: {1: other, 2: ok, 3: degraded, 4: degradedModuleIndexUnknown}, description: State (cpqHeResMem2ModuleCondition).}
      all_memory: {oid: 1.3.6.1.4.1.232.6.2.14.4, suffix: "0", values: *condition, description: Condition of the whole memory (cpqHeResilientMemCondition).}
  batteries:
    title: Batteries
    index: [chassis, battery]
    columns:
      state: {oid: 1.3.6.1.4.1.232.6.2.17.2.1.4, values: *condition, description: State (cpqHeSysBatteryCondition).}
  controllers:
    title: RAID controllers
    columns:
      state: {oid: 1.3.6.1.4.1.232.3.2.2.1.1.12, values: *condition, description: "State of the board, without its drives (cpqDaCntlrBoardCondition)."}
      cache_battery: {oid: 1.3.6.1.4.1.232.3.2.2.2.1.6, values: {1: other, 2: ok, 3: recharging, 4: failed, 5: degraded, 6: notPresent, 7: capacitorFailed}, description: State of the cache's battery (cpqDaAccelBattery).}
      cache: {oid: 1.3.6.1.4.1.232.3.2.2.2.1.2, values: {1: other, 2: invalid, 3: enabled, 4: tmpDisabled, 5: permDisabled, 6: flashNotAttached, 7: degradedFailsafeSpeed, 8: criticalFailure, 9: readCacheNotMapped}, description: State of the cache; invalid if it is not configured (cpqDaAccelStatus).}
  arrays:
    title: RAID arrays
    index: [controller, array]
    columns:
      state: {oid: 1.3.6.1.4.1.232.3.2.3.1.1.4, values: {1: other, 2: ok, 3: failed, 4: unconfigured, 5: recovering, 6: readyForRebuild, 7: rebuilding, 8: wrongDrive, 9: badConnect, 10: overheating, 11: shutdown, 12: expanding, 13: notAvailable, 14: queuedForExpansion, 15: multipathAccessDegraded, 16: erasing, 17: predictiveSpareRebuildReady, 18: rapidParityInitInProgress, 19: rapidParityInitPending, 20: noAccessEncryptedNoKey, 21: encrypting, 22: rekeying, 23: noAccessEncryptionNotEnabled, 24: encryptionNotStarted, 25: rekeyRequested}, description: State (cpqDaLogDrvStatus).}
  drives:
    title: Drives
    index: [controller, drive]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.232.3.2.5.1.1.64, static: true, as: text, description: Port and bay (cpqDaPhyDrvLocationString).}
      state: {oid: 1.3.6.1.4.1.232.3.2.5.1.1.6, values: {1: other, 2: ok, 3: failed, 4: predictiveFailure, 5: erasing, 6: eraseDone, 7: eraseQueued, 8: ssdWearOut, 9: notAuthenticated}, description: State (cpqDaPhyDrvStatus).}
      condition: {oid: 1.3.6.1.4.1.232.3.2.5.1.1.37, values: *condition, description: Overall condition (cpqDaPhyDrvCondition).}
      temperature: {oid: 1.3.6.1.4.1.232.3.2.5.1.1.70, type: float64, unit: °C, no_value: [-1, 0], description: Temperature (cpqDaPhyDrvCurrentTemperature).}
      threshold: {oid: 1.3.6.1.4.1.232.3.2.5.1.1.71, static: true, type: float64, unit: °C, no_value: [-1, 0], description: The drive's limit (cpqDaPhyDrvTemperatureThreshold).}
health:
  temperature:
    - table: chassis_temperatures
      value: temperature
      check:
        warning: 85
        critical: 95
        warning_limit: vars.threshold
        critical_limit: &beyond 'vars.threshold == null ? null : dyn(vars.threshold + 5.0)'
        warning_when: vars.state == "degraded"
        critical_when: vars.state == "failed"
        message: "{device}: sensor {label} ({vars.place}) is at {measure} °C"
    - {table: drives, value: temperature, check: {warning: 60, critical: 65, warning_limit: vars.threshold, critical_limit: *beyond, transient: true}}
  fan_status: {table: chassis_fans, value: state, ignore: other, ok: ok, warning: degraded, failed: failed}
  power_supply_status: {table: chassis_power, value: state, ignore: other, ok: ok, warning: degraded, failed: failed}
checks:
  overall-status:
    - &overall {value: system_health, where: &known 'value != "other"', ok: ok, critical_when: &failed 'value == "failed"', depends_on: [fan, power-supply, temperature, raid, disk, battery, hardware]}
    - {<<: *overall, value: health_condition, unless: &summed 'value != "ok" && vars.system_health in [value, "failed"]'}
    - {<<: *overall, value: storage_condition, unless: *summed}
  raid:
    table: arrays
    value: state
    where: '!(value in ["other", "unconfigured"])'
    ok: ok|expanding|queuedForExpansion|erasing|rapidParityInitInProgress|rapidParityInitPending|encrypting|rekeying|encryptionNotStarted|rekeyRequested
    critical_when: value in ["failed", "recovering", "wrongDrive", "badConnect", "shutdown", "notAvailable", "noAccessEncryptedNoKey", "noAccessEncryptionNotEnabled"]
  disk:
    - {table: drives, value: state, where: *known, ok: ok|erasing|eraseDone|eraseQueued, warning_when: '!(vars.condition in ["ok", "other", null])', critical_when: 'value == "failed" || vars.condition == "failed"'}
    - {table: drives, value: condition, where: *known, ok: ok, critical_when: *failed, fallback: true}
  battery:
    - {table: controllers, value: cache_battery, where: '!(value in ["other", "notPresent"])', ok: ok|recharging, critical_when: 'value in ["failed", "capacitorFailed"]', message: "{device}: the cache battery of controller {label} reports {value}"}
    - {table: batteries, value: state, where: *known, ok: ok, critical_when: *failed}
  hardware:
    - {value: memory_condition, where: *known, ok: ok, critical_when: *failed}
    - {table: controllers, value: state, where: *known, ok: ok, critical_when: *failed, message: "{device}: RAID controller {label} reports {value}"}
    - {table: cpus, value: state, where: '!(value in ["unknown", "disabled"])', ok: ok, critical_when: *failed, message: "{device}: CPU {label} reports {value}"}
    # These two are needed only where the state of the whole does not show them.
    - {table: memory_modules, value: state, ok: ok, unless: 'vars.all_memory in ["degraded", "failed"]', message: "{device}: memory module {label} reports {value}"}
    - table: controllers
      value: cache
      where: '!(value in ["other", "invalid"])'
      unless: vars.state in ["degraded", "failed"] || vars.cache_battery in ["recharging", "degraded", "failed", "capacitorFailed"]
      ok: enabled
      message: "{device}: the cache of controller {label} reports {value}"
