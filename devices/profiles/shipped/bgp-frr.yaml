kind: snmp
title: Router that runs FRRouting
description: The peers of BGP4V2-MIB, which include those over IPv6.
match: {has: [1.3.6.1.3.5.1]}
tables:
  bgp_sessions:
    title: BGP sessions
    label: address
    rows: state
    columns:
      address: {oid: 1.3.6.1.3.5.1.1.2.1.5, as: ip, description: Address of the peer (bgp4V2PeerRemoteAddr).}
      state: {oid: 1.3.6.1.3.5.1.1.2.1.13, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (bgp4V2PeerState).}
      admin_status: {oid: 1.3.6.1.3.5.1.1.2.1.12, values: {1: halted, 2: running}, informative: true, description: Whether the session is enabled (bgp4V2PeerAdminStatus).}
      remote_as: {oid: 1.3.6.1.3.5.1.1.2.1.10, type: int64, unsigned: true, description: Autonomous system of the peer (bgp4V2PeerRemoteAs).}
      repeated: {listed_in: [bgp_peers], description: Whether another row shows this peer and has its check.}
checks:
  bgp-peer:
    table: bgp_sessions
    value: state
    unless: vars.repeated
    ok_when: value == "established" || value == "idle" && vars.admin_status == "halted"
    critical_when: value != "established" && vars.admin_status != "halted"
