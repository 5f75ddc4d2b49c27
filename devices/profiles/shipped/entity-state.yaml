kind: snmp
title: Device that reports the state of its parts
description: From ENTITY-STATE-MIB, for any vendor.
match: {has: [1.3.6.1.2.1.131.1.1], priority: 4}
tables:
  part_states:
    title: Fans, power supplies and modules
    label: name
    rows: state
    where: {class: fan|powerSupply|module}
    unless: {class: module, name: ".*(xcvr|transceiver|SFP|GBIC).*"}
    columns:
      name: {oid: [1.3.6.1.2.1.47.1.1.1.1.7, 1.3.6.1.2.1.47.1.1.1.1.2], static: true, as: text, description: Name (entPhysicalName or entPhysicalDescr).}
      class: {oid: 1.3.6.1.2.1.47.1.1.1.1.5, static: true, values: {6: powerSupply, 7: fan, 9: module}, description: Kind (entPhysicalClass).}
      state: {oid: 1.3.6.1.2.1.131.1.1.1.3, values: {1: unknown, 2: disabled, 3: enabled, 4: testing}, description: Operational state (entStateOper).}
health:
  fan_status: {table: part_states, value: state, where: {class: fan}, ok: enabled, warning: testing, failed: disabled, fallback: true, check: {where: 'value != "unknown"'}}
  power_supply_status: {table: part_states, value: state, where: {class: powerSupply}, ok: enabled, warning: testing, failed: disabled, fallback: true, check: {where: 'value != "unknown"'}}
checks:
  hardware: {table: part_states, value: state, where: vars.class == "module", learn: value == "enabled", ok: enabled, critical_when: value == "disabled"}
