kind: snmp
title: Cumulus Linux switch with BGP
description: The peers of CUMULUS-BGPVRF-MIB or the older CUMULUS-BGPUN-MIB, which include those over IPv6 and in VRFs.
match: {has: [1.3.6.1.4.1.40310]}
tables:
  bgp_sessions:
    title: BGP sessions
    label: address
    columns:
      address: {oid: [1.3.6.1.4.1.40310.7.3.1.1.7, 1.3.6.1.4.1.40310.4.3.1.1.7], type: string, description: Address of the peer (bgpPeerRemoteAddr).}
      state: {oid: [1.3.6.1.4.1.40310.7.3.1.1.2, 1.3.6.1.4.1.40310.4.3.1.1.2], values: {1: idle, 2: connect, 3: active, 4: opensent, 5: openconfirm, 6: established}, description: State of the session (bgpPeerState).}
      admin_status: {oid: [1.3.6.1.4.1.40310.7.3.1.1.3, 1.3.6.1.4.1.40310.4.3.1.1.3], values: {1: stop, 2: start}, informative: true, description: Whether the session is enabled (bgpPeerAdminStatus).}
      remote_as: {oid: [1.3.6.1.4.1.40310.7.3.1.1.9, 1.3.6.1.4.1.40310.4.3.1.1.9], type: int64, unsigned: true, description: Autonomous system of the peer (bgpPeerRemoteAs).}
      repeated: {listed_in: [bgp_peers], description: Whether another row shows this peer and has its check.}
checks:
  bgp-peer:
    table: bgp_sessions
    value: state
    unless: vars.repeated
    ok_when: value == "established" || value == "idle" && vars.admin_status == "stop"
    critical_when: value != "established" && vars.admin_status != "stop"
