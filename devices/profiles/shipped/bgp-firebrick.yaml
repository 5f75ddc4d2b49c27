kind: snmp
title: FireBrick router with BGP
description: The peers of FIREBRICK-BGP-MIB, which include those over IPv6.
match: {has: [1.3.6.1.4.1.24693.100.179]}
tables:
  bgp_sessions:
    title: BGP sessions
    index: [peer:inet]
    label: address
    rows: state
    columns:
      address: {index: peer, type: string, description: Address of the peer.}
      state: {oid: 1.3.6.1.4.1.24693.100.179.1.1.4, values: {0: idle, 1: active, 2: openWait, 3: openSent, 4: openConfirm, 5: established, 6: closed, 7: preshutdown, 8: shutdown}, description: State of the session (fbBgpPeerState).}
      remote_as: {oid: 1.3.6.1.4.1.24693.100.179.1.1.5, type: int64, unsigned: true, description: Autonomous system of the peer (fbBgpPeerRemoteAS).}
      repeated: {listed_in: [bgp_peers], description: Whether another row shows this peer and has its check.}
checks:
  bgp-peer:
    table: bgp_sessions
    value: state
    unless: vars.repeated
    ok_when: value in ["established", "preshutdown", "shutdown"]
    critical_when: '!(value in ["established", "preshutdown", "shutdown"])'
