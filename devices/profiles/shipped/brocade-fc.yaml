kind: snmp
title: Brocade Fibre Channel switch
description: From SW-MIB.
match: {has: [1.3.6.1.4.1.1588.2.1.1.1.1], priority: 13}
points:
  serial_number: {oid: 1.3.6.1.4.1.1588.2.1.1.1.1.10.0, as: text, description: Serial number (swSsn).}
  software_version: {oid: 1.3.6.1.4.1.1588.2.1.1.1.1.6.0, as: text, description: Fabric OS version (swFirmwareVersion).}
  firmware: {oid: 1.3.6.1.4.1.1588.2.1.1.1.1.6.0, as: text, description: Fabric OS version (swFirmwareVersion).}
  switch_status: {oid: 1.3.6.1.4.1.1588.2.1.1.1.1.7.0, values: {1: online, 2: offline, 3: testing, 4: faulty}, description: Operational status (swOperStatus).}
  cpu_percent: {oid: 1.3.6.1.4.1.1588.2.1.1.1.26.1.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (swCpuUsage).}
  memory_used_percent: {oid: 1.3.6.1.4.1.1588.2.1.1.1.26.6.0, type: float64, unit: "%", min: 0, max: 100, description: Memory in use (swMemUsage).}
tables:
  chassis_sensors:
    title: Sensors
    label: name
    columns:
      name: {oid: 1.3.6.1.4.1.1588.2.1.1.1.1.22.1.5, as: text, description: Name (swSensorInfo).}
      kind: {oid: 1.3.6.1.4.1.1588.2.1.1.1.1.22.1.2, static: true, values: {1: temperature, 2: fan, 3: powerSupply}, informative: true, description: Kind (swSensorType).}
      state: {oid: 1.3.6.1.4.1.1588.2.1.1.1.1.22.1.3, values: {1: unknown, 2: faulty, 3: belowMin, 4: nominal, 5: aboveMax, 6: absent}, description: State (swSensorStatus).}
      reading: {oid: 1.3.6.1.4.1.1588.2.1.1.1.1.22.1.4, type: int64, unless: {reading: -2147483648}, description: Reading in °C or rpm (swSensorValue).}
  transceivers:
    title: Transceivers
    description: The light of a port. The MIB gives no limits for it.
    index: [u1, u2, u3, u4, u5, u6, u7, u8, u9, u10, u11, u12, u13, u14, u15, u16, port] # 16 octets of the unit's ID come first
    label: port
    rows: rx_text
    unless: {rx_text: NA|}
    columns:
      port: {index: port, type: int64, offset: -1, description: Port number.}
      rx_text: {oid: 1.3.6.1.4.1.1588.2.1.1.1.28.1.1.4, as: text, description: Received light as the switch writes it; -inf without any (swSfpRxPower).}
      rx_power: {oid: 1.3.6.1.4.1.1588.2.1.1.1.28.1.1.4, type: float64, unit: dBm, where: {rx_text: '-?[\d.]+ *'}, description: Received light (swSfpRxPower).}
      tx_power: {oid: 1.3.6.1.4.1.1588.2.1.1.1.28.1.1.5, type: float64, unit: dBm, description: Transmitted light (swSfpTxPower).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {value: memory_used_percent}
  temperature: {table: chassis_sensors, value: reading, where: {kind: temperature}, unless: {state: absent|unknown}, check: {ok_when: 'vars.state == "nominal"', critical_when: 'vars.state == "aboveMax"'}}
  fan_status: {table: chassis_sensors, value: state, where: {kind: fan}, ignore: absent, ok: nominal, warning: belowMin|aboveMax, failed: faulty}
  power_supply_status: {table: chassis_sensors, value: state, where: {kind: powerSupply}, ignore: absent, ok: nominal, warning: belowMin|aboveMax, failed: faulty}
checks:
  fan: {table: chassis_sensors, value: reading, where: vars.kind == "fan", unless: vars.state != "nominal", learn: value > 0, critical_when: value == 0, message: "{device}: {label} has stopped"}
  hardware: {value: switch_status, ok: online, critical_when: 'value == "faulty"'}
