kind: snmp
title: Device with a management card by APC
description: The room probes and contacts of PowerNet-MIB, on the cards of UPSs and on environmental monitors.
match: {sys_object_id: [1.3.6.1.4.1.318], priority: 10}
points:
  # A card that plugs into something else has a number of its own, which begins with AP96.
  model: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'MN: ?((?:AP[478]|AP9[0-57-9]|APDU|NB|AC)\S*)', output: '\1'}], description: Model (from sysDescr).}
  serial_number: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'MN: ?(?:AP[478]|AP9[0-57-9]|APDU|NB|AC).* SN: ?([^\s)]+)', output: '\1'}], description: Serial number (from sysDescr).}
  software_version: {oid: 1.3.6.1.2.1.1.1.0, type: string, preprocess: [{regex: 'AF1: ?([^\s)]+)', output: '\1'}], description: Firmware of the card's application (from sysDescr).}
tables:
  room_probes:
    title: Room probes
    description: A probe on a universal I/O port.
    index: [port, sensor]
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.25.1.2.1.3, static: true, as: text, description: Name (uioSensorStatusSensorName).}
      connection: {oid: 1.3.6.1.4.1.318.1.1.25.1.2.1.10, values: &connection {1: notInstalled, 2: ok, 3: lost}, description: Whether it answers (uioSensorStatusCommStatus).}
      temperature: {oid: 1.3.6.1.4.1.318.1.1.25.1.2.1.6, type: float64, unit: °C, no_value: [-1], unless: &gone {connection: notInstalled|lost}, description: Temperature (uioSensorStatusTemperatureDegC).}
      humidity: {oid: 1.3.6.1.4.1.318.1.1.25.1.2.1.7, type: float64, unit: "%", no_value: [-1], unless: *gone, description: Relative humidity (uioSensorStatusHumidity).}
      alarm: {oid: 1.3.6.1.4.1.318.1.1.25.1.2.1.9, values: &alarm {1: normal, 2: warning, 3: critical, 4: notApplicable}, description: Its readings compared with the device's limits (uioSensorStatusAlarmStatus).}
  room_contacts:
    title: Contacts
    description: An input contact on a universal I/O port.
    index: [port, contact]
    label: name
    rows: alarm
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.25.2.2.1.3, static: true, as: text, description: Name (uioInputContactStatusContactName).}
      alarm: {oid: 1.3.6.1.4.1.318.1.1.25.2.2.1.6, values: *alarm, description: Whether it has left its normal position (uioInputContactStatusAlarmStatus).}
  card_probes:
    title: Probes of an older card
    index: [probe]
    label: name
    rows: temperature
    unless: {connection: disconnected}
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.2, static: true, as: text, description: Name (iemStatusProbeName).}
      connection: {oid: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.3, values: {1: disconnected, 2: connected}, informative: true, description: Whether it is plugged in (iemStatusProbeStatus).}
      scale: {oid: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.5, values: {1: celsius, 2: fahrenheit}, informative: true, description: Scale of its temperature (iemStatusProbeTempUnits).}
      temperature: {oid: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.4, type: float64, no_value: [-1], description: Temperature in that scale (iemStatusProbeCurrentTemp).}
      humidity: {oid: 1.3.6.1.4.1.318.1.1.10.2.3.2.1.6, type: float64, unit: "%", no_value: [-1, 0], description: Relative humidity (iemStatusProbeCurrentHumid).}
  card_contacts:
    title: Contacts of an older card
    index: [contact]
    label: name
    rows: state
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.10.2.3.4.1.2, static: true, as: text, description: Name (iemStatusContactName).}
      state: {oid: 1.3.6.1.4.1.318.1.1.10.2.3.4.1.3, values: {1: noFault, 2: fault, 3: disabled}, description: Whether it has left its normal position (iemStatusContactStatus).}
  monitor_probes:
    title: Probes of an environmental monitor
    index: [module, sensor]
    label: name
    rows: temperature
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.3, static: true, as: text, description: Name (memSensorsStatusSensorName).}
      connection: {oid: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.7, values: *connection, description: Whether it answers (memSensorsCommStatus).}
      scale: {oid: 1.3.6.1.4.1.318.1.1.10.4.2.1, suffix: "0", static: true, values: {1: celsius, 2: fahrenheit}, informative: true, description: Scale of its temperature (memSensorsStatusSysTempUnits).}
      temperature: {oid: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.5, type: float64, no_value: [-1], unless: *gone, description: Temperature in that scale (memSensorsTemperature).}
      humidity: {oid: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.6, type: float64, unit: "%", no_value: [-1], unless: *gone, description: Relative humidity (memSensorsHumidity).}
      alarm: {oid: 1.3.6.1.4.1.318.1.1.10.4.2.3.1.8, values: *alarm, description: Its readings compared with the device's limits (memSensorsAlarmStatus).}
  monitor_contacts:
    title: Contacts of an environmental monitor
    index: [module, contact]
    label: name
    rows: alarm
    columns:
      name: {oid: 1.3.6.1.4.1.318.1.1.10.4.3.2.1.3, static: true, as: text, description: Name (memInputsStatusInputName).}
      alarm: {oid: 1.3.6.1.4.1.318.1.1.10.4.3.2.1.7, values: *alarm, description: Whether it has left its normal position (memInputsStatusAlarmStatus).}
# The check of the connection reports a probe that is lost, so those of its readings need not.
health:
  temperature:
    - {table: room_probes, value: temperature, separate: true, check: &room {warning: 35, critical: 45, transient: true}}
    - {table: monitor_probes, value: temperature, fahrenheit_if: {scale: fahrenheit}, separate: true, check: *room}
    - {table: card_probes, value: temperature, fahrenheit_if: {scale: fahrenheit}, separate: true, check: {warning: 35, critical: 45}}
checks:
  humidity:
    - {table: room_probes, value: humidity, transient: true}
    - {table: monitor_probes, value: humidity, transient: true}
    - {table: card_probes, value: humidity}
  sensor:
    - &connected {table: room_probes, value: connection, where: value != "notInstalled", ok: ok, message: "{device}: the connection to the probe {label} is {value}"}
    - {<<: *connected, table: monitor_probes}
    - &contact {table: room_contacts, value: alarm, where: value != "notApplicable", ok: normal, critical_when: value == "critical"}
    - {<<: *contact, table: monitor_contacts}
    - {table: card_contacts, value: state, ok: noFault|disabled}
    - &limits {<<: *contact, table: room_probes, unless: 'vars.connection == "lost"', transient: true, depends_on: [temperature, humidity]}
    - {<<: *limits, table: monitor_probes}
