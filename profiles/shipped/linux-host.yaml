kind: snmp
title: Linux host
description: A computer with the agent of net-snmp, by HOST-RESOURCES-MIB and UCD-SNMP-MIB; Linux, BSD, and appliances made of them.
match: {has: [1.3.6.1.2.1.25.1, 1.3.6.1.4.1.2021.4], priority: 12}
options: {with: [host-resources]}
points:
  load1: {oid: 1.3.6.1.4.1.2021.10.1.3.1, type: float64, description: "Processes that run or wait to run, averaged over one minute (laLoad)."}
  load5: {oid: 1.3.6.1.4.1.2021.10.1.3.2, type: float64, description: The same over five minutes.}
  load15: {oid: 1.3.6.1.4.1.2021.10.1.3.3, type: float64, description: The same over fifteen minutes.}
  memory_total: {oid: 1.3.6.1.4.1.2021.4.5.0, type: int64, scale: 1024, unit: B, description: Its memory (memTotalReal).}
  memory_free: {oid: 1.3.6.1.4.1.2021.4.6.0, type: int64, scale: 1024, unit: B, description: Memory that is used for nothing (memAvailReal).}
  memory_buffers: {oid: 1.3.6.1.4.1.2021.4.14.0, type: int64, scale: 1024, unit: B, description: Memory used for buffers (memBuffer).}
  memory_cached: {oid: 1.3.6.1.4.1.2021.4.15.0, type: int64, scale: 1024, unit: B, description: Memory used for what was read from disks (memCached).}
  swap_total: {oid: 1.3.6.1.4.1.2021.4.3.0, type: int64, scale: 1024, unit: B, description: Swap space (memTotalSwap).}
  swap_free: {oid: 1.3.6.1.4.1.2021.4.4.0, type: int64, scale: 1024, unit: B, description: Swap space that is free (memAvailSwap).}
  swap_error: {oid: 1.3.6.1.4.1.2021.4.100.0, type: int64, description: "1 where too little swap space is free (memSwapError)."}
  cpu_user_rate: {oid: 1.3.6.1.4.1.2021.11.50.0, rate: true, unit: ticks/s, description: "Time of processors in programs; 100 a second for each of them that is busy (ssCpuRawUser)."}
  cpu_nice_rate: {oid: 1.3.6.1.4.1.2021.11.51.0, rate: true, unit: ticks/s, description: The same in programs of low priority (ssCpuRawNice).}
  cpu_system_rate: {oid: 1.3.6.1.4.1.2021.11.52.0, rate: true, unit: ticks/s, description: The same in the kernel (ssCpuRawSystem).}
  cpu_idle_rate: {oid: 1.3.6.1.4.1.2021.11.53.0, rate: true, unit: ticks/s, description: The same with nothing to do (ssCpuRawIdle).}
  cpu_wait_rate: {oid: 1.3.6.1.4.1.2021.11.54.0, rate: true, unit: ticks/s, description: The same waiting for disks (ssCpuRawWait).}
  interrupt_rate: {oid: 1.3.6.1.4.1.2021.11.59.0, rate: true, unit: 1/s, description: Interrupts in a second (ssRawInterrupts).}
  context_switch_rate: {oid: 1.3.6.1.4.1.2021.11.60.0, rate: true, unit: 1/s, description: Changes between processes in a second (ssRawContexts).}
  blocks_written_rate: {oid: 1.3.6.1.4.1.2021.11.57.0, rate: true, unit: 1/s, description: Blocks written to disks in a second (ssIORawSent).}
  blocks_read_rate: {oid: 1.3.6.1.4.1.2021.11.58.0, rate: true, unit: 1/s, description: Blocks read from disks in a second (ssIORawReceived).}
  swapped_in_rate: {oid: 1.3.6.1.4.1.2021.11.62.0, rate: true, unit: 1/s, description: Blocks read from swap space in a second (ssRawSwapIn).}
  swapped_out_rate: {oid: 1.3.6.1.4.1.2021.11.63.0, rate: true, unit: 1/s, description: Blocks written to swap space in a second (ssRawSwapOut).}
tables:
  disks_io:
    title: Disk traffic
    description: A block device (UCD-DISKIO-MIB).
    index: [disk]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.2021.13.15.1.1.2, as: text, description: Its name (diskIODevice).}
      read_bytes: {oid: [1.3.6.1.4.1.2021.13.15.1.1.12, 1.3.6.1.4.1.2021.13.15.1.1.3], type: int64, unit: B, description: Read (diskIONReadX).}
      written_bytes: {oid: [1.3.6.1.4.1.2021.13.15.1.1.13, 1.3.6.1.4.1.2021.13.15.1.1.4], type: int64, unit: B, description: Written (diskIONWrittenX).}
      reads: {oid: 1.3.6.1.4.1.2021.13.15.1.1.5, type: int64, description: Read operations (diskIOReads).}
      writes: {oid: 1.3.6.1.4.1.2021.13.15.1.1.6, type: int64, description: Write operations (diskIOWrites).}
      read_rate: {oid: [1.3.6.1.4.1.2021.13.15.1.1.12, 1.3.6.1.4.1.2021.13.15.1.1.3], rate: true, unit: B/s, description: Read in a second.}
      write_rate: {oid: [1.3.6.1.4.1.2021.13.15.1.1.13, 1.3.6.1.4.1.2021.13.15.1.1.4], rate: true, unit: B/s, description: Written in a second.}
  temperatures:
    title: Temperatures
    description: A sensor of temperature (LM-SENSORS-MIB).
    index: [sensor]
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.2021.13.16.2.1.2, as: text, description: Its name (lmTempSensorsDevice).}
      temperature: {oid: 1.3.6.1.4.1.2021.13.16.2.1.3, type: float64, scale: 0.001, unit: °C, description: What it measures (lmTempSensorsValue).}
health:
  memory_used_percent: {total: memory_total, free: [memory_free, memory_buffers, memory_cached]}
  temperature: {table: temperatures, value: temperature, ignore: 0}
