kind: snmp
title: Nokia SR OS router with BGP
description: The peers of TIMETRA-BGP-MIB, which include those over IPv6 and in VRFs.
match: {has: [1.3.6.1.4.1.6527.3.1.2.14.4]}
tables:
  bgp_sessions:
    title: BGP sessions
    index: [instance, peer:inet]
    label: address
    rows: state
    columns:
      address: {index: peer, type: string, description: Address of the peer.}
      instance: {index: instance, type: int64, description: Routing instance.}
      state: {oid: 1.3.6.1.4.1.6527.3.1.2.14.4.7.1.59, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (tBgpPeerNgConnState).}
      admin_status: {oid: 1.3.6.1.4.1.6527.3.1.2.14.4.7.1.6, values: {1: stop, 2: start}, informative: true, description: Whether the session is enabled (tBgpPeerNgShutdown).}
      remote_as: {oid: 1.3.6.1.4.1.6527.3.1.2.14.4.7.1.66, type: int64, unsigned: true, description: Autonomous system of the peer (tBgpPeerNgPeerAS4Byte).}
      repeated: {listed_in: [bgp_peers], description: Whether another row shows this peer and has its check.}
checks:
  bgp-peer:
    table: bgp_sessions
    value: state
    unless: vars.repeated
    ok_when: value == "established" || value == "idle" && vars.admin_status == "stop"
    critical_when: value != "established" && vars.admin_status != "stop"
