kind: snmp
title: Dell SmartFabric OS10 switch
description: From DELLEMC-OS10-CHASSIS-MIB and HOST-RESOURCES-MIB.
match: {has: [1.3.6.1.4.1.674.11000.5000.100.4], priority: 13}
options: {with: [generic-switch, host-resources]}
points:
  model: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.1.4.1.3.1.1, type: string, preprocess: [{regex: '^(\S+)', output: '\1'}], description: Model (from os10CardDescription).}
  serial_number: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.1.3.1.7.1, as: text, description: Serial number (os10ChassisServiceTag).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'OS Version: (\d[\w.]*\w)', output: '\1'}], description: Software version (from sysDescr).}
tables:
  stack_units:
    title: Chassis
    columns:
      temperature: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.1.3.1.11, type: float64, unit: °C, description: Temperature (os10ChassisTemp).}
  chassis_fans:
    title: Fans
    columns:
      state: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.2.3.1.7, values: &states {1: up, 2: down, 3: testing, 4: unknown, 5: dormant, 6: notPresent, 7: lowerLayerDown, 8: failed}, description: State (os10FanOperStatus).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.2.1.1.4, values: {1: up, 2: down, 3: testing, 4: unknown, 5: dormant, 6: notPresent, 7: lowerLayerDown, 8: failed}, description: State (os10PowerSupplyOperStatus).}
  fan_trays:
    title: Fan trays
    columns:
      state: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.2.2.1.4, values: *states, description: State (os10FanTrayOperStatus).}
  cards:
    title: Cards
    index: [chassis, card]
    columns:
      state: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.1.4.1.4, values: {1: ready, 2: cardMisMatch, 3: cardProblem, 4: diagMode, 5: cardAbsent, 6: offline}, description: State (os10CardStatus).}
health:
  temperature: {table: stack_units, value: temperature}
  fan_status:
    - {table: chassis_fans, value: state, ignore: notPresent, ok: up|dormant, warning: testing, failed: down|lowerLayerDown|failed, check: {where: 'value != "unknown"'}}
    - {table: fan_trays, value: state, ignore: notPresent, ok: up|dormant, warning: testing, failed: down|lowerLayerDown|failed, fallback: true, check: {where: 'value != "unknown"'}}
  power_supply_status: {table: chassis_power, value: state, ignore: notPresent, ok: up|dormant, warning: testing, failed: down|lowerLayerDown|failed, check: {where: 'value != "unknown"'}}
checks:
  hardware: {table: cards, value: state, learn: value != "cardAbsent", ok: ready, critical_when: 'value in ["cardProblem", "cardAbsent"]'}
