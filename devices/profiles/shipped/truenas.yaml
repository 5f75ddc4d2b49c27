kind: snmp
title: TrueNAS
description: From FREENAS-MIB for TrueNAS CORE and FreeNAS, and TRUENAS-MIB for TrueNAS SCALE. The two use the same columns for different things.
match: {has: [1.3.6.1.4.1.50536.1], priority: 13}
options: {with: [linux-host]}
points:
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '^(?:True|Free)NAS-(?:SCALE-)?(\S*[^\s.])', output: '\1'}], description: Version of TrueNAS (from sysDescr).}
tables:
  pools:
    title: ZFS pools
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.50536.1.1.1.1.2, as: text, description: Name (zpoolName).}
      health: {oid: 1.3.6.1.4.1.50536.1.1.1.1.3, as: text, unless: &core {health: '\d*'}, description: Health on SCALE (zpoolHealth).}
      state: {oid: 1.3.6.1.4.1.50536.1.1.1.1.7, values: {0: online, 1: degraded, 2: faulted, 3: offline, 4: unavail, 5: removed}, where: *core, description: Health on CORE (zpoolHealth).}
      unit: {oid: 1.3.6.1.4.1.50536.1.1.1.1.3, type: int64, unit: B, where: *core, description: Size of an allocation unit on CORE (zpoolAllocationUnits).}
      size: {oid: 1.3.6.1.4.1.50536.1.1.1.1.4, times: unit, type: int64, unit: B, where: *core, description: Size on CORE (zpoolSize).}
      used_percent: {oid: 1.3.6.1.4.1.50536.1.1.1.1.5, percent_of: size, type: float64, unit: "%", where: *core, description: Percentage in use on CORE (zpoolUsed).}
  drives:
    title: Drives
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.50536.3.1.2, as: text, description: Name (hddTempDevice).}
      temperature: {oid: 1.3.6.1.4.1.50536.3.1.3, type: float64, scale: 0.001, unit: °C, no_value: [0], description: Temperature (hddTempValue).}
health:
  # A drive that sleeps has no temperature, and the pool shows the loss of one.
  temperature: {table: drives, value: temperature, check: {warning: 55, critical: 65, transient: true}}
checks:
  raid:
    - &pool {table: pools, value: health, ok: online, critical_when: 'value.matches("(?i)^(degraded|faulted|offline|unavail|removed|suspended)$")'}
    - {<<: *pool, value: state}
  filesystem: {table: pools, value: used_percent, message: "{device}: the pool {label} is {measure} % full"}
