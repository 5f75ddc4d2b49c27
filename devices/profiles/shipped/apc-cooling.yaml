kind: snmp
title: Cooling unit by APC
description: InRow, Uniflair and NetworkAIR FM, from PowerNet-MIB.
match: {sys_object_id: [1.3.6.1.4.1.318.1.3.14], priority: 11}
points:
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '^APC ((?:Uniflair|InRow)[^(]*?) \(|MN: ?(AC\S+)', output: '\1\2'}], description: Model (from sysDescr).}
  serial_number: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: '(?:^APC (?:Uniflair|InRow)|MN: ?AC).* SN: ?([^\s)]+)', output: '\1'}], description: Serial number (from sysDescr).}
  inlet_temperature: {oid: [1.3.6.1.4.1.318.1.1.13.3.2.2.2.7.0, 1.3.6.1.4.1.318.1.1.13.3.3.2.2.2.24.0, 1.3.6.1.4.1.318.1.1.13.4.5.2.1.7.0], type: float64, scale: 0.1, unit: °C, no_value: [-1], description: Temperature at the racks' inlet (RackInletTempMetric).}
  supply_temperature: {oid: [1.3.6.1.4.1.318.1.1.13.3.2.2.2.9.0, 1.3.6.1.4.1.318.1.1.13.3.3.2.2.2.5.0, 1.3.6.1.4.1.318.1.1.13.4.5.2.1.9.0, 1.3.6.1.4.1.318.1.1.13.1.5.2.2.1.2.1], type: float64, scale: 0.1, unit: °C, no_value: [-1], description: Temperature of the air that it gives (SupplyAirTempMetric).}
  return_temperature: {oid: [1.3.6.1.4.1.318.1.1.13.3.2.2.2.11.0, 1.3.6.1.4.1.318.1.1.13.3.3.2.2.2.7.0, 1.3.6.1.4.1.318.1.1.13.4.5.2.1.11.0, 1.3.6.1.4.1.318.1.1.13.1.5.2.2.1.5.1], type: float64, scale: 0.1, unit: °C, no_value: [-1], description: Temperature of the air that it takes in (ReturnAirTempMetric).}
  leak_state: {oid: 1.3.6.1.4.1.318.1.1.13.3.2.2.2.27.0, values: {1: dry, 2: leak}, description: State of the leak sensor (airIRRCUnitStatusLeakSensor).}
  alarms: {oid: 1.3.6.1.4.1.318.1.1.13.3.1.1.0, type: int64, description: Active alarms of an InRow (airIRAlarmConditionsTableSize).}
tables:
  active_alarms:
    title: Alarms
    columns:
      text: {oid: 1.3.6.1.4.1.318.1.1.13.3.1.2.1.3, as: text, description: Description (airIRAlarmDescription).}
  air_temperatures:
    title: Air temperatures
    label: name
    where: {unit: C, name: (Room|Supply|Return|Maximum Rack Inlet) Temperature}
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.27.1.4.1.2.1.2, static: true, as: text, description: Name (coolingUnitStatusAnalogDescription).}
      unit: {oid: 1.3.6.1.4.1.318.1.1.27.1.4.1.2.1.4, static: true, as: text, description: Unit (coolingUnitStatusAnalogUnits).}
      scale: {oid: 1.3.6.1.4.1.318.1.1.27.1.4.1.2.1.5, static: true, type: int64, description: Factor in the number that is sent (coolingUnitStatusAnalogScale).}
      temperature: {oid: 1.3.6.1.4.1.318.1.1.27.1.4.1.2.1.3, type: float64, scale: 0.1, unit: °C, where: {scale: 10}, description: Temperature (coolingUnitStatusAnalogValue).}
  conditions:
    title: Conditions
    label: name
    where: {name: '.*(Clogged|Smoke|Fire|Pan Full|Leak|Low Suction|High Discharge).*', key: 'No\(0\), ?Yes\(1\)'}
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.27.1.6.2.2.1.2, static: true, as: text, description: Name (coolingUnitExtendedDiscreteDescription).}
      key: {oid: 1.3.6.1.4.1.318.1.1.27.1.6.2.2.1.5, static: true, as: text, description: Its possible values (coolingUnitExtendedDiscreteIntegerReferenceKey).}
      present: {oid: 1.3.6.1.4.1.318.1.1.27.1.6.2.2.1.4, type: bool, description: Whether it holds (coolingUnitExtendedDiscreteValueAsInteger).}
# The air that returns from a hot aisle is meant to be warm.
health:
  temperature:
    - {value: inlet_temperature, check: &room {warning: 35, critical: 45}}
    - {value: supply_temperature, check: *room}
    - {table: air_temperatures, value: temperature, unless: {name: Return.*}, check: *room}
checks:
  sensor:
    - {value: leak_state, ok: dry, critical_when: value == "leak", message: "{device}: the leak sensor reports {value}"}
    - {table: conditions, value: present, warning_when: value, critical_when: 'value && vars.name.matches("Smoke|Fire|Leak")', message: "{device} reports: {label}"}
  overall-status: {value: alarms, warning_when: value > 0, depends_on: [temperature, sensor], message: "{device} has {value} active alarms"}
