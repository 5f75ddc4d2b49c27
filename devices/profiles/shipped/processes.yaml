kind: snmp
title: Computer with its processes
description: Every running process (hrSWRunTable). It is never chosen automatically, because rows come and go by the hundred.
options: {with: [host-resources]}
tables:
  running:
    title: Processes
    description: A running process.
    index: [pid]
    label: name
    rows: name
    columns:
      pid: {index: pid, type: int64, description: Process ID.}
      name: {oid: 1.3.6.1.2.1.25.4.2.1.2, as: text, description: Name of the program (hrSWRunName).}
      path: {oid: 1.3.6.1.2.1.25.4.2.1.4, as: text, description: Where the program is (hrSWRunPath).}
      state: {oid: 1.3.6.1.2.1.25.4.2.1.7, values: {1: running, 2: runnable, 3: notRunnable, 4: invalid}, informative: true, description: State (hrSWRunStatus).}
      cpu_time: {oid: 1.3.6.1.2.1.25.5.1.1.1, type: duration, scale: 0.01, description: CPU time used (hrSWRunPerfCPU).}
      memory: {oid: 1.3.6.1.2.1.25.5.1.1.2, type: int64, scale: 1024, unit: B, description: Resident memory (hrSWRunPerfMem).}
