kind: snmp
title: Device with sensors
description: The sensors of ENTITY-SENSOR-MIB, for any vendor.
match: {has: [1.3.6.1.2.1.99.1.1], priority: 5}
tables:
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
      precision: {oid: 1.3.6.1.2.1.99.1.1.1.3, static: true, type: int64, description: Decimal places of the raw value (entPhySensorPrecision).}
      value: {oid: 1.3.6.1.2.1.99.1.1.1.4, type: int64, where: {status: "ok|"}, description: "The number that the device sends, before scale and precision are applied (entPhySensorValue)."}
      reading: {oid: 1.3.6.1.2.1.99.1.1.1.4, decimals: precision, si_scale: scale, where: {status: "ok|"}, description: "Measured value, in V, A, W, Hz, °C, % or rpm according to kind."}
      status: {oid: 1.3.6.1.2.1.99.1.1.1.5, values: {1: ok, 2: unavailable, 3: nonoperational}, description: Operational status (entPhySensorOperStatus).}
      unit: {oid: 1.3.6.1.2.1.99.1.1.1.6, static: true, as: text, description: "Unit, as the device displays it (entPhySensorUnitsDisplay)."}
      sensor_ok: {oid: 1.3.6.1.2.1.99.1.1.1.5, type: bool, where: {kind: rpm|watts}, description: Whether a sensor of speed or power works (entPhySensorOperStatus).}
health:
  temperature:
    table: sensors
    value: reading
    where: {kind: celsius}
    fallback: true
    check:
      # The sensors of transceivers and supplies stop with their part, which has its own check.
      transient: >-
        vars.name != null && vars.name.matches(r"(?i)^(Fa|Gi|Te|Tw|Fo|Fi|Hu|Eth)[a-z]*\d+/|transceiver|SFP|DOM |^PSU?[ \d]|power.?supply")
checks:
  sensor:
    table: sensors
    value: status
    where: >-
      value != "unavailable" && vars.kind in ["voltsAC", "voltsDC", "amperes", "watts", "celsius", "percentRH"] &&
      !(vars.name != null && vars.name.matches(r"(?i)^(Fa|Gi|Te|Tw|Fo|Fi|Hu|Eth)[a-z]*\d+/|transceiver|SFP|DOM |^PSU?[ \d]|power.?supply"))
    ok: ok
  power-supply:
    table: sensors
    value: sensor_ok
    fallback: true
    where: vars.kind == "watts" && vars.name != null && vars.name.matches(r"(?i)^PSU?[ \d]|power.?supply")
    learn: value
    warning_when: '!value'
    message: "{device}: power supply fault: {label} no longer works"
  # Speeds count where the device gives no state for its fans. The second check is for sensors without a status.
  fan:
    - table: sensors
      value: sensor_ok
      fallback: true
      where: vars.kind == "rpm"
      learn: value && vars.reading != null && vars.reading > 0
      critical_when: '!value || vars.reading == 0'
      message: "{device}: fan fault: {label} has stopped, or its sensor has failed"
    - {table: sensors, value: reading, fallback: true, where: vars.kind == "rpm", learn: value > 0, critical_when: value == 0, message: "{device}: fan fault: {label} has stopped"}
layout:
  tables:
    sensors: [reading, kind, status]
