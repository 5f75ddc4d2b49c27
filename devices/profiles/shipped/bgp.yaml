kind: snmp
title: Router with BGP
description: The IPv4 peers of BGP4-MIB, for any vendor.
match: {has: [1.3.6.1.2.1.15]}
tables:
  bgp_peers:
    title: BGP peers
    description: A configured BGP peer.
    index: [peer:ip]
    label: address
    rows: state
    columns:
      address: {index: peer, type: string, description: Address of the peer.}
      state: {oid: 1.3.6.1.2.1.15.3.1.2, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (bgpPeerState).}
      admin_status: {oid: 1.3.6.1.2.1.15.3.1.3, values: {1: stop, 2: start}, informative: true, description: Whether the session is enabled (bgpPeerAdminStatus).}
      remote_as: {oid: 1.3.6.1.2.1.15.3.1.9, type: int64, unsigned: true, description: Autonomous system of the peer (bgpPeerRemoteAs).}
      last_error: {oid: 1.3.6.1.2.1.15.3.1.14, as: hex, description: Code and subcode of the last error (bgpPeerLastError).}
      establishments: {oid: 1.3.6.1.2.1.15.3.1.15, type: int64, description: Times that the session was established (bgpPeerFsmEstablishedTransitions).}
      unchanged_for: {oid: 1.3.6.1.2.1.15.3.1.16, type: duration, description: Time since the session was established or lost (bgpPeerFsmEstablishedTime).}
checks:
  bgp-peer: {table: bgp_peers, value: state, unless: vars.admin_status == "stop", ok: established, critical_when: value != "established"}
