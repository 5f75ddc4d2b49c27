kind: snmp
title: Dell server with OpenManage
description: The RAID controllers of StorageManagement-MIB, from the agent in the operating system. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.674.10893.1.20], priority: 6}
points:
  storage_status: {oid: 1.3.6.1.4.1.674.10893.1.20.110.13.0, values: &status {1: other, 2: unknown, 3: ok, 4: nonCritical, 5: critical, 6: nonRecoverable}, description: The worst state of any part of the storage (agentGlobalSystemStatus).}
tables:
  raid_controllers:
    title: RAID controllers
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10893.1.20.130.1.1.2, static: true, as: text, description: Name (controllerName).}
      state: {oid: 1.3.6.1.4.1.674.10893.1.20.130.1.1.38, values: *status, description: "State of the controller, without its drives (controllerComponentStatus)."}
  raid_batteries:
    title: Cache batteries
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10893.1.20.130.15.1.2, static: true, as: text, description: Name (batteryName).}
      state: {oid: 1.3.6.1.4.1.674.10893.1.20.130.15.1.4, values: {0: unknown, 1: ready, 2: failed, 6: degraded, 7: reconditioning, 9: high, 10: low, 12: charging, 21: missing, 36: learning}, description: State (batteryState).}
  raid_drives:
    title: Drives
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10893.1.20.130.4.1.2, static: true, as: text, description: Name (arrayDiskName).}
      state: {oid: 1.3.6.1.4.1.674.10893.1.20.130.4.1.4, values: {0: unknown, 1: ready, 2: failed, 3: online, 4: offline, 6: degraded, 7: recovering, 11: removed, 13: nonRaid, 14: notReady, 15: resynching, 22: replacing, 23: spinningDown, 24: rebuilding, 25: noMedia, 26: formatting, 27: unusable, 28: diagnostics, 34: predictiveFailure, 35: initializing, 39: foreign, 40: clear, 41: unsupported, 53: incompatible, 56: readOnly}, description: State (arrayDiskState).}
      failure_predicted: {oid: 1.3.6.1.4.1.674.10893.1.20.130.4.1.31, type: bool, on: 2, description: Whether SMART predicts a failure (arrayDiskSmartAlertIndication).}
  raid_arrays:
    title: RAID arrays
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10893.1.20.140.1.1.2, static: true, as: text, description: Name (virtualDiskName).}
      state: {oid: 1.3.6.1.4.1.674.10893.1.20.140.1.1.4, values: {0: unknown, 1: ready, 2: failed, 3: online, 4: offline, 6: degraded, 7: verifying, 15: resynching, 16: regenerating, 18: failedRedundancy, 24: rebuilding, 26: formatting, 32: reconstructing, 35: initializing, 36: backgroundInit, 52: permanentlyDegraded}, description: State (virtualDiskState).}
checks:
  overall-status: {value: storage_status, ok: ok, critical_when: &critical 'value in ["critical", "nonRecoverable"]', depends_on: [raid, disk, battery, hardware]}
  hardware: {table: raid_controllers, value: state, where: '!(value in ["other", "unknown"])', ok: ok, critical_when: *critical}
  battery: {table: raid_batteries, value: state, where: value != "unknown", ok: ready|reconditioning|charging|learning, critical_when: 'value in ["failed", "missing"]'}
  raid:
    table: raid_arrays
    value: state
    where: value != "unknown"
    ok: ready|online|verifying|resynching|formatting|reconstructing|initializing|backgroundInit
    critical_when: value in ["failed", "offline", "degraded", "failedRedundancy", "permanentlyDegraded"]
  disk:
    - table: raid_drives
      value: state
      where: value != "unknown"
      ok: ready|online|nonRaid|recovering|resynching|replacing|spinningDown|rebuilding|formatting|diagnostics|initializing|clear
      critical_when: value in ["failed", "offline", "removed", "unusable"]
    - table: raid_drives
      value: failure_predicted
      unless: vars.state in ["failed", "offline", "removed", "unusable", "degraded", "predictiveFailure", "foreign"]
      transient: true
      warning_when: value
      message: "{device}: disk fault: {label} is expected to fail"
