kind: snmp
title: Arista switch with BGP
description: The peers of ARISTA-BGP4V2-MIB, which include those over IPv6 and in VRFs.
match: {has: [1.3.6.1.4.1.30065.4.1]}
tables:
  bgp_sessions:
    title: BGP sessions
    index: [instance, peer:inet]
    label: address
    rows: state
    columns:
      address: {index: peer, type: string, description: Address of the peer.}
      instance: {index: instance, type: int64, description: Routing instance.}
      state: {oid: 1.3.6.1.4.1.30065.4.1.1.2.1.13, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (aristaBgp4V2PeerState).}
      admin_status: {oid: 1.3.6.1.4.1.30065.4.1.1.2.1.12, values: {1: halted, 2: running}, informative: true, description: Whether the session is enabled (aristaBgp4V2PeerAdminStatus).}
      remote_as: {oid: 1.3.6.1.4.1.30065.4.1.1.2.1.10, type: int64, unsigned: true, description: Autonomous system of the peer (aristaBgp4V2PeerRemoteAs).}
      repeated: {listed_in: [bgp_peers], description: Whether another row shows this peer and has its check.}
checks:
  bgp-peer:
    table: bgp_sessions
    value: state
    unless: vars.repeated
    ok_when: value == "established" || value == "idle" && vars.admin_status == "halted"
    critical_when: value != "established" && vars.admin_status != "halted"
