kind: snmp
title: Switch
description: A switch of any vendor, with its ports, VLANs, modules and neighbours (BRIDGE-MIB, Q-BRIDGE-MIB, ENTITY-MIB, LLDP-MIB).
match: {has: [1.3.6.1.2.1.17.1], priority: 10}
options: {with: [entity-sensors, lldp]}
points:
  bridge_address: {oid: 1.3.6.1.2.1.17.1.1.0, as: mac, description: Base MAC address of the bridge (dot1dBaseBridgeAddress).}
  bridge_ports: {oid: 1.3.6.1.2.1.17.1.2.0, type: int64, description: Number of ports (dot1dBaseNumPorts).}
  spanning_tree_root: {oid: 1.3.6.1.2.1.17.2.5.0, as: hex, description: Priority and MAC address of the root of the spanning tree (dot1dStpDesignatedRoot).}
  spanning_tree_root_cost: {oid: 1.3.6.1.2.1.17.2.6.0, type: int64, description: Path cost to the root bridge (dot1dStpRootCost).}
  spanning_tree_root_port: {oid: 1.3.6.1.2.1.17.2.7.0, type: int64, description: Root port; 0 on the root bridge (dot1dStpRootPort).}
  spanning_tree_changes: {oid: 1.3.6.1.2.1.17.2.4.0, type: int64, description: Number of spanning tree topology changes (dot1dStpTopChanges).}
  spanning_tree_unchanged: {oid: 1.3.6.1.2.1.17.2.3.0, type: duration, description: Time since the last topology change (dot1dStpTimeSinceTopologyChange).}
