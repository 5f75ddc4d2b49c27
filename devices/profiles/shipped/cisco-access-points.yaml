kind: snmp
title: Cisco wireless controller
description: The access points of an AireOS or Catalyst 9800 controller, from AIRESPACE-WIRELESS-MIB.
match: {has: [1.3.6.1.4.1.14179.2]}
tables:
  wireless_access_points:
    title: Access points
    description: An access point. The controller forgets one that has left, and it is then shown as gone.
    index: [address:mac]
    label: name
    rows: state
    vanished: {state: gone}
    columns:
      name: {oid: 1.3.6.1.4.1.14179.2.2.1.1.3, static: true, as: text, description: Name (bsnAPName).}
      model: {oid: 1.3.6.1.4.1.14179.2.2.1.1.16, static: true, as: text, description: Model (bsnAPModel).}
      state: {oid: 1.3.6.1.4.1.14179.2.2.1.1.6, values: {0: gone, 1: associated, 2: disassociating, 3: downloading}, description: State (bsnAPOperationStatus).}
checks:
  access-point: {table: wireless_access_points, value: state, learn: value == "associated", ok: associated|downloading}
