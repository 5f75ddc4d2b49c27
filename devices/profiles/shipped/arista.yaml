kind: snmp
title: Arista switch
description: From the standard MIBs in which EOS reports its health.
match: {sys_object_id: [1.3.6.1.4.1.30065.1], priority: 13}
options: {with: [generic-switch, host-resources, entity-state]}
points:
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'running on an? Arista Networks (\S+)', output: '\1'}], description: Model (from sysDescr).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'EOS version (\S+)', output: '\1'}], description: Software version (from sysDescr).}
tables:
  # The table of entity-sensors, with the limits of ARISTA-ENTITY-SENSOR-MIB.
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
      reading: {oid: 1.3.6.1.2.1.99.1.1.1.4, decimals: precision, si_scale: scale, where: {status: "ok|"}, unless: {value: -1000000000}, description: "Measured value, in V, A, W, Hz, °C, % or rpm according to kind. A port without light has none."}
      status: {oid: 1.3.6.1.2.1.99.1.1.1.5, values: {1: ok, 2: unavailable, 3: nonoperational}, description: Operational status (entPhySensorOperStatus).}
      unit: {oid: 1.3.6.1.2.1.99.1.1.1.6, static: true, as: text, description: "Unit, as the device displays it (entPhySensorUnitsDisplay)."}
      sensor_ok: {oid: 1.3.6.1.2.1.99.1.1.1.5, type: bool, where: {kind: rpm|watts}, description: Whether a sensor of speed or power works (entPhySensorOperStatus).}
      low_critical: {oid: 1.3.6.1.4.1.30065.3.12.1.1.1.2, limit: low_critical, static: true, decimals: precision, si_scale: scale, description: Lower critical limit (aristaEntSensorThresholdLowCritical).}
      low_warning: {oid: 1.3.6.1.4.1.30065.3.12.1.1.1.1, limit: low_warning, static: true, decimals: precision, si_scale: scale, description: Lower warning limit (aristaEntSensorThresholdLowWarning).}
      high_warning: {oid: 1.3.6.1.4.1.30065.3.12.1.1.1.3, limit: high_warning, static: true, decimals: precision, si_scale: scale, description: Upper warning limit (aristaEntSensorThresholdHighWarning).}
      high_critical: {oid: 1.3.6.1.4.1.30065.3.12.1.1.1.4, limit: high_critical, static: true, decimals: precision, si_scale: scale, description: Upper critical limit (aristaEntSensorThresholdHighCritical).}
health:
  temperature:
    table: sensors
    value: reading
    where: {kind: celsius}
    check:
      warning_limit: vars.high_warning
      critical_limit: vars.high_critical
      # The sensors of transceivers and supplies stop with their part, which has its own check.
      transient: &removable vars.name != null && vars.name.matches("DOM |PowerSupply")
checks:
  # A port without light, or far below the limit, has its own alert or is unused. So is one whose
  # laser has never been on.
  sensor:
    - table: sensors
      value: reading
      where: >-
        vars.kind in ["voltsAC", "voltsDC", "amperes", "watts"] &&
        (vars.low_warning != null || vars.low_critical != null || vars.high_warning != null || vars.high_critical != null)
      unless: vars.kind == "watts" && (value <= 0.000001 || vars.low_critical != null && value < vars.low_critical / 4.0) || vars.kind == "amperes" && value < 0.001
      transient: *removable
      learn: >-
        !(vars.kind in ["amperes", "watts"]) || vars.name != null && vars.name.contains("RX") ||
        (vars.low_warning == null || value >= vars.low_warning) && (vars.low_critical == null || value >= vars.low_critical)
      warning_when: vars.low_warning != null && value < vars.low_warning || vars.high_warning != null && value > vars.high_warning
      critical_when: vars.low_critical != null && value < vars.low_critical || vars.high_critical != null && value > vars.high_critical
      message: "{device}: sensor {label} is outside its limits at {value}"
    - table: sensors
      value: status
      where: value != "unavailable" && vars.kind != "rpm" && !(vars.name != null && vars.name.matches("DOM |PowerSupply"))
      ok: ok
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