tables:
  ports:
    title: Bridge ports
    description: A port of the bridge.
    index: [port]
    label: name
    rows: interface_index
    columns:
      port: {index: port, type: int64}
      interface_index: {oid: 1.3.6.1.2.1.17.1.4.1.2, type: int64, description: Index of the port's interface (dot1dBasePortIfIndex).}
      name: {oid: 1.3.6.1.2.1.2.2.1.2, by: interface_index, static: true, as: text, description: Description of the port's interface (ifDescr).}
      state: {oid: 1.3.6.1.2.1.17.2.15.1.3, values: {1: disabled, 2: blocking, 3: listening, 4: learning, 5: forwarding, 6: broken}, informative: true, description: Spanning tree state (dot1dStpPortState).}
      priority: {oid: 1.3.6.1.2.1.17.2.15.1.2, type: int64, description: Spanning tree port priority (dot1dStpPortPriority).}
      path_cost: {oid: 1.3.6.1.2.1.17.2.15.1.5, type: int64, description: Spanning tree path cost (dot1dStpPortPathCost).}
      forward_transitions: {oid: 1.3.6.1.2.1.17.2.15.1.10, type: int64, description: Number of transitions to forwarding (dot1dStpPortForwardTransitions).}
      vlan: {oid: 1.3.6.1.2.1.17.7.1.4.5.1.1, type: int64, description: VLAN of untagged packets (dot1qPvid).}
  vlans:
    title: VLANs
    description: A configured VLAN.
    index: [vlan]
    static: true
    label: name
    columns:
      vlan: {index: vlan, type: int64}
      name: {oid: 1.3.6.1.2.1.17.7.1.4.3.1.1, as: text, description: Name (dot1qVlanStaticName).}
      egress_ports: {oid: 1.3.6.1.2.1.17.7.1.4.3.1.2, as: bits, description: "Member ports, counted from 0 (dot1qVlanStaticEgressPorts)."}
      untagged_ports: {oid: 1.3.6.1.2.1.17.7.1.4.3.1.4, as: bits, description: Untagged member ports (dot1qVlanStaticUntaggedPorts).}
      status: {oid: 1.3.6.1.2.1.17.7.1.4.3.1.5, values: {1: active, 2: notInService, 3: notReady}, informative: true, description: Whether it is in use (dot1qVlanStaticRowStatus).}
  modules:
    title: Parts
    description: A physical component of the device.
    index: [physical]
    label: name
    rows: class
    static: true
    columns:
      physical: {index: physical, type: int64}
      name: {oid: [1.3.6.1.2.1.47.1.1.1.1.7, 1.3.6.1.2.1.47.1.1.1.1.2], as: text, description: Name (entPhysicalName or entPhysicalDescr).}
      description: {oid: 1.3.6.1.2.1.47.1.1.1.1.2, as: text, description: Description (entPhysicalDescr).}
      class: {oid: 1.3.6.1.2.1.47.1.1.1.1.5, values: {1: other, 2: unknown, 3: chassis, 4: backplane, 5: container, 6: powerSupply, 7: fan, 8: sensor, 9: module, 10: port, 11: stack, 12: cpu}, informative: true, description: Class of the component (entPhysicalClass).}
      contained_in: {oid: 1.3.6.1.2.1.47.1.1.1.1.4, type: int64, description: Index of the containing component; 0 for none (entPhysicalContainedIn).}
      position: {oid: 1.3.6.1.2.1.47.1.1.1.1.6, type: int64, description: Position in the containing component (entPhysicalParentRelPos).}
      hardware: {oid: 1.3.6.1.2.1.47.1.1.1.1.8, as: text, description: Revision of the hardware (entPhysicalHardwareRev).}
      firmware: {oid: 1.3.6.1.2.1.47.1.1.1.1.9, as: text, description: Revision of the firmware (entPhysicalFirmwareRev).}
      software: {oid: 1.3.6.1.2.1.47.1.1.1.1.10, as: text, description: Revision of the software (entPhysicalSoftwareRev).}
      serial_number: {oid: 1.3.6.1.2.1.47.1.1.1.1.11, as: text, description: Serial number (entPhysicalSerialNum).}
      maker: {oid: 1.3.6.1.2.1.47.1.1.1.1.12, as: text, description: Manufacturer (entPhysicalMfgName).}
      model: {oid: 1.3.6.1.2.1.47.1.1.1.1.13, as: text, description: Model (entPhysicalModelName).}
  # The same as in lldp. It was released as a table of this profile.
  neighbours:
    title: Neighbours
    description: A neighbour, as it describes itself by LLDP.
    index: [time_mark, port, number]
    label: system_name
    rows: chassis
    columns:
      port: {index: port, type: int64, description: Local port.}
      port_name: {oid: 1.0.8802.1.1.2.1.3.7.1.4, by: port, as: text, description: Description of the local port (lldpLocPortDesc).}
      system_name: {oid: 1.0.8802.1.1.2.1.4.1.1.9, as: text, description: System name of the neighbour (lldpRemSysName).}
      system_description: {oid: 1.0.8802.1.1.2.1.4.1.1.10, as: text, description: System description of the neighbour (lldpRemSysDesc).}
      chassis: {oid: 1.0.8802.1.1.2.1.4.1.1.5, type: string, description: Chassis ID of the neighbour (lldpRemChassisId).}
      remote_port: {oid: 1.0.8802.1.1.2.1.4.1.1.7, type: string, description: Port ID of the neighbour (lldpRemPortId).}
      remote_port_description: {oid: 1.0.8802.1.1.2.1.4.1.1.8, as: text, description: Description of the neighbour's port (lldpRemPortDesc).}
      port_id: {oid: 1.0.8802.1.1.2.1.3.7.1.3, by: port, type: string, description: ID of the local port (lldpLocPortId).}
      number: {index: number, type: int64, description: Number of the neighbour on its port (lldpRemIndex).}
  power_over_ethernet:
    title: Power over Ethernet
    description: A Power over Ethernet supply (pethMainPseTable).
    index: [group]
    columns:
      available: {oid: 1.3.6.1.2.1.105.1.3.1.1.2, type: int64, unit: W, description: Nominal power (pethMainPsePower).}
      status: {oid: 1.3.6.1.2.1.105.1.3.1.1.3, values: {1: "on", 2: "off", 3: faulty}, description: Operational status (pethMainPseOperStatus).}
      used: {oid: 1.3.6.1.2.1.105.1.3.1.1.4, type: int64, unit: W, description: Power in use (pethMainPseConsumptionPower).}
checks:
  hardware: {table: power_over_ethernet, value: status, ok: on|off, critical_when: 'value == "faulty"', message: "{device}: the Power over Ethernet supply {label} is faulty"}
layout:
  tables:
    power_over_ethernet: [status, used, available]
