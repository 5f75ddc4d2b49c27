kind: snmp
title: NetApp storage system
description: From NETAPP-MIB.
match: {has: [1.3.6.1.4.1.789.1.2], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.789.1.1.5.0, as: text, description: Model (productModel).}
  serial_number: {oid: 1.3.6.1.4.1.789.1.1.9.0, as: text, description: Serial number (productSerialNum).}
  software_version: {oid: 1.3.6.1.4.1.789.1.1.2.0, type: string, preprocess: [{regex: 'Release ([^:]+)', output: '\1'}], description: Version of ONTAP (productVersion).}
  global_message: {oid: 1.3.6.1.4.1.789.1.2.2.25.0, as: text, description: The reason for the overall status (miscGlobalStatusMessage).}
  failover_setting: {oid: 1.3.6.1.4.1.789.1.2.3.1.0, values: &setting {1: notConfigured, 2: enabled, 3: disabled, 4: takeoverByPartnerDisabled, 5: thisNodeDead}, description: Whether failover is set up (cfSettings).}
  failover_state: {oid: 1.3.6.1.4.1.789.1.2.3.2.0, values: &failover {1: dead, 2: canTakeover, 3: cannotTakeover, 4: takeover, 5: partialGiveback}, description: Whether it can take over from its partner (cfState).}
  cpu_percent: {oid: 1.3.6.1.4.1.789.1.2.1.3.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization since the last request (cpuBusyTimePerCent).}
  global_status: {oid: 1.3.6.1.4.1.789.1.2.2.4.0, values: {1: other, 2: unknown, 3: ok, 4: nonCritical, 5: critical, 6: nonRecoverable}, description: Overall status (miscGlobalStatus).}
  over_temperature: {oid: 1.3.6.1.4.1.789.1.2.4.1.0, values: {1: "no", 2: "yes"}, description: Whether it is too hot (envOverTemperature).}
  failed_fans: {oid: 1.3.6.1.4.1.789.1.2.4.2.0, type: int64, description: Fans outside their speed range (envFailedFanCount).}
  failed_power_supplies: {oid: 1.3.6.1.4.1.789.1.2.4.4.0, type: int64, description: Degraded power supplies (envFailedPowerSupplyCount).}
  failed_disks: {oid: 1.3.6.1.4.1.789.1.6.4.7.0, type: int64, description: Broken disks (diskFailedCount).}
  nvram_battery: {oid: 1.3.6.1.4.1.789.1.2.5.1.0, values: {1: ok, 2: partiallyDischarged, 3: fullyDischarged, 4: notPresent, 5: nearEndOfLife, 6: atEndOfLife, 7: unknown, 8: overCharged, 9: fullyCharged}, description: State of the NVRAM battery (nvramBatteryStatus).}
