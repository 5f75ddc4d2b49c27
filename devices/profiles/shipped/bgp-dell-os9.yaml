kind: snmp
title: Dell OS9 switch with BGP
description: The peers of DELL-NETWORKING-BGP4-V2-MIB, which include those over IPv6 and in VRFs. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.6027.20.1.2]}
tables:
  bgp_sessions:
    title: BGP sessions
    label: address
    rows: state
    columns:
      address: {oid: 1.3.6.1.4.1.6027.20.1.2.1.1.1.12, as: ip, description: Address of the peer (dellNetBgpM2PeerRemoteAddr).}
      state: {oid: 1.3.6.1.4.1.6027.20.1.2.1.1.1.3, values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (dellNetBgpM2PeerState).}
      admin_status: {oid: 1.3.6.1.4.1.6027.20.1.2.1.1.1.4, values: {1: halted, 2: running}, informative: true, description: Whether the session is enabled (dellNetBgpM2PeerStatus).}
      remote_as: {oid: 1.3.6.1.4.1.6027.20.1.2.1.1.1.14, type: int64, unsigned: true, description: Autonomous system of the peer (dellNetBgpM2PeerRemoteAs).}
      repeated: {listed_in: [bgp_peers], description: Whether another row shows this peer and has its check.}
checks:
  bgp-peer:
    table: bgp_sessions
    value: state
    unless: vars.repeated
    ok_when: value == "established" || value == "idle" && vars.admin_status == "halted"
    critical_when: value != "established" && vars.admin_status != "halted"
