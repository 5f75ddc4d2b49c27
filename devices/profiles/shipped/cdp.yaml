kind: snmp
title: Device with CDP
description: The neighbours of a device that speaks the Cisco Discovery Protocol (CISCO-CDP-MIB).
match: {has: [1.3.6.1.4.1.9.9.23.1]}
points:
  cdp_name: {oid: 1.3.6.1.4.1.9.9.23.1.3.4.0, type: string, description: Device ID that the device announces (cdpGlobalDeviceId).}
tables:
  cdp_neighbours:
    title: CDP neighbours
    description: A neighbour, as it describes itself by CDP.
    index: [if_index, number]
    label: device_id
    rows: device_id
    columns:
      interface_index: {index: if_index, type: int64, description: Index of the local interface (cdpCacheIfIndex).}
      device_id: {oid: 1.3.6.1.4.1.9.9.23.1.2.1.1.6, type: string, description: "Name, serial number or MAC address of the neighbour (cdpCacheDeviceId)."}
      address: {oid: 1.3.6.1.4.1.9.9.23.1.2.1.1.4, as: ip, description: Address of the neighbour (cdpCacheAddress).}
      remote_port: {oid: 1.3.6.1.4.1.9.9.23.1.2.1.1.7, type: string, description: Port of the neighbour (cdpCacheDevicePort).}
      platform: {oid: 1.3.6.1.4.1.9.9.23.1.2.1.1.8, as: text, description: Model of the neighbour (cdpCachePlatform).}
