kind: snmp
title: Windows computer
description: The services of LanMgr-Mib-II-MIB, which lists only those that have started.
match: {has: [1.3.6.1.4.1.77.1.2.3], priority: 7}
tables:
  services:
    title: Services
    description: A service that is running, or should be.
    index: [service:string]
    label: name
    rows: state
    vanished: {state: stopped}
    # Many services start and stop on demand, so only those of server roles are expected to stay.
    vanished_labels: >-
      Active Directory (Domain|Certificate|Federation|Web) Services|(DHCP|DNS) Server|DFS (Namespace|Replication)|Kerberos Key Distribution Center|Netlogon|Server|Print Spooler|Cluster Service|Hyper-V Virtual Machine Management|Network Policy Server|World Wide Web Publishing( Service)?|SQL Server( Agent)? \(.*\)|Microsoft Exchange (Information Store|Transport)|(Windows )?Event Log|Task Scheduler
    columns:
      name: {index: service, as: text, description: Display name (svSvcName).}
      state: {oid: 1.3.6.1.4.1.77.1.2.3.1.3, values: {0: stopped, 1: active, 2: continuePending, 3: pausePending, 4: paused}, description: State (svSvcOperatingState).}
checks:
  # A service that is expected to run stays in the table as stopped. The others come and go.
  windows-service: {table: services, value: state, ok: active|continuePending|pausePending, critical_when: 'value == "stopped"', transient: true}
  restart-loop:
    table: services
    value: state
    measure: changes_over(value, "15m", "==", "active")
    warning: 4
    hysteresis: 2
    transient: true
    message: "{device}: the service {label} has started {measure} times in 15 minutes"
