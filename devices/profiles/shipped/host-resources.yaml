kind: snmp
title: Computer
description: A computer with any operating system, from HOST-RESOURCES-MIB.
match: {has: [1.3.6.1.2.1.25], priority: 8}
points:
  system_uptime: {oid: 1.3.6.1.2.1.25.1.1.0, type: duration, description: "Uptime of the operating system, which can exceed the agent's (hrSystemUptime)."}
  system_time: {oid: 1.3.6.1.2.1.25.1.2.0, type: time, as: time, description: System clock (hrSystemDate).}
  users: {oid: 1.3.6.1.2.1.25.1.5.0, type: int64, description: Number of user sessions (hrSystemNumUsers).}
  processes: {oid: 1.3.6.1.2.1.25.1.6.0, type: int64, description: Number of processes (hrSystemProcesses).}
  cpu_model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'Hardware: (.+?)(?: AT/AT| running at|\.? Software:| - Software:)', output: '\1', otherwise: ''}], description: "The CPU, where sysDescr names it."}
  memory_size: {oid: 1.3.6.1.2.1.25.2.2.0, type: int64, scale: 1024, unit: B, description: Installed memory (hrMemorySize).}
  operating_system:
    oid: 1.3.6.1.2.1.1.1.0
    type: string
    preprocess:
      - {regex: '^(Linux|FreeBSD|OpenBSD|NetBSD|SunOS|Darwin) \S+ (\d\S*)|Software: (Linux|FreeBSD) (\d\S*)|Software: (Windows).*\((Build \d+)', output: '\1\3\5 \2\4\6', otherwise: ''}
    description: Operating system and its version, where sysDescr names them.
tables:
  read_only_mounts:
    title: Read-only file systems
    description: A file system that cannot be written.
    index: [mount]
    label: name
    static: true
    rows: access
    where: {access: readOnly, name: .+}
    columns:
      storage: {oid: 1.3.6.1.2.1.25.3.8.1.7, type: int64, description: Index of its row in storage (hrFSStorageIndex).}
      name: {oid: 1.3.6.1.2.1.25.2.3.1.3, by: storage, as: text, description: Description of that row (hrStorageDescr).}
      access: {oid: 1.3.6.1.2.1.25.3.8.1.5, values: {1: readWrite, 2: readOnly}, informative: true, description: Access (hrFSAccess).}
  ext_mounts:
    title: File systems with reserved blocks
    description: An ext2, ext3 or ext4 file system, which by default keeps 5 % for root.
    index: [mount]
    label: name
    static: true
    rows: kind
    where: {kind: 1.3.6.1.2.1.25.3.9.23, name: .+}
    columns:
      storage: {oid: 1.3.6.1.2.1.25.3.8.1.7, type: int64, description: Index of its row in storage (hrFSStorageIndex).}
      name: {oid: 1.3.6.1.2.1.25.2.3.1.3, by: storage, as: text, description: Description of that row (hrStorageDescr).}
      kind: {oid: 1.3.6.1.2.1.25.3.8.1.4, type: string, description: Type of the file system (hrFSType).}
  storage:
    title: Storage
    description: A file system, or a kind of memory.
    index: [storage]
    label: name
    columns:
      name: {oid: 1.3.6.1.2.1.25.2.3.1.3, as: text, description: Description (hrStorageDescr).}
      kind:
        oid: 1.3.6.1.2.1.25.2.3.1.2
        type: string
        description: "Storage type: 1.3.6.1.2.1.25.2.1.N, where N is 2 for memory, 3 for virtual memory, 4 for a fixed disk, 7 for a compact disc, 10 for a network disk (hrStorageType)."
      unit: {oid: 1.3.6.1.2.1.25.2.3.1.4, type: int64, unit: B, description: Size of an allocation unit (hrStorageAllocationUnits).}
      size: {oid: 1.3.6.1.2.1.25.2.3.1.5, no_value: &none [-1], times: unit, size_in: [watched_disks, volume_space], type: int64, unit: B, description: Size (hrStorageSize).}
      used: {oid: 1.3.6.1.2.1.25.2.3.1.6, no_value: *none, times: unit, type: int64, unit: B, description: In use (hrStorageUsed).}
      # Reserved blocks allow a little over 100 %. Far more means that the size has overflowed in the agent.
      used_percent: {oid: 1.3.6.1.2.1.25.2.3.1.6, no_value: *none, percent_of: size, type: float64, unit: "%", max: 115, description: Percentage in use.}
      read_only: {listed_in: read_only_mounts, description: Whether it cannot be written.}
      reserves: {listed_in: ext_mounts, informative: true, description: Whether it keeps blocks for root by default.}
      repeated: {same_as: [kind, size, used, read_only], listed_in: watched_disks, description: Whether an earlier row or watched_disks shows the same file system.}
  processors:
    title: Processors
    description: A CPU or CPU core.
    index: [device]
    label: name
    rows: load
    columns:
      name: {oid: 1.3.6.1.2.1.25.3.2.1.3, as: text, description: Description (hrDeviceDescr).}
      load: {oid: 1.3.6.1.2.1.25.3.3.1.2, type: float64, unit: "%", description: CPU utilization over one minute (hrProcessorLoad).}
  devices:
    title: Devices
    description: A built-in or connected device.
    index: [device]
    label: name
    columns:
      name: {oid: 1.3.6.1.2.1.25.3.2.1.3, as: text, description: Description (hrDeviceDescr).}
      kind: {oid: 1.3.6.1.2.1.25.3.2.1.2, static: true, type: string, description: "Device type: 1.3.6.1.2.1.25.3.1.N (hrDeviceType)."}
      status: {oid: 1.3.6.1.2.1.25.3.2.1.5, values: {1: unknown, 2: running, 3: warning, 4: testing, 5: down}, description: Status (hrDeviceStatus).}
      errors: {oid: 1.3.6.1.2.1.25.3.2.1.6, type: int64, description: Number of errors (hrDeviceErrors).}
