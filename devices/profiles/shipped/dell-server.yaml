kind: snmp
title: Dell server
description: The chassis of MIB-Dell-10892, from OpenManage in the operating system. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.674.10892.1], priority: 6}
points:
  model: {oid: 1.3.6.1.4.1.674.10892.1.300.10.1.9.1, as: text, description: Model (chassisModelName).}
  serial_number: {oid: 1.3.6.1.4.1.674.10892.1.300.10.1.11.1, as: text, description: Service tag (chassisServiceTagName).}
  global_status: {oid: 1.3.6.1.4.1.674.10892.1.200.10.1.2.1, values: &status {1: other, 2: unknown, 3: ok, 4: nonCritical, 5: critical, 6: nonRecoverable, 7: absent}, description: The worst state of any part (systemStateGlobalSystemStatus).}
tables:
  server_fans:
    title: Fans
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.1.700.12.1.8, static: true, as: text, description: Name (coolingDeviceLocationName).}
      state: {oid: 1.3.6.1.4.1.674.10892.1.700.12.1.5, values: {1: other, 2: unknown, 3: ok, 4: nonCriticalUpper, 5: criticalUpper, 6: nonRecoverableUpper, 7: nonCriticalLower, 8: criticalLower, 9: nonRecoverableLower, 10: failed}, description: State (coolingDeviceStatus).}
  server_power:
    title: Power supplies
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.674.10892.1.600.12.1.8, static: true, as: text, description: Name (powerSupplyLocationName).}
      state: {oid: 1.3.6.1.4.1.674.10892.1.600.12.1.5, values: *status, description: State (powerSupplyStatus).}
health:
  fan_status: {table: server_fans, value: state, ignore: other|unknown, ok: ok, warning: nonCritical.*, failed: (critical|nonRecoverable).*|failed}
  power_supply_status: {table: server_power, value: state, ignore: other|unknown|absent, ok: ok, warning: nonCritical, failed: critical|nonRecoverable}
checks:
  overall-status: {value: global_status, ok: ok, critical_when: 'value in ["critical", "nonRecoverable"]', depends_on: [fan, power-supply, raid, disk, battery, hardware]}
