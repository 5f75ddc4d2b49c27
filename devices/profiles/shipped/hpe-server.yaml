kind: snmp
title: HPE server
description: Its model and serial number, from CPQSINFO-MIB.
match: {has: [1.3.6.1.4.1.232.2.2], priority: 5}
points:
  model: {oid: 1.3.6.1.4.1.232.2.2.4.2.0, as: text, description: Model (cpqSiProductName).}
  serial_number: {oid: 1.3.6.1.4.1.232.2.2.2.1.0, as: text, description: Serial number (cpqSiSysSerialNum).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'Integrated Lights-Out \d* ?(\d+\.\d+)', output: '\1'}], description: Firmware of the iLO (from sysDescr).}
