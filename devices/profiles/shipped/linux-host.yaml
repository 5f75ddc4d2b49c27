kind: snmp
title: Linux host
description: "A computer with the net-snmp agent, from HOST-RESOURCES-MIB and UCD-SNMP-MIB: Linux, BSD, and appliances based on them."
match: {has: [1.3.6.1.2.1.25.1, 1.3.6.1.4.1.2021.4], priority: 12}
options: {with: [host-resources]}
points:
  load1: {oid: 1.3.6.1.4.1.2021.10.1.3.1, type: float64, description: Load average over 1 minute (laLoad).}
  load5: {oid: 1.3.6.1.4.1.2021.10.1.3.2, type: float64, description: Load average over 5 minutes.}
  load15: {oid: 1.3.6.1.4.1.2021.10.1.3.3, type: float64, description: Load average over 15 minutes.}
  memory_total: {oid: 1.3.6.1.4.1.2021.4.5.0, type: int64, scale: 1024, unit: B, description: Total memory (memTotalReal).}
  memory_free: {oid: 1.3.6.1.4.1.2021.4.6.0, type: int64, scale: 1024, unit: B, description: Free memory (memAvailReal).}
  memory_buffers: {oid: 1.3.6.1.4.1.2021.4.14.0, type: int64, scale: 1024, unit: B, description: Memory used for buffers (memBuffer).}
  memory_cached: {oid: 1.3.6.1.4.1.2021.4.15.0, type: int64, scale: 1024, unit: B, description: Memory used as page cache (memCached).}
  swap_total: {oid: 1.3.6.1.4.1.2021.4.3.0, type: int64, scale: 1024, unit: B, description: Swap space (memTotalSwap).}
  swap_free: {oid: 1.3.6.1.4.1.2021.4.4.0, type: int64, scale: 1024, unit: B, description: Swap space that is free (memAvailSwap).}
  swap_error: {oid: 1.3.6.1.4.1.2021.4.100.0, type: int64, description: 1 if free swap space is too low (memSwapError).}
  cpu_user_rate: {oid: 1.3.6.1.4.1.2021.11.50.0, rate: true, unit: ticks/s, description: CPU time in user mode; 100 per second for each fully busy CPU (ssCpuRawUser).}
  cpu_nice_rate: {oid: 1.3.6.1.4.1.2021.11.51.0, rate: true, unit: ticks/s, description: "CPU time in low-priority user mode, in the same unit as cpu_user_rate (ssCpuRawNice)."}
  cpu_system_rate: {oid: 1.3.6.1.4.1.2021.11.52.0, rate: true, unit: ticks/s, description: "CPU time in the kernel, in the same unit as cpu_user_rate (ssCpuRawSystem)."}
  cpu_idle_rate: {oid: 1.3.6.1.4.1.2021.11.53.0, rate: true, unit: ticks/s, description: "Idle CPU time, in the same unit as cpu_user_rate (ssCpuRawIdle)."}
  cpu_wait_rate: {oid: 1.3.6.1.4.1.2021.11.54.0, rate: true, unit: ticks/s, description: "CPU time waiting for I/O, in the same unit as cpu_user_rate (ssCpuRawWait)."}
  interrupt_rate: {oid: 1.3.6.1.4.1.2021.11.59.0, rate: true, unit: 1/s, description: Interrupts per second (ssRawInterrupts).}
  context_switch_rate: {oid: 1.3.6.1.4.1.2021.11.60.0, rate: true, unit: 1/s, description: Context switches per second (ssRawContexts).}
  blocks_written_rate: {oid: 1.3.6.1.4.1.2021.11.57.0, rate: true, unit: 1/s, description: Blocks written to disk per second (ssIORawSent).}
  blocks_read_rate: {oid: 1.3.6.1.4.1.2021.11.58.0, rate: true, unit: 1/s, description: Blocks read from disk per second (ssIORawReceived).}
  swapped_in_rate: {oid: 1.3.6.1.4.1.2021.11.62.0, rate: true, unit: 1/s, description: Blocks swapped in per second (ssRawSwapIn).}
  swapped_out_rate: {oid: 1.3.6.1.4.1.2021.11.63.0, rate: true, unit: 1/s, description: Blocks swapped out per second (ssRawSwapOut).}
