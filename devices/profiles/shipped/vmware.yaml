kind: snmp
title: VMware ESXi or vCenter
description: From VMWARE-SYSTEM-MIB, VMWARE-RESOURCES-MIB and VMWARE-VMINFO-MIB. ESXi lists its hardware sensors as devices of HOST-RESOURCES-MIB.
match: {sys_object_id: [1.3.6.1.4.1.6876.4], priority: 13}
options: {with: [host-resources]}
points:
  software_version: {oid: 1.3.6.1.4.1.6876.1.2.0, as: text, description: Version (vmwProdVersion).}
  build: {oid: 1.3.6.1.4.1.6876.1.4.0, as: text, description: Build number (vmwProdBuild).}
  # ESXi gives its one entity the class of a backplane.
  model: {oid: 1.3.6.1.2.1.47.1.1.1.1.13.1, as: text, description: Model of the server (entPhysicalModelName).}
  serial_number: {oid: 1.3.6.1.2.1.47.1.1.1.1.11.1, as: text, description: Serial number of the server (entPhysicalSerialNum).}
tables:
  # The same as in host-resources, which checks only disks.
  devices:
    title: Devices
    description: A built-in or connected device.
    index: [device]
    label: name
    columns:
      name: {oid: 1.3.6.1.2.1.25.3.2.1.3, as: text, description: Description (hrDeviceDescr).}
      kind: {oid: 1.3.6.1.2.1.25.3.2.1.2, static: true, type: string, description: "Device type: 1.3.6.1.2.1.25.3.1.N (hrDeviceType)."}
      status: {oid: 1.3.6.1.2.1.25.3.2.1.5, values: {1: unknown, 2: running, 3: warning, 4: testing, 5: down}, description: Status (hrDeviceStatus).}
      errors: {oid: 1.3.6.1.2.1.25.3.2.1.6, type: int64, description: Number of errors (hrDeviceErrors).}
  storage_adapters:
    title: Storage adapters
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.6876.3.5.2.1.2, static: true, as: text, description: Name (vmwHbaDeviceName).}
      state: {oid: 1.3.6.1.4.1.6876.3.5.2.1.4, values: {1: unknown, 2: normal, 3: marginal, 4: critical, 5: failed}, description: State (vmwHbaStatus).}
  virtual_machines:
    title: Virtual machines
    label: name
    rows: power
    columns:
      name: {oid: 1.3.6.1.4.1.6876.2.1.1.2, as: text, description: Name (vmwVmDisplayName).}
      power: {oid: 1.3.6.1.4.1.6876.2.1.1.6, as: text, informative: true, description: Whether it is switched on (vmwVmState).}
health:
  fan_status: {table: devices, value: status, where: {name: FAN .*}, ignore: unknown, ok: running|testing, warning: warning, failed: down}
  power_supply_status: {table: devices, value: status, where: {name: 'POWER .*(Supply|\bPSU?\d*\b).*'}, ignore: unknown, ok: running|testing, warning: warning, failed: down}
checks:
  hardware:
    # ESXi calls sensors UNKNOWN that it cannot interpret, and network cards have the checks of ports.
    - table: devices
      value: status
      where: value != "unknown" && vars.name != null && !vars.name.matches(r"(?i)^(UNKNOWN |NIC |FAN |POWER .*(Supply|\bPSU?\d*\b))")
      ok: running|testing
      critical_when: value == "down"
    - {table: storage_adapters, value: state, where: value != "unknown", ok: normal, critical_when: 'value in ["critical", "failed"]'}
