kind: snmp
title: Vertiv Liebert UPS
description: From LIEBERT-GP-POWER-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.476.1.42.3.5.1], priority: 13}
points:
  battery_charge: {oid: 1.3.6.1.4.1.476.1.42.3.5.1.19.0, type: float64, unit: "%", min: 0, max: 100, description: Remaining charge (lgpPwrBatteryCapacity).}
  battery_runtime: {oid: 1.3.6.1.4.1.476.1.42.3.5.1.18.0, type: duration, scale: 60, min: 0, max: 3932040, description: "Remaining run time; 65535 minutes mean that it is unknown (lgpPwrBatteryTimeRemaining)."}
  battery_capacity_status: {oid: 1.3.6.1.4.1.476.1.42.3.5.1.26.0, values: {1: unknown, 2: batteryNormal, 3: batteryLow, 4: batteryDepleted}, description: State of the charge (lgpPwrBatteryCapacityStatus).}
  power_source: {oid: 1.3.6.1.4.1.476.1.42.3.5.3.55.0, values: {1: other, 2: none, 3: normal, 4: bypass, 5: battery, 6: booster, 7: reducer}, description: Where the power comes from (lgpPwrStateUpsOutputSource).}
health:
  battery_charge: {value: battery_charge}
  battery_runtime: {value: battery_runtime}
  battery_health: {value: battery_capacity_status, ignore: unknown, ok: batteryNormal, warning: batteryLow, failed: batteryDepleted}
  on_battery: {value: power_source, ignore: other, "true": battery, "false": .*}
checks:
  ups-output: {value: power_source, fallback: true, ok: normal|battery|booster|reducer, critical_when: 'value == "none"'}
