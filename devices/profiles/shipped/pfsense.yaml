kind: snmp
title: pfSense or OPNsense firewall
description: From BEGEMOT-PF-MIB. These systems do not report CARP or VPN tunnels.
match: {sys_descr: ['\b(pf|OPN)sense\b', '^FreeBSD .*\bstable/\d\d\.\d'], priority: 13}
points:
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '(?i)pfsense( plus)?|opnsense', output: '\0', otherwise: OPNsense}], description: Product (from sysDescr).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '(?i)^(?:(?:pf|OPN)sense (?:\S+ )??|FreeBSD .*\bstable/)(\d+\.\d+(?:\.\d+)?(?:[-_][\w-]+)?)(?:[\s)]|$)', output: '\1', otherwise: unknown}], description: Version (from sysDescr).}
  filter_state: {oid: 1.3.6.1.4.1.12325.1.200.1.1.1.0, values: {0: "off", 1: running, 2: stopped}, description: Whether the packet filter runs (pfStatusRunning).}
  sessions: {oid: 1.3.6.1.4.1.12325.1.200.1.3.1.0, type: int64, description: Entries in the state table (pfStateTableCount).}
  sessions_limit: {oid: 1.3.6.1.4.1.12325.1.200.1.5.1.0, type: int64, description: Size of the state table (pfLimitsStates).}
checks:
  appliance-service: {value: filter_state, learn: value == "running", ok: running, message: "{device}: the packet filter is {value}"}
