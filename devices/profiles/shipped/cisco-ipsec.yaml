kind: snmp
title: Cisco device with IPsec
description: The peers of CISCO-IPSEC-FLOW-MONITOR-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.9.9.171.1]}
tables:
  vpn_tunnels:
    title: VPN tunnels
    description: A peer with an IKE association. The device lists no others, so one that has lost its last is shown as down.
    label: peer
    distinct: true
    vanished: {state: down}
    # A site identifies itself by its address, and a dial-up user by a group, a name or an address behind NAT.
    filter: vars.peer != null && (vars.address == null || vars.address == vars.peer)
    columns:
      peer: {oid: 1.3.6.1.4.1.9.9.171.1.2.3.1.7, as: text, description: Identity of the peer (cikeTunRemoteValue).}
      address: {oid: 1.3.6.1.4.1.9.9.171.1.2.3.1.8, as: ip, description: Its address (cikeTunRemoteAddr).}
      state: {oid: 1.3.6.1.4.1.9.9.171.1.2.3.1.35, values: {0: down, 1: active, 2: destroy}, description: State (cikeTunStatus).}
checks:
  vpn-tunnel: {table: vpn_tunnels, value: state, learn: value == "active", ok: active, critical_when: value == "down"}
