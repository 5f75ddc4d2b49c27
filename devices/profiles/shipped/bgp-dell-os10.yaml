kind: snmp
title: Dell OS10 switch with BGP
description: The peers of DELLEMC-OS10-BGP4V2-MIB, which include those over IPv6 and in VRFs.
match: {has: [1.3.6.1.4.1.674.11000.5000.200.1]}
tables:
  bgp_sessions:
    title: BGP sessions
    index: [instance, peer:inet]
    label: address
    rows: state
    columns:
      address: {index: peer, type: string, description: Address of the peer.}
      instance: {index: instance, type: int64, description: Routing instance.}
      state: {oid: 1.3.6.1.4.1.674.11000.5000.200.1.1.2.1.13, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (os10bgp4V2PeerState).}
      admin_status: {oid: 1.3.6.1.4.1.674.11000.5000.200.1.1.2.1.12, values: {1: halted, 2: running}, informative: true, description: Whether the session is enabled (os10bgp4V2PeerAdminStatus).}
      remote_as: {oid: 1.3.6.1.4.1.674.11000.5000.200.1.1.2.1.10, type: int64, unsigned: true, description: Autonomous system of the peer (os10bgp4V2PeerRemoteAs).}
      repeated: {listed_in: [bgp_peers], description: Whether another row shows this peer and has its check.}
checks:
  # OS10 calls established sessions halted too, so only one that has never been up counts as shut down.
  bgp-peer:
    table: bgp_sessions
    value: state
    learn: value == "established" || vars.admin_status == "running"
    unless: vars.repeated
    ok: established
    critical_when: value != "established"
