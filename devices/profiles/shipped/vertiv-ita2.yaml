kind: snmp
title: Vertiv Liebert ITA2 UPS
description: From VERTIV-ITA2-MIB.
match: {sys_object_id: [1.3.6.1.4.1.13400.2.54], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.13400.2.54.1.2.0, as: text, description: Model (identModel).}
  serial_number: {oid: 1.3.6.1.4.1.13400.2.54.1.3.0, type: string, description: Serial number (identIndex).}
  system_status: {oid: 1.3.6.1.4.1.13400.2.54.2.1.1.0, values: {0: normal, 1: warning, 2: critical}, description: The worst active alarm (systemStatus).}
  power_source: {oid: 1.3.6.1.4.1.13400.2.54.2.1.2.0, values: {0: none, 1: normal, 2: battery, 3: bypass, 4: mainsAndBattery}, description: Where the power comes from (upsOutputSource).}
  output_load: {oid: 1.3.6.1.4.1.13400.2.54.2.3.14.0, type: float64, scale: 0.1, unit: "%", no_value: &none [65535], description: Load of the first phase as a share of the rating (outputLoadA).}
  battery_runtime: {oid: 1.3.6.1.4.1.13400.2.54.2.5.7.0, type: duration, scale: 6, no_value: *none, description: Remaining run time (batteryRemainsTime).}
  battery_temperature: {oid: 1.3.6.1.4.1.13400.2.54.2.5.8.0, type: float64, scale: 0.1, unit: °C, no_value: *none, description: Battery temperature (batteryTemperature).}
  battery_charge: {oid: 1.3.6.1.4.1.13400.2.54.2.5.10.0, type: float64, unit: "%", no_value: *none, description: Remaining charge (batteryCapacity).}
health:
  temperature: {value: battery_temperature, fallback: true, check: {warning: 45, critical: 55}}
  battery_charge: {value: battery_charge}
  battery_runtime: {value: battery_runtime}
  on_battery: {value: power_source, "true": battery|mainsAndBattery, "false": .*}
checks:
  overall-status: {value: system_status, ok: normal, critical_when: value == "critical", depends_on: [ups-on-battery, ups-output, ups-load, temperature]}
  ups-output: {value: power_source, fallback: true, ok: normal|battery|mainsAndBattery, critical_when: value == "none"}
  ups-load: {value: output_load, fallback: true}
