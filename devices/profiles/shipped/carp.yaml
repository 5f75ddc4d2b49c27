kind: snmp
title: OpenBSD with CARP
description: From OPENBSD-CARP-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.30155.6.2.2]}
tables:
  carp_interfaces:
    title: CARP interfaces
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.30155.6.2.2.1.2, as: text, description: Name (carpIfDescr).}
      state: {oid: 1.3.6.1.4.1.30155.6.2.2.1.7, values: {0: init, 1: backup, 2: master}, description: State (carpIfState).}
checks:
  redundancy: {table: carp_interfaces, value: state, learn: value != "init", ok: master|backup}
