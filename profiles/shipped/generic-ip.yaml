kind: snmp
title: Device with a network stack
description: Counters of IP, TCP and UDP, for any vendor.
match: {has: [1.3.6.1.2.1.4, 1.3.6.1.2.1.11], priority: 1}
points:
  ip_forwarding: {oid: 1.3.6.1.2.1.4.1.0, values: {1: forwarding, 2: notForwarding}, description: Whether it is a router (ipForwarding).}
  ip_in_rate: {oid: 1.3.6.1.2.1.4.3.0, rate: true, unit: 1/s, description: Packets of IPv4 received in a second (ipInReceives).}
  ip_forwarded_rate: {oid: 1.3.6.1.2.1.4.6.0, rate: true, unit: 1/s, description: Packets of IPv4 forwarded in a second (ipForwDatagrams).}
  ip_out_rate: {oid: 1.3.6.1.2.1.4.10.0, rate: true, unit: 1/s, description: Packets of IPv4 of its own sent in a second (ipOutRequests).}
  ip_in_discard_rate: {oid: 1.3.6.1.2.1.4.8.0, rate: true, unit: 1/s, description: Received packets of IPv4 that were dropped in a second (ipInDiscards).}
  tcp_connections: {oid: 1.3.6.1.2.1.6.9.0, type: int64, description: Connections of TCP that are open (tcpCurrEstab).}
  tcp_retransmission_rate: {oid: 1.3.6.1.2.1.6.12.0, rate: true, unit: 1/s, description: Segments of TCP sent again in a second (tcpRetransSegs).}
  udp_in_rate: {oid: 1.3.6.1.2.1.7.1.0, rate: true, unit: 1/s, description: Datagrams of UDP received in a second (udpInDatagrams).}
  udp_out_rate: {oid: 1.3.6.1.2.1.7.4.0, rate: true, unit: 1/s, description: Datagrams of UDP sent in a second (udpOutDatagrams).}
tables:
  addresses:
    title: Addresses
    description: An IPv4 address of the device.
    index: [address:ip]
    label: address
    columns:
      address: {index: address, type: string}
      interface_index: {oid: 1.3.6.1.2.1.4.20.1.2, type: int64, description: The interface that has it (ipAdEntIfIndex).}
      interface: {oid: 1.3.6.1.2.1.2.2.1.2, by: interface_index, as: text, description: What that interface is (ifDescr).}
      netmask: {oid: 1.3.6.1.2.1.4.20.1.3, type: string, description: Its netmask (ipAdEntNetMask).}
