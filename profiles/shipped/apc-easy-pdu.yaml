kind: snmp
title: Easy or Advanced rack PDU by APC
description: Only their model, serial number and version, from PowerNet-MIB.
match: {sys_object_id: [1.3.6.1.4.1.318.1.3.4.9, 1.3.6.1.4.1.318.1.1.32], priority: 11}
points:
  model: {oid: [1.3.6.1.4.1.318.1.1.30.2.1.1.4.1, 1.3.6.1.4.1.318.1.1.32.1.2.1.11.1], as: text, description: Model of the first unit (ePDUDeviceStatusModelNumber).}
  serial_number: {oid: [1.3.6.1.4.1.318.1.1.30.2.1.1.5.1, 1.3.6.1.4.1.318.1.1.32.1.2.1.12.1], as: text, description: Serial number of the first unit.}
  software_version: {oid: [1.3.6.1.4.1.318.1.1.30.2.1.1.3.1, 1.3.6.1.4.1.318.1.1.32.1.2.1.14.1], as: text, description: Firmware of the first unit.}