tables:
  disks_io:
    title: Disk traffic
    description: A block device (UCD-DISKIO-MIB).
    index: [disk]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.2021.13.15.1.1.2, as: text, description: Name (diskIODevice).}
      read_bytes: {oid: [1.3.6.1.4.1.2021.13.15.1.1.12, 1.3.6.1.4.1.2021.13.15.1.1.3], type: int64, unit: B, description: Bytes read (diskIONReadX).}
      written_bytes: {oid: [1.3.6.1.4.1.2021.13.15.1.1.13, 1.3.6.1.4.1.2021.13.15.1.1.4], type: int64, unit: B, description: Bytes written (diskIONWrittenX).}
      reads: {oid: 1.3.6.1.4.1.2021.13.15.1.1.5, type: int64, description: Read operations (diskIOReads).}
      writes: {oid: 1.3.6.1.4.1.2021.13.15.1.1.6, type: int64, description: Write operations (diskIOWrites).}
      read_rate: {oid: [1.3.6.1.4.1.2021.13.15.1.1.12, 1.3.6.1.4.1.2021.13.15.1.1.3], rate: true, unit: B/s, description: Bytes read per second.}
      write_rate: {oid: [1.3.6.1.4.1.2021.13.15.1.1.13, 1.3.6.1.4.1.2021.13.15.1.1.4], rate: true, unit: B/s, description: Bytes written per second.}
  temperatures:
    title: Temperatures
    description: A temperature sensor (LM-SENSORS-MIB).
    index: [sensor]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.2021.13.16.2.1.2, as: text, description: Name (lmTempSensorsDevice).}
      temperature: {oid: 1.3.6.1.4.1.2021.13.16.2.1.3, type: float64, scale: 0.001, unit: °C, description: Temperature (lmTempSensorsValue).}
  sensor_fans:
    title: Fans
    description: A fan connector (LM-SENSORS-MIB).
    index: [sensor]
    label: name
    rows: speed
    columns:
      name: {oid: 1.3.6.1.4.1.2021.13.16.3.1.2, as: text, description: Name (lmFanSensorsDevice).}
      speed: {oid: 1.3.6.1.4.1.2021.13.16.3.1.3, type: float64, unit: rpm, description: Speed (lmFanSensorsValue).}
  snmpd_processes:
    title: Processes that snmpd watches
    description: A proc line of snmpd.conf.
    index: [line]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.2021.2.1.2, as: text, description: Name of the program (prNames).}
      minimum: {oid: 1.3.6.1.4.1.2021.2.1.3, type: int64, description: Fewest processes allowed (prMin).}
      maximum: {oid: 1.3.6.1.4.1.2021.2.1.4, type: int64, description: Most processes allowed; 0 for no limit (prMax).}
      count: {oid: 1.3.6.1.4.1.2021.2.1.5, type: int64, description: Running processes (prCount).}
      state: {oid: 1.3.6.1.4.1.2021.2.1.100, values: {0: ok, 1: failed}, description: Whether the count is within the limits (prErrorFlag).}
      message: {oid: 1.3.6.1.4.1.2021.2.1.101, as: text, description: What is wrong (prErrMessage).}
  watched_disks:
    title: File systems that snmpd watches
    description: A disk line of snmpd.conf, or a file system from includeAllDisks.
    index: [line]
    label: path
    columns:
      path: {oid: 1.3.6.1.4.1.2021.9.1.2, as: text, description: Mount point (dskPath).}
      device: {oid: 1.3.6.1.4.1.2021.9.1.3, static: true, as: text, description: Device (dskDevice).}
      minimum_free: {oid: 1.3.6.1.4.1.2021.9.1.4, type: int64, scale: 1024, unit: B, unless: {minimum_free: '-.*'}, description: Free space below which it is too full (dskMinimum).}
      minimum_free_percent: {oid: 1.3.6.1.4.1.2021.9.1.5, type: int64, unit: "%", unless: {minimum_free_percent: '-.*'}, description: Free share below which it is too full (dskMinPercent).}
      used_percent: {oid: 1.3.6.1.4.1.2021.9.1.9, type: float64, unit: "%", description: Percentage in use (dskPercent).}
      inodes_percent: {oid: 1.3.6.1.4.1.2021.9.1.10, type: float64, unit: "%", description: Percentage of inodes in use (dskPercentNode).}
      state: {oid: 1.3.6.1.4.1.2021.9.1.100, values: {0: ok, 1: full}, description: Whether it has the minimum of free space (dskErrorFlag).}
      size_low: {oid: 1.3.6.1.4.1.2021.9.1.11, type: int64, description: Lower 32 bits of the size in KiB (dskTotalLow).}
      size_high: {oid: 1.3.6.1.4.1.2021.9.1.12, type: int64, description: Upper 32 bits of the size in KiB (dskTotalHigh).}
      used_low: {oid: 1.3.6.1.4.1.2021.9.1.15, type: int64, description: Lower 32 bits of the KiB in use (dskUsedLow).}
      used_high: {oid: 1.3.6.1.4.1.2021.9.1.16, type: int64, description: Upper 32 bits of the KiB in use (dskUsedHigh).}
      available_low: {oid: 1.3.6.1.4.1.2021.9.1.13, type: int64, description: Lower 32 bits of the KiB that users can still write (dskAvailLow).}
      available_high: {oid: 1.3.6.1.4.1.2021.9.1.14, type: int64, description: Upper 32 bits of the KiB that users can still write (dskAvailHigh).}
      size: {compute: (number(vars.size_high) * 4294967296.0 + number(vars.size_low)) * 1024.0, unit: B, description: Size.}
      used: {compute: (number(vars.used_high) * 4294967296.0 + number(vars.used_low)) * 1024.0, unit: B, description: In use.}
      available: {compute: (number(vars.available_high) * 4294967296.0 + number(vars.available_low)) * 1024.0, unit: B, description: "What users can still write, without the blocks that are reserved for root."}
      read_only: {listed_in: read_only_mounts, description: Whether it cannot be written.}
