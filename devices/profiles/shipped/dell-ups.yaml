kind: snmp
title: Dell UPS
description: From DELL-SNMP-UPS-MIB. Its battery and output are in UPS-MIB.
match: {sys_object_id: [1.3.6.1.4.1.674.10902.2], priority: 13}
points:
  model: {oid: 1.3.6.1.4.1.674.10902.2.100.1.0, as: text, description: Model (productIDDisplayName).}
  serial_number: {oid: 1.3.6.1.4.1.674.10902.2.120.1.2.0, as: text, description: Serial number (physicalIdentSerialNumber).}
  software_version: {oid: 1.3.6.1.4.1.674.10902.2.100.4.0, as: text, description: Firmware (productIDVersion).}
  global_status: {oid: 1.3.6.1.4.1.674.10902.2.110.1.0, values: {1: other, 2: unknown, 3: ok, 4: nonCritical, 5: critical, 6: nonRecoverable}, description: Overall status (productStatusGlobalStatus).}
checks:
  overall-status: {value: global_status, ok: ok, critical_when: 'value in ["critical", "nonRecoverable"]', depends_on: [ups-on-battery, battery, ups-output, ups-load, temperature, hardware]}
