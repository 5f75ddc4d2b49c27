kind: snmp
title: Juniper device with IPsec
description: From JUNIPER-IPSEC-FLOW-MON-MIB and JUNIPER-JS-IPSEC-VPN-MIB. Not tried against a recording of a real device.
match: {has: [1.3.6.1.4.1.2636.3.52.1]}
tables:
  vpn_tunnels:
    title: VPN tunnels
    description: An IPsec tunnel to a peer with a fixed address. The device lists only those that are up, so one that goes is shown as down.
    index: [peer:inet, tunnel]
    label: peer
    rows: state
    distinct: true
    vanished: {state: down}
    unless: {state: dialUp}
    columns:
      peer: {index: peer, type: string, description: Remote gateway.}
      name: {oid: 1.3.6.1.4.1.2636.3.52.1.2.2.1.27, as: text, description: Name (jnxIpSecTunMonVpnName).}
      state: {oid: 1.3.6.1.4.1.2636.3.52.1.2.2.1.9, values: {-1: down, 0: listed, 1: up, 2: dialUp}, description: "Up if it is listed with a static peer (jnxIpSecTunMonRemotePeerType)."}
      monitor: {oid: 1.3.6.1.4.1.2636.3.39.1.5.1.2.1.1.4, values: {1: up, 2: down, 3: vpnMonitoringDisabled}, description: What VPN monitoring has found (jnxJsIpSecTunState).}
checks:
  vpn-tunnel:
    table: vpn_tunnels
    value: state
    learn: value != "down" && vars.monitor != "down"
    ok_when: value in ["up", "listed"] && (vars.monitor == null || vars.monitor in ["up", "vpnMonitoringDisabled"])
    critical_when: value == "down" || vars.monitor == "down"
    message: "{device}: the tunnel to {label} is down"