health:
  memory_used_percent: {total: memory_total, free: [memory_free, memory_buffers, memory_cached]}
  temperature: {table: temperatures, value: temperature, ignore: 0, check: {warning: 85, critical: 95, unless: value >= 125}}
checks:
  process: {table: snmpd_processes, value: state, ok: ok, critical_when: 'value == "failed"', message: "{device}: the process {label} is not running as it should ({vars.count} found)"}
  restart-loop:
    table: snmpd_processes
    value: count
    measure: changes_over(value, "15m", ">", 0)
    warning: 4
    hysteresis: 2
    transient: true
    message: "{device}: the process {label} has started {measure} times in 15 minutes"
  # Each core has 100 ticks a second.
  load-per-core:
    value: load5
    unless: >-
      vars.cpu_user_rate == null || vars.cpu_nice_rate == null || vars.cpu_system_rate == null || vars.cpu_idle_rate == null || vars.cpu_wait_rate == null ||
      vars.cpu_user_rate + vars.cpu_nice_rate + vars.cpu_system_rate + vars.cpu_idle_rate + vars.cpu_wait_rate < 50.0
    measure: 100.0 * value / (vars.cpu_user_rate + vars.cpu_nice_rate + vars.cpu_system_rate + vars.cpu_idle_rate + vars.cpu_wait_rate)
    depends_on: [cpu]
    transient: true
  fan: {table: sensor_fans, value: speed, learn: value > 0, critical_when: value == 0, delay: 1m, message: "{device}: fan {label} has stopped", fallback: true}
  # A disk line for a folder that is no mount has no device.
  filesystem:
    - table: watched_disks
      value: used_percent
      where: &real >-
        !vars.read_only && !(vars.device == "" && value == 0) && (vars.device == null || !vars.device.matches("^(/dev/loop|(dev)?tmpfs$|udev$|snapfuse$)")) &&
        (vars.path == null || !vars.path.matches(r"(^|mounted on:? )(/\.mount)?(/dev(/(shm|fd|pts|mqueue|hugepages))?$|/(proc|sys|run|var/run|var/lock|snap|var/lib/snapd/snap|packages/mnt|lib/firmware|rom|cdrom|system/(contract|object)|devices)(/|$))|^(\w+:)?(devfs|(junos)?procfs|tmpfs|uswitchd|/dev/(md|loop)\d+(\.uzip)?)[:,]|/jail/dev$|/(chroot|named|dhcpd)/(dev|proc)$"))
      transient: &passing >-
        vars.path != null && vars.path.matches(r"^/efi$|^/(media|Volumes|run|snap|var/snap|tmp|var/tmp)/|/(docker|containerd|containers|kubelet|rancher|lxc|lxcfs|lxd|incus|machines|schroot|iocage|ix-applications|\.ix-apps|\.zfs/snapshot|\.?gvfs|@docker|container-station[^/]*|external|volumeUSB\d*)/|/(sub|base)vol-\d+-")
      learn: '!(value == 100 && has(vars.inodes_percent) && vars.inodes_percent == 100)' # an image has never had any of either
      # As df counts: the blocks that are reserved for root are not free.
      measure: >-
        has(vars.used) && has(vars.available) && vars.used != null && vars.available != null && vars.used > 0.0 ?
        double(int(1000.0 * vars.used / (vars.used + vars.available))) / 10.0 : value
      ok_when: vars.state in ["ok", "full", null]
      # No disk in use can meet a minimum of 100 %, which some appliances have.
      critical_when: vars.state == "full" && vars.minimum_free_percent != 100
      critical_limit: 'vars.minimum_free_percent in [null, 100] ? null : dyn(100 - vars.minimum_free_percent)'
    - table: watched_disks
      value: inodes_percent
      where: *real
      transient: *passing
      # Flash file systems have no count of inodes, which old agents call 100 %.
      learn: '!(value == 100 && (vars.used_percent == 100 || vars.device != null && vars.device.matches("mtd|ubi")))'
      message: "{device}: the file system {label} has {measure} % of its inodes in use"
layout:
  tiles: [load5]
  groups:
    System: [load1, load5, load15]
    Memory: [memory_total, memory_free, memory_cached, swap_total, swap_free]
  tables:
    watched_disks: [used_percent, available, inodes_percent, device, state]
    snmpd_processes: [state, count]
    temperatures: [temperature]
  titles: {load1: "Load, 1 min", load5: "Load, 5 min", load15: "Load, 15 min", watched_disks.used_percent: Full, watched_disks.inodes_percent: Inodes used}
