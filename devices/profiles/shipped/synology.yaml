kind: snmp
title: Synology NAS
description: From the SYNOLOGY-SYSTEM, -DISK and -RAID MIBs.
match: {has: [1.3.6.1.4.1.6574.1], priority: 13}
options: {with: [linux-host]}
points:
  model: {oid: 1.3.6.1.4.1.6574.1.5.1.0, as: text, description: Model (modelName).}
  serial_number: {oid: 1.3.6.1.4.1.6574.1.5.2.0, as: text, description: Serial number (serialNumber).}
  software_version: {oid: 1.3.6.1.4.1.6574.1.5.3.0, as: text, description: Version of DSM (version).}
  upgrade: {oid: 1.3.6.1.4.1.6574.1.5.4.0, values: {1: available, 2: unavailable, 3: connecting, 4: disconnected, 5: other}, informative: true, description: Whether there is a newer DSM (upgradeAvailable).}
  system_status: {oid: 1.3.6.1.4.1.6574.1.1.0, values: {1: normal, 2: failed}, description: State of the system partition (systemStatus).}
  system_temperature: {oid: 1.3.6.1.4.1.6574.1.2.0, type: float64, unit: °C, description: System temperature (temperature).}
  power_status: {oid: 1.3.6.1.4.1.6574.1.3.0, values: {1: normal, 2: failed}, description: State of the power supplies (powerStatus).}
  system_fan: {oid: 1.3.6.1.4.1.6574.1.4.1.0, values: {1: normal, 2: failed}, description: State of the system fans (systemFanStatus).}
  cpu_fan: {oid: 1.3.6.1.4.1.6574.1.4.2.0, values: {1: normal, 2: failed}, description: State of the CPU fans (cpuFanStatus).}
tables:
  drives:
    title: Drives
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.6574.2.1.1.2, as: text, description: Name (diskID).}
      state: {oid: 1.3.6.1.4.1.6574.2.1.1.5, values: {1: normal, 2: initialized, 3: notInitialized, 4: systemPartitionFailed, 5: crashed}, description: State (diskStatus).}
      temperature: {oid: 1.3.6.1.4.1.6574.2.1.1.6, type: float64, unit: °C, min: 1, description: Temperature (diskTemperature).}
      health: {oid: 1.3.6.1.4.1.6574.2.1.1.13, values: {1: normal, 2: warning, 3: critical, 4: failing}, description: "Health, since DSM 7.1 (diskHealthStatus)."}
  arrays:
    title: RAID arrays
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.6574.3.1.1.2, as: text, description: Name (raidName).}
      state: {oid: 1.3.6.1.4.1.6574.3.1.1.3, values: {1: normal, 2: repairing, 3: migrating, 4: expanding, 5: deleting, 6: creating, 7: syncing, 8: parityChecking, 9: assembling, 10: cancelling, 11: degraded, 12: crashed, 13: dataScrubbing, 14: deploying, 15: undeploying, 16: mountingCache, 17: unmountingCache, 18: expandingUnfinishedSHR, 19: convertingSHRToPool, 20: migratingSHR1ToSHR2, 21: unknown}, description: State (raidStatus).}
  volume_space:
    title: Space on volumes
    label: path
    rows: size
    where: {path: /volume\d+}
    columns:
      path: {oid: 1.3.6.1.4.1.6574.3.1.1.2, type: string, preprocess: [{replace: "Volume ", with: /volume}], description: Mount point (from raidName).}
      size: {oid: 1.3.6.1.4.1.6574.3.1.1.5, type: int64, unit: B, description: Size (raidTotalSize).}
      free: {oid: 1.3.6.1.4.1.6574.3.1.1.4, type: int64, unit: B, description: Free (raidFreeSize).}
health:
  temperature: [{value: system_temperature}, {table: drives, value: temperature, check: {warning: 55, critical: 65, transient: true}}]
  fan_status: [{value: system_fan, ok: normal, failed: failed}, {value: cpu_fan, ok: normal, failed: failed}]
  power_supply_status: {value: power_status, ok: normal, failed: failed}
checks:
  overall-status: {value: system_status, ok: normal, critical_when: 'value == "failed"', depends_on: [raid, disk]}
  raid:
    table: arrays
    value: state
    ok: normal|migrating|expanding|deleting|creating|syncing|parityChecking|assembling|cancelling|dataScrubbing|deploying|undeploying|mountingCache|unmountingCache|expandingUnfinishedSHR|convertingSHRToPool|migratingSHR1ToSHR2
    critical_when: value in ["degraded", "crashed"]
  disk:
    - {table: drives, value: state, ok: normal|initialized|notInitialized, critical_when: 'value == "crashed" || vars.health in ["critical", "failing"] && value == "systemPartitionFailed"'}
    - table: drives
      value: health
      unless: vars.state in ["crashed", "systemPartitionFailed"]
      ok: normal
      critical_when: value in ["critical", "failing"]
      message: "{device}: disk fault: the health of {label} is {value}"
