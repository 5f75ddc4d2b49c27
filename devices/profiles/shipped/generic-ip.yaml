kind: snmp
title: Device with a network stack
description: Counters of IP, TCP and UDP, for any vendor.
match: {has: [1.3.6.1.2.1.4], priority: 1}
points:
  ip_forwarding: {oid: 1.3.6.1.2.1.4.1.0, values: {1: forwarding, 2: notForwarding}, informative: true, description: Whether it is a router (ipForwarding).}
  ip_in_rate: {oid: 1.3.6.1.2.1.4.3.0, rate: true, unit: 1/s, description: IPv4 packets received per second (ipInReceives).}
  ip_forwarded_rate: {oid: 1.3.6.1.2.1.4.6.0, rate: true, unit: 1/s, description: IPv4 packets forwarded per second (ipForwDatagrams).}
  ip_out_rate: {oid: 1.3.6.1.2.1.4.10.0, rate: true, unit: 1/s, description: Locally generated IPv4 packets sent per second (ipOutRequests).}
  ip_in_discard_rate: {oid: 1.3.6.1.2.1.4.8.0, rate: true, unit: 1/s, description: Inbound IPv4 packets dropped per second (ipInDiscards).}
  tcp_connections: {oid: 1.3.6.1.2.1.6.9.0, type: int64, description: Established TCP connections (tcpCurrEstab).}
  tcp_retransmission_rate: {oid: 1.3.6.1.2.1.6.12.0, rate: true, unit: 1/s, description: TCP segments retransmitted per second (tcpRetransSegs).}
  udp_in_rate: {oid: 1.3.6.1.2.1.7.1.0, rate: true, unit: 1/s, description: UDP datagrams received per second (udpInDatagrams).}
  udp_out_rate: {oid: 1.3.6.1.2.1.7.4.0, rate: true, unit: 1/s, description: UDP datagrams sent per second (udpOutDatagrams).}
tables:
  addresses:
    title: Addresses
    description: An IPv4 address of the device.
    index: [address:ip]
    label: address
    columns:
      address: {index: address, type: string}
      interface_index: {oid: 1.3.6.1.2.1.4.20.1.2, type: int64, description: Index of its interface (ipAdEntIfIndex).}
      interface: {oid: 1.3.6.1.2.1.2.2.1.2, by: interface_index, static: true, as: text, description: Description of its interface (ifDescr).}
      netmask: {oid: 1.3.6.1.2.1.4.20.1.3, type: string, description: Netmask (ipAdEntNetMask).}
  ipv6_addresses:
    title: IPv6 addresses
    description: An IPv6 address of the device.
    index: [address:inet]
    label: address
    where: {address: ".*:.*"}
    columns:
      address: {index: address, type: string}
      interface_index: {oid: 1.3.6.1.2.1.4.34.1.3, type: int64, description: Index of its interface (ipAddressIfIndex).}
      interface: {oid: 1.3.6.1.2.1.2.2.1.2, by: interface_index, static: true, as: text, description: Description of its interface (ifDescr).}