health:
  cpu_percent: {table: processors, value: load, average: true}
  memory_used_percent:
    # The "metrics" of FreeBSD's bsnmpd compare active memory with that in use, not with the total.
    - {table: storage, used: used, total: size, where: {kind: 1.3.6.1.2.1.25.2.1.2}, unless: {name: .*Real Memory Metrics}, reclaimable: {name: 'Memory buffers|Cached memory|RAM \((Buffers|Cache)\)'}}
    - {table: storage, used: used, total: size, where: {name: main memory}}
checks:
  # Many agents give the local time without its zone, so whole quarter hours up to 14 hours do not count.
  host-clock:
    value: system_time
    learn: abs(clock_offset(value, 1)) < 86400.0 # the clock of an appliance may never have been set
    measure: >-
      floor(abs(clock_offset(value, 1)) > 50850.0 ? abs(clock_offset(value, 1)) :
      abs(clock_offset(value, 1) - 900.0 * floor(clock_offset(value, 1) / 900.0 + 0.5)))
    transient: true
    message: "{device}: the clock is off by at least {measure} s"
  hardware:
    table: devices
    value: status
    where: vars.kind == "1.3.6.1.2.1.25.3.1.6" && value != "unknown" && !(vars.name != null && vars.name.matches(r"(?i)\b(cd|dvd)|floppy|^[a-z]:"))
    learn: value == "running"
    ok: running|testing
    critical_when: value == "down"
    transient: true
  # Fixed disks and flash memory, but not the small firmware partition of a QNAP.
  filesystem:
    table: storage
    value: used_percent
    where: >-
      vars.kind in ["1.3.6.1.2.1.25.2.1.4", "1.3.6.1.2.1.25.2.1.9"] && !vars.read_only && !(vars.name == "/mnt/ext" && has(vars.size) && vars.size != null && vars.size < 1000000000) &&
      (vars.name == null || !vars.name.matches(r"(^|mounted on:? )(/\.mount)?(/dev(/(shm|fd|pts|mqueue|hugepages))?$|/(proc|sys|run|var/run|var/lock|snap|var/lib/snapd/snap|packages/mnt|lib/firmware|rom|cdrom|system/(contract|object)|devices)(/|$))|^(\w+:)?(devfs|(junos)?procfs|tmpfs|uswitchd|/dev/(md|loop)\d+(\.uzip)?)[:,]|/jail/dev$|/(chroot|named|dhcpd)/(dev|proc)$|^(NVRAM|SPIFlash|/storage/archive)$"))
    unless: vars.repeated
    # Agents without hrFSAccess show images too. They have never had space, and the block size of ISO 9660 or SquashFS.
    learn: '!(value == 100 && has(vars.size) && (vars.unit == 2048 || vars.unit >= 65536 && vars.size < 500000000))'
    transient: >-
      vars.name != null && vars.name.matches(r"^/efi$|^/(media|Volumes|run|snap|var/snap|tmp|var/tmp)/|/(docker|containerd|containers|kubelet|rancher|lxc|lxcfs|lxd|incus|machines|schroot|iocage|ix-applications|\.ix-apps|\.zfs/snapshot|\.?gvfs|@docker|container-station[^/]*|external|volumeUSB\d*)/|/(sub|base)vol-\d+-")
    # The agent counts the reserved blocks as free, so such a file system is full for its users before 95 %.
    critical_limit: 'vars.reserves ? dyn(93.0) : null'
layout:
  tables:
    storage: [used_percent, used, size]
  groups:
    System: [processes, users]
  titles: {storage.used_percent: Full}
