kind: snmp
title: Fortinet FortiSwitch
description: From FORTINET-FORTISWITCH-MIB and ENTITY-SENSOR-MIB.
match: {has: [1.3.6.1.4.1.12356.106.4], priority: 13}
options: {with: [generic-switch]}
points:
  cpu_percent: {oid: 1.3.6.1.4.1.12356.106.4.1.2.0, type: float64, unit: "%", min: 0, max: 100, description: CPU utilization (fsSysCpuUsage).}
  ram_used: {oid: 1.3.6.1.4.1.12356.106.4.1.3.0, type: int64, scale: 1024, unit: B, description: Memory in use (fsSysMemUsage).}
  ram_total: {oid: 1.3.6.1.4.1.12356.106.4.1.4.0, type: int64, scale: 1024, unit: B, description: Installed memory (fsSysMemCapacity).}
  model: {oid: 1.3.6.1.4.1.12356.106.4.1.1.0, type: string, preprocess: [{regex: '^(\S+) v\d', output: '\1'}], description: Model (from fsSysVersion).}
  serial_number: {oid: [1.3.6.1.4.1.12356.106.1.1.1.0, 1.3.6.1.2.1.47.1.1.1.1.11.1], as: text, description: Serial number (fsSysSerial or entPhysicalSerialNum).}
  software_version: {oid: 1.3.6.1.4.1.12356.106.4.1.1.0, type: string, preprocess: [{regex: '\bv(\d[\d.]*)', output: '\1'}], description: Software version (from fsSysVersion).}
tables:
  # The table of entity-sensors. The device sends whole numbers, although it declares one decimal place.
  sensors:
    title: Sensors
    description: A sensor; reading is its value in the unit that kind names.
    index: [physical]
    label: name
    rows: value
    columns:
      name: {oid: [1.3.6.1.2.1.47.1.1.1.1.7, 1.3.6.1.2.1.47.1.1.1.1.2], static: true, as: text, description: Name (entPhysicalName or entPhysicalDescr).}
      kind: {oid: 1.3.6.1.2.1.99.1.1.1.1, static: true, values: {1: other, 2: unknown, 3: voltsAC, 4: voltsDC, 5: amperes, 6: watts, 7: hertz, 8: celsius, 9: percentRH, 10: rpm, 11: cmm, 12: truthvalue}, description: Sensor type (entPhySensorType).}
      scale: {oid: 1.3.6.1.2.1.99.1.1.1.2, static: true, values: {1: yocto, 2: zepto, 3: atto, 4: femto, 5: pico, 6: nano, 7: micro, 8: milli, 9: units, 10: kilo, 11: mega, 12: giga, 13: tera, 14: exa, 15: peta, 16: zetta, 17: yotta}, informative: true, description: SI prefix of the raw value (entPhySensorScale).}
      precision: {oid: 1.3.6.1.2.1.99.1.1.1.3, static: true, type: int64, description: Decimal places that the device declares (entPhySensorPrecision).}
      value: {oid: 1.3.6.1.2.1.99.1.1.1.4, type: int64, where: {status: "ok|"}, description: "The number that the device sends, before the scale is applied (entPhySensorValue)."}
      reading: {oid: 1.3.6.1.2.1.99.1.1.1.4, si_scale: scale, where: {status: "ok|"}, description: "Measured value, in V, A, W, Hz, °C or % according to kind. Fans give percent."}
      status: {oid: 1.3.6.1.2.1.99.1.1.1.5, values: {1: ok, 2: unavailable, 3: nonoperational}, description: Operational status (entPhySensorOperStatus).}
      unit: {oid: 1.3.6.1.2.1.99.1.1.1.6, static: true, as: text, description: "Unit, as the device displays it (entPhySensorUnitsDisplay)."}
      sensor_ok: {oid: 1.3.6.1.2.1.99.1.1.1.5, type: bool, where: {kind: rpm|watts}, description: Whether a sensor of speed or power works (entPhySensorOperStatus).}
health:
  cpu_percent: {value: cpu_percent}
  memory_used_percent: {used: ram_used, total: ram_total}
  temperature: {table: sensors, value: reading, where: {kind: celsius}}
  power_supply_status: {table: sensors, value: value, where: {kind: truthvalue}, ok: "1", failed: "2", check: {transient: true, message: "{device}: power supply fault: {label} is not OK"}}
checks:
  # A power supply that is pulled or has no input becomes unavailable.
  sensor: {table: sensors, value: status, where: vars.kind != "rpm", learn: value != "unavailable", ok: ok}
  fan:
    - table: sensors
      value: sensor_ok
      where: vars.kind == "rpm"
      learn: value && vars.reading != null && vars.reading > 0
      critical_when: '!value || vars.reading == 0'
      message: "{device}: fan fault: {label} has stopped, or its sensor has failed"