tables:
  file_systems:
    title: File systems
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.789.1.5.4.1.2, as: text, description: Name (dfFileSys).}
      size: {oid: 1.3.6.1.4.1.789.1.5.4.1.29, type: int64, scale: 1024, unit: B, description: Size (df64TotalKBytes).}
      used: {oid: 1.3.6.1.4.1.789.1.5.4.1.30, type: int64, scale: 1024, unit: B, description: In use (df64UsedKBytes).}
      used_percent: {oid: 1.3.6.1.4.1.789.1.5.4.1.6, type: float64, unit: "%", description: Share in use (dfPerCentKBytesCapacity).}
  aggregates:
    title: Aggregates
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.789.1.5.11.1.2, as: text, description: Name (aggrName).}
      state: {oid: 1.3.6.1.4.1.789.1.5.11.1.6, as: text, description: RAID type and state (aggrStatus).}
      availability: {oid: 1.3.6.1.4.1.789.1.5.11.1.5, as: text, description: Whether it is online (aggrState).}
  failover_nodes:
    title: Failover of the nodes
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.789.1.21.2.1.1, as: text, description: Name (haNodeName).}
      setting: {oid: 1.3.6.1.4.1.789.1.21.2.1.3, values: *setting, description: Whether failover is set up (haSettings).}
      state: {oid: 1.3.6.1.4.1.789.1.21.2.1.4, values: *failover, description: Whether it can take over from its partner (haState).}
  shelves:
    title: Disk shelves
    label: name
    rows: contact
    columns:
      name: {oid: 1.3.6.1.4.1.789.1.21.1.2.1.3, as: text, description: Channel and number (enclChannelShelfAddr).}
      contact: {oid: 1.3.6.1.4.1.789.1.21.1.2.1.2, values: {1: initializing, 2: transitioning, 3: active, 4: inactive, 5: reconfiguring, 6: nonexistent}, description: State of the connection (enclContactState).}
      failed_power_supplies: {oid: 1.3.6.1.4.1.789.1.21.1.2.1.15, as: text, description: Numbers of the failed supplies (enclPowerSuppliesFailed).}
      failed_fans: {oid: 1.3.6.1.4.1.789.1.21.1.2.1.18, as: text, description: Numbers of the failed fans (enclFansFailed).}
      failed_modules: {oid: 1.3.6.1.4.1.789.1.21.1.2.1.33, as: text, description: Numbers of the failed I/O modules (enclElectronicsFailed).}
health:
  cpu_percent: {value: cpu_percent}
  fan_status: {value: failed_fans, ok: 0, failed: '\d+', check: {message: "{device} has {value} failed fans"}}
  power_supply_status: {value: failed_power_supplies, ok: 0, failed: '\d+', check: {message: "{device} has {value} failed power supplies"}}
  battery_health: {value: nvram_battery, ignore: notPresent, ok: ok|fullyCharged, warning: partiallyDischarged|nearEndOfLife|overCharged, failed: fullyDischarged|atEndOfLife}
checks:
  overall-status:
    value: global_status
    ok: ok
    critical_when: value in ["critical", "nonRecoverable"]
    depends_on: [fan, power-supply, temperature, raid, disk, battery, hardware, redundancy]
    message: "{device} reports {value}. {vars.global_message}"
  redundancy:
    - {value: failover_state, where: 'vars.failover_setting != "notConfigured"', ok: canTakeover, critical_when: &taken 'value in ["dead", "takeover"]'}
    - {table: failover_nodes, value: state, where: 'vars.setting != "notConfigured"', ok: canTakeover, critical_when: *taken}
  hardware:
    table: shelves
    value: contact
    ok: active|initializing|transitioning|reconfiguring
    critical_when: '!(vars.failed_power_supplies in ["", null] && vars.failed_fans in ["", null] && vars.failed_modules in ["", null])'
    message: "{device}: shelf {label} is {value}; failed supplies [{vars.failed_power_supplies}], fans [{vars.failed_fans}], modules [{vars.failed_modules}]"
  temperature: {value: over_temperature, ok: "no", critical_when: 'value == "yes"', message: "{device} is too hot"}
  disk: {value: failed_disks, critical_when: value > 0, message: "{device} has {value} failed disks"}
  raid:
    table: aggregates
    value: state
    # A list of words: the RAID type and its options, and work that leaves the array whole.
    ok: '((aggr|trad|flex|raid[\w-]*|mixed_raid_type|mirrored|hybrid|normal|online|root|(32|64)-bit|snapmirrored|copying|growing|initializing|verifying|scrubbing|redirect|sis|compressed|rlw_\w+|block\w*|\w*_?checksums?|cfo|sfo)[,\s]*)+'
    warning_when: vars.availability != null && !vars.availability.matches("(?i)online|creating|mount|relocat")
    critical_when: value.matches("degraded|failed|partial") && !value.contains("reconstruct")
  # A snapshot reserve may overflow into its volume. Clones come and go.
  filesystem: {table: file_systems, value: used_percent, where: '!vars.name.matches(r"/\.(snapshot|\.)$")', transient: true}
