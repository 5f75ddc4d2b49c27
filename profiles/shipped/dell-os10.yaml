kind: snmp
title: Dell SmartFabric OS10 switch
description: From DELLEMC-OS10-CHASSIS-MIB and HOST-RESOURCES-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.674.11000.5000.100.4], priority: 13}
options: {with: [generic-switch, host-resources]}
tables:
  stack_units:
    title: Chassis
    columns:
      temperature: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.1.3.1.11, type: float64, unit: °C, description: Temperature (os10ChassisTemp).}
  chassis_fans:
    title: Fans
    columns:
      state: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.2.3.1.7, values: {1: up, 2: down, 3: testing, 4: unknown, 5: dormant, 6: notPresent, 7: lowerLayerDown, 8: failed}, description: State (os10FanOperStatus).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.674.11000.5000.100.4.1.2.1.1.4, values: {1: up, 2: down, 3: testing, 4: unknown, 5: dormant, 6: notPresent, 7: lowerLayerDown, 8: failed}, description: State (os10PowerSupplyOperStatus).}
health:
  temperature: {table: stack_units, value: temperature}
  fan_status: {table: chassis_fans, value: state, ignore: notPresent, ok: up|dormant, warning: testing, failed: down|lowerLayerDown|failed}
  power_supply_status: {table: chassis_power, value: state, ignore: notPresent, ok: up|dormant, warning: testing, failed: down|lowerLayerDown|failed}
