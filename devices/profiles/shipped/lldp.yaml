kind: snmp
title: Device with LLDP
description: The neighbours of a switch, router or server (LLDP-MIB).
match: {has: [1.0.8802.1.1.2.1.3]}
points:
  lldp_chassis: {oid: 1.0.8802.1.1.2.1.3.2.0, type: string, description: Chassis ID that the device announces (lldpLocChassisId).}
  lldp_name: {oid: 1.0.8802.1.1.2.1.3.3.0, as: text, description: System name that the device announces (lldpLocSysName).}
tables:
  neighbours:
    title: Neighbours
    description: A neighbour, as it describes itself by LLDP.
    index: [time_mark, port, number]
    label: system_name
    rows: chassis
    columns:
      port: {index: port, type: int64, description: Local port.}
      port_name: {oid: 1.0.8802.1.1.2.1.3.7.1.4, by: port, as: text, description: Description of the local port (lldpLocPortDesc).}
      system_name: {oid: 1.0.8802.1.1.2.1.4.1.1.9, as: text, description: System name of the neighbour (lldpRemSysName).}
      system_description: {oid: 1.0.8802.1.1.2.1.4.1.1.10, as: text, description: System description of the neighbour (lldpRemSysDesc).}
      chassis: {oid: 1.0.8802.1.1.2.1.4.1.1.5, type: string, description: Chassis ID of the neighbour (lldpRemChassisId).}
      remote_port: {oid: 1.0.8802.1.1.2.1.4.1.1.7, type: string, description: Port ID of the neighbour (lldpRemPortId).}
      remote_port_description: {oid: 1.0.8802.1.1.2.1.4.1.1.8, as: text, description: Description of the neighbour's port (lldpRemPortDesc).}
      port_id: {oid: 1.0.8802.1.1.2.1.3.7.1.3, by: port, type: string, description: ID of the local port (lldpLocPortId).}
      number: {index: number, type: int64, description: Number of the neighbour on its port (lldpRemIndex).}
  neighbour_addresses:
    title: Addresses of neighbours
    description: A management address that a neighbour announces by LLDP.
    index: [time_mark, port, number, address:inet]
    label: address
    columns:
      address: {index: address, type: string, description: Management address (lldpRemManAddr).}
      port: {index: port, type: int64, description: Local port.}
      number: {index: number, type: int64, description: Number of the neighbour on its port (lldpRemIndex).}
      numbering: {oid: 1.0.8802.1.1.2.1.4.2.1.3, values: {1: unknown, 2: ifIndex, 3: systemPortNumber}, informative: true, description: How the neighbour numbers the interface of this address (lldpRemManAddrIfSubtype).}
