kind: snmp
title: Palo Alto Networks firewall
description: From PAN-COMMON-MIB, HOST-RESOURCES-MIB and ENTITY-SENSOR-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.25461.2.1.2], priority: 13}
options: {with: [host-resources, entity-sensors]}
points:
  software_version: {oid: 1.3.6.1.4.1.25461.2.1.2.1.1.0, as: text, description: PAN-OS version (panSysSwVersion).}
  chassis_serial_number: {oid: 1.3.6.1.4.1.25461.2.1.2.1.3.0, as: text, description: Serial number (panSysSerialNumber).}
  ha_state: {oid: 1.3.6.1.4.1.25461.2.1.2.1.11.0, as: text, description: High-availability state (panSysHAState).}
  sessions: {oid: 1.3.6.1.4.1.25461.2.1.2.3.3.0, type: int64, description: Active sessions (panSessionActive).}
  sessions_percent: {oid: 1.3.6.1.4.1.25461.2.1.2.3.1.0, type: float64, unit: "%", min: 0, max: 100, description: Session table in use (panSessionUtilization).}
