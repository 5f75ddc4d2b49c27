kind: snmp
title: Huawei router with BGP
description: The peers of HUAWEI-BGP-VPN-MIB, which include those over IPv6 and in VRFs.
match: {has: [1.3.6.1.4.1.2011.5.25.177.1]}
tables:
  bgp_sessions:
    title: BGP sessions
    index: [instance, family, subfamily, peer:inet]
    label: address
    rows: state
    columns:
      address: {index: peer, type: string, description: Address of the peer.}
      instance: {index: instance, type: int64, description: Routing instance.}
      vrf: {oid: 1.3.6.1.4.1.2011.5.25.177.1.1.1.1.6, static: true, as: text, description: VRF (hwBgpPeerVrfName).}
      state: {oid: 1.3.6.1.4.1.2011.5.25.177.1.1.2.1.5, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (hwBgpPeerState).}
      admin_status: {oid: 1.3.6.1.4.1.2011.5.25.177.1.1.2.1.11, values: {1: stop, 2: start}, informative: true, description: Whether the session is enabled (hwBgpPeerAdminStatus).}
      remote_as: {oid: 1.3.6.1.4.1.2011.5.25.177.1.1.2.1.2, type: int64, unsigned: true, description: Autonomous system of the peer (hwBgpPeerRemoteAs).}
      repeated: {listed_in: [bgp_peers], same_as: [instance, address, state], description: Whether another row shows this peer and has its check.}
checks:
  bgp-peer:
    table: bgp_sessions
    value: state
    unless: vars.repeated
    ok_when: value == "established" || value == "idle" && vars.admin_status == "stop"
    critical_when: value != "established" && vars.admin_status != "stop"
