kind: snmp
title: Sophos firewall
description: From SFOS-FIREWALL-MIB.
match: {has: [1.3.6.1.4.1.2604.5.1], priority: 13}
options: {with: [host-resources]}
points:
  model: {oid: 1.3.6.1.4.1.2604.5.1.1.2.0, as: text, description: Model (sfosDeviceType).}
  serial_number: {oid: 1.3.6.1.4.1.2604.5.1.1.4.0, as: text, description: Serial number (sfosDeviceAppKey).}
  software_version: {oid: 1.3.6.1.4.1.2604.5.1.1.3.0, as: text, description: Firmware version (sfosDeviceFWVersion).}
  memory_used_percent: {oid: 1.3.6.1.4.1.2604.5.1.2.5.2.0, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (sfosMemoryPercentUsage).}
  npu_temperature: {oid: 1.3.6.1.4.1.2604.5.1.9.1.0, type: float64, scale: 0.1, unit: °C, description: Temperature of the network processor (sfosNPUTemperature).}
  cpu_temperature: {oid: 1.3.6.1.4.1.2604.5.1.9.2.0, type: float64, scale: 0.1, unit: °C, description: Temperature of the CPU (sfosCPUTemperature).}
  ha_mode: {oid: 1.3.6.1.4.1.2604.5.1.4.1.0, values: {0: disabled, 1: enabled}, informative: true, description: Whether high availability is set up (sfosHAStatus).}
  ha_state: {oid: 1.3.6.1.4.1.2604.5.1.4.4.0, values: &ha {0: notapplicable, 1: auxiliary, 2: standAlone, 3: primary, 4: faulty, 5: ready}, description: "State of this unit; standAlone means that it has lost its peer (sfosDeviceCurrentHAState)."}
  ha_peer_state: {oid: 1.3.6.1.4.1.2604.5.1.4.5.0, values: *ha, description: State of the peer (sfosDevicePeerHAState).}
tables:
  chassis_fans:
    title: Fans
    columns:
      speed: {oid: 1.3.6.1.4.1.2604.5.1.9.3.1.2, type: float64, unit: rpm, description: Speed (sfosFanSpeed).}
  chassis_power:
    title: Power supplies
    columns:
      state: {oid: 1.3.6.1.4.1.2604.5.1.9.4.1.2, values: {1: up, 2: down}, description: "State; an empty slot is down too (sfosPowerSupplyStatus)."}
  firewall_services:
    title: Services
    index: [service, instance]
    label: name
    columns:
      name: {index: service, informative: true, values: {1: POP3, 2: IMAP, 3: SMTP, 4: FTP, 5: HTTP, 6: Antivirus, 7: Antispam, 8: DNS, 9: High availability, 10: IPS, 11: Apache, 12: NTP, 13: Tomcat, 14: SSL VPN, 15: IPsec, 16: Database, 17: Network, 18: Logging, 19: Dynamic routing, 20: SSH, 21: Dead gateway detection}, description: Service.}
      state: {oid: 1.3.6.1.4.1.2604.5.1.3, values: {0: untouched, 1: stopped, 2: initializing, 3: running, 4: exiting, 5: dead, 6: frozen, 7: unregistered}, description: State (sfosXGServiceStatus).}
  licences:
    title: Licences
    index: [licence, field, instance]
    label: name
    where: {field: 1}
    columns:
      name: {index: licence, informative: true, values: {1: Base firewall, 2: Network protection, 3: Web protection, 4: Mail protection, 5: Web server protection, 6: Zero-day protection, 7: Enhanced support, 8: Enhanced Plus support, 9: Central orchestration}, description: Licence.}
      field: {index: field, type: int64, description: Number of the object in the licence's group.}
      state: {oid: 1.3.6.1.4.1.2604.5.1.5, values: {0: none, 1: evaluating, 2: notsubscribed, 3: subscribed, 4: expired, 5: deactivated}, description: State (sfosXGLicenseDetails).}
  vpn_tunnels:
    title: VPN tunnels
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.2604.5.1.6.1.1.1.1.2, as: text, description: Name (sfosIPSecVpnConnName).}
      kind: {oid: 1.3.6.1.4.1.2604.5.1.6.1.1.1.1.6, values: {1: host-to-host, 2: site-to-site, 3: tunnel-interface}, informative: true, description: Kind (sfosIPSecVpnConnType).}
      state: {oid: 1.3.6.1.4.1.2604.5.1.6.1.1.1.1.9, values: {0: inactive, 1: active, 2: partially-active}, description: State (sfosIPSecVpnConnStatus).}
      admin_status: {oid: 1.3.6.1.4.1.2604.5.1.6.1.1.1.1.10, values: {0: inactive, 1: active}, informative: true, description: Whether it is switched on (sfosIPSecVpnActivated).}
  wireless_access_points:
    title: Access points
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.2604.5.1.7.1.1.1, as: text, description: Name (sfosDeviceAPName).}
      state: {oid: 1.3.6.1.4.1.2604.5.1.7.1.1.5, values: {0: connected, 1: disconnected}, description: State (sfosDeviceAPStatus).}
health:
  memory_used_percent: {value: memory_used_percent}
  temperature:
    - {value: cpu_temperature, ignore: 0, check: &chip {warning: 85, critical: 95}}
    - {value: npu_temperature, ignore: 0, check: *chip}
checks:
  fan: {table: chassis_fans, value: speed, learn: value > 0, critical_when: value == 0, message: "{device}: fan fault: fan {label} has stopped"}
  power-supply: {table: chassis_power, value: state, learn: value == "up", ok: up, critical_when: value == "down"}
  redundancy:
    value: ha_state
    learn: vars.ha_mode == "enabled" || value in ["primary", "auxiliary", "faulty"]
    ok_when: value in ["primary", "auxiliary"] && (vars.ha_peer_state == null || vars.ha_peer_state in ["primary", "auxiliary"])
    critical_when: value == "faulty" || vars.ha_peer_state == "faulty" || value == vars.ha_peer_state && value == "primary"
    message: "{device}: redundancy is lost: this unit is {value}, and its peer is {vars.ha_peer_state}"
  appliance-service: {table: firewall_services, value: state, learn: 'value in ["running", "dead", "frozen"]', ok: running, message: "{device}: the service {label} is {value}"}
  licence: {table: licences, value: state, learn: value == "subscribed", ok: subscribed|evaluating}
  vpn-tunnel:
    table: vpn_tunnels
    value: state
    learn: value in ["active", "partially-active"]
    unless: vars.admin_status == "inactive"
    ok: active
    critical_when: value == "inactive"
  access-point: {table: wireless_access_points, value: state, learn: value == "connected", ok: connected}
layout:
  tables:
    chassis_fans: [speed]
    chassis_power: [state]
    vpn_tunnels: [kind, state]
    wireless_access_points: [state]
    firewall_services: [state]
    licences: [state]
