kind: snmp
title: Computer
description: A computer with any system, by HOST-RESOURCES-MIB.
match: {has: [1.3.6.1.2.1.25], priority: 8}
points:
  system_uptime: {oid: 1.3.6.1.2.1.25.1.1.0, type: duration, description: "How long the system has been running, which its agent need not have (hrSystemUptime)."}
  system_time: {oid: 1.3.6.1.2.1.25.1.2.0, type: time, as: time, description: What its clock says (hrSystemDate).}
  users: {oid: 1.3.6.1.2.1.25.1.5.0, type: int64, description: Sessions of users (hrSystemNumUsers).}
  processes: {oid: 1.3.6.1.2.1.25.1.6.0, type: int64, description: How many processes there are (hrSystemProcesses).}
  memory_size: {oid: 1.3.6.1.2.1.25.2.2.0, type: int64, scale: 1024, unit: B, description: Its memory (hrMemorySize).}
tables:
  storage:
    title: Storage
    description: A file system, or a kind of memory.
    index: [storage]
    label: name
    columns:
      name: {oid: 1.3.6.1.2.1.25.2.3.1.3, as: text, description: What it is (hrStorageDescr).}
      kind:
        oid: 1.3.6.1.2.1.25.2.3.1.2
        type: string
        description: "Of which kind: 1.3.6.1.2.1.25.2.1.N, where N is 2 for memory, 3 for virtual memory, 4 for a fixed disk, 7 for a compact disc, 10 for a network disk (hrStorageType)."
      unit: {oid: 1.3.6.1.2.1.25.2.3.1.4, type: int64, unit: B, description: In units of how much its size is counted (hrStorageAllocationUnits).}
      size: {oid: 1.3.6.1.2.1.25.2.3.1.5, times: unit, type: int64, unit: B, description: Its size (hrStorageSize).}
      used: {oid: 1.3.6.1.2.1.25.2.3.1.6, times: unit, type: int64, unit: B, description: In use (hrStorageUsed).}
      used_percent: {oid: 1.3.6.1.2.1.25.2.3.1.6, percent_of: size, type: float64, unit: "%", description: Share in use.}
  processors:
    title: Processors
    description: A processor, or a core of one.
    index: [device]
    label: name
    rows: load
    columns:
      name: {oid: 1.3.6.1.2.1.25.3.2.1.3, as: text, description: What it is (hrDeviceDescr).}
      load: {oid: 1.3.6.1.2.1.25.3.3.1.2, type: float64, unit: "%", description: Busy share of the last minute (hrProcessorLoad).}
  devices:
    title: Devices
    description: A device that is built in or connected.
    index: [device]
    label: name
    columns:
      name: {oid: 1.3.6.1.2.1.25.3.2.1.3, as: text, description: What it is (hrDeviceDescr).}
      kind: {oid: 1.3.6.1.2.1.25.3.2.1.2, type: string, description: "Of which kind: 1.3.6.1.2.1.25.3.1.N (hrDeviceType)."}
      status: {oid: 1.3.6.1.2.1.25.3.2.1.5, values: {1: unknown, 2: running, 3: warning, 4: testing, 5: down}, description: How it is (hrDeviceStatus).}
      errors: {oid: 1.3.6.1.2.1.25.3.2.1.6, type: int64, description: Errors that it had (hrDeviceErrors).}
health:
  cpu_percent: {table: processors, value: load, average: true}
  memory_used_percent:
    - {table: storage, used: used, total: size, where: {kind: 1.3.6.1.2.1.25.2.1.2}, reclaimable: {name: 'Memory buffers|Cached memory|RAM \((Buffers|Cache)\)'}}
    - {table: storage, used: used, total: size, where: {name: main memory}}
