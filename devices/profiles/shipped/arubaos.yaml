kind: snmp
title: HPE Aruba wireless device
description: The model and version of a controller or access point, also under other brands.
match: {sys_descr: ['^(ArubaOS|AOS-\w+) \(MODEL: '], priority: 12}
points:
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'MODEL: ([^)]+)', output: '\1', otherwise: unknown}], description: Model (from sysDescr).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'Version (\S+)', output: '\1', otherwise: unknown}], description: Version (from sysDescr).}
