kind: snmp
title: Cisco router with BGP
description: The peers of CISCO-BGP4-MIB, which include those over IPv6 and in VRFs.
match: {has: [1.3.6.1.4.1.9.9.187.1]}
tables:
  bgp_sessions:
    title: BGP sessions
    index: [peer:inet]
    label: address
    rows: state
    columns:
      address: {index: peer, type: string, description: Address of the peer.}
      state: {oid: 1.3.6.1.4.1.9.9.187.1.2.5.1.3, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (cbgpPeer2State).}
      admin_status: {oid: 1.3.6.1.4.1.9.9.187.1.2.5.1.4, values: {1: stop, 2: start}, informative: true, description: Whether the session is enabled (cbgpPeer2AdminStatus).}
      remote_as: {oid: 1.3.6.1.4.1.9.9.187.1.2.5.1.11, type: int64, unsigned: true, description: Autonomous system of the peer (cbgpPeer2RemoteAs).}
      repeated: {listed_in: [bgp_peers], description: Whether another row shows this peer and has its check.}
  bgp_vrf_sessions:
    title: BGP sessions by VRF
    index: [instance, peer:inet]
    label: address
    rows: state
    columns:
      address: {index: peer, type: string, description: Address of the peer.}
      vrf: {oid: 1.3.6.1.4.1.9.9.187.1.2.9.1.4, static: true, as: text, description: VRF (cbgpPeer3VrfName).}
      state: {oid: 1.3.6.1.4.1.9.9.187.1.2.9.1.5, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (cbgpPeer3State).}
      admin_status: {oid: 1.3.6.1.4.1.9.9.187.1.2.9.1.6, values: {1: stop, 2: start}, informative: true, description: Whether the session is enabled (cbgpPeer3AdminStatus).}
      remote_as: {oid: 1.3.6.1.4.1.9.9.187.1.2.9.1.13, type: int64, unsigned: true, description: Autonomous system of the peer (cbgpPeer3RemoteAs).}
      repeated: {listed_in: [bgp_peers, bgp_sessions], description: Whether another row shows this peer and has its check.}
checks:
  bgp-peer:
    - table: bgp_sessions
      value: state
      unless: vars.repeated
      ok_when: value == "established" || value == "idle" && vars.admin_status == "stop"
      critical_when: value != "established" && vars.admin_status != "stop"
    - table: bgp_vrf_sessions
      value: state
      unless: vars.repeated
      ok_when: value == "established" || value == "idle" && vars.admin_status == "stop"
      critical_when: value != "established" && vars.admin_status != "stop"
