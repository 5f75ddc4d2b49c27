kind: snmp
title: Juniper router with BGP
description: The peers of BGP4-V2-MIB-JUNIPER, which include those over IPv6 and in VRFs.
match: {has: [1.3.6.1.4.1.2636.5.1.1]}
tables:
  bgp_sessions:
    title: BGP sessions
    index: [instance, addresses:rest]
    label: address
    rows: state
    columns:
      address: {oid: 1.3.6.1.4.1.2636.5.1.1.2.1.1.1.11, as: ip, description: Address of the peer (jnxBgpM2PeerRemoteAddr).}
      instance: {index: instance, type: int64, description: Routing instance.}
      state: {oid: 1.3.6.1.4.1.2636.5.1.1.2.1.1.1.2, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (jnxBgpM2PeerState).}
      admin_status: {oid: 1.3.6.1.4.1.2636.5.1.1.2.1.1.1.3, values: {1: halted, 2: running}, informative: true, description: Whether the session is enabled (jnxBgpM2PeerStatus).}
      remote_as: {oid: 1.3.6.1.4.1.2636.5.1.1.2.1.1.1.13, type: int64, unsigned: true, description: Autonomous system of the peer (jnxBgpM2PeerRemoteAs).}
      repeated: {listed_in: [bgp_peers], description: Whether another row shows this peer and has its check.}
checks:
  bgp-peer:
    table: bgp_sessions
    value: state
    unless: vars.repeated
    ok_when: value == "established" || value == "idle" && vars.admin_status == "halted"
    critical_when: value != "established" && vars.admin_status != "halted"
