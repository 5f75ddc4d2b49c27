kind: snmp
title: Printer
description: A printer of any vendor that follows RFC 3805 (Printer-MIB).
match: {has: [1.3.6.1.2.1.43], priority: 20}
points:
  printer_name: {oid: 1.3.6.1.2.1.43.5.1.1.16.1, as: text, description: Name (prtGeneralPrinterName).}
  serial_number: {oid: [1.3.6.1.2.1.43.5.1.1.17.1, 1.3.6.1.4.1.2435.2.3.9.4.2.1.5.5.1.0, 1.3.6.1.4.1.367.3.2.1.2.1.4.0], as: text, description: Serial number (prtGeneralSerialNumber).}
  model: {oid: 1.3.6.1.2.1.25.3.2.1.3.1, as: text, description: Model description (hrDeviceDescr).}
  software_version:
    oid: [1.3.6.1.4.1.2435.2.4.3.1240.6.5.0, 1.3.6.1.4.1.1602.1.1.1.4.0, 1.3.6.1.4.1.674.10898.100.1.1.1.0, 1.3.6.1.4.1.18334.1.1.1.1.6.1.0, 1.3.6.1.4.1.367.3.2.1.1.1.2.0, 1.3.6.1.4.1.2385.2.1.1.2.1.2.1]
    type: string
    preprocess: [{regex: '^(?:Firmware Ver\.)?(.*)', output: '\1'}]
    description: Firmware, from the objects of Brother, Canon, Dell, Konica Minolta, Ricoh and Sharp.
  device_status: {oid: 1.3.6.1.2.1.25.3.2.1.5.1, values: {1: unknown, 2: running, 3: warning, 4: testing, 5: down}, description: Device status (hrDeviceStatus).}
  printer_status: {oid: 1.3.6.1.2.1.25.3.5.1.1.1, values: {1: other, 2: unknown, 3: idle, 4: printing, 5: warmup}, informative: true, description: Printer activity (hrPrinterStatus).}
  printer_errors: {oid: 1.3.6.1.2.1.25.3.5.1.2.1, as: bits, description: "Detected errors: 0 low on paper, 1 no paper, 2 low on toner, 3 no toner, 4 door open, 5 jammed, 6 offline, 7 service requested (hrPrinterDetectedErrorState)."}
  pages: {oid: 1.3.6.1.2.1.43.10.2.1.4.1.1, type: int64, description: Lifetime page count (prtMarkerLifeCount).}
tables:
  supplies:
    title: Supplies
    description: A supply, such as toner or ink.
    index: [device, supply]
    label: name
    columns:
      name: {oid: 1.3.6.1.2.1.43.11.1.1.6, as: text, description: Description (prtMarkerSuppliesDescription).}
      unit: {oid: 1.3.6.1.2.1.43.11.1.1.7, values: {3: tenThousandthsOfInches, 4: micrometers, 7: impressions, 8: sheets, 11: hours, 12: thousandthsOfOunces, 13: tenthsOfGrams, 14: hundrethsOfFluidOunces, 15: tenthsOfMilliliters, 16: feet, 17: meters, 18: items, 19: percent}, informative: true, description: Unit of the level and capacity (prtMarkerSuppliesSupplyUnit).}
      most: {oid: 1.3.6.1.2.1.43.11.1.1.8, type: int64, min: 0, description: Capacity; negative if unknown (prtMarkerSuppliesMaxCapacity).}
      level: {oid: 1.3.6.1.2.1.43.11.1.1.9, type: int64, min: 0, description: "Remaining level; -3 means that some is left, -2 unknown (prtMarkerSuppliesLevel)."}
      class: {oid: 1.3.6.1.2.1.43.11.1.1.4, static: true, values: {1: other, 3: consumed, 4: filled}, description: Whether it is used up or fills with waste (prtMarkerSuppliesClass).}
      kind: {oid: 1.3.6.1.2.1.43.11.1.1.5, static: true, type: int64, description: "Type, such as 3 for toner and 4 for waste toner (prtMarkerSuppliesType)."}
      left_percent: {oid: 1.3.6.1.2.1.43.11.1.1.9, percent_of: most, type: float64, unit: "%", where: {level: '\d+', most: '[1-9]\d*'}, description: "Share that is left, where the printer measures it."}
  trays:
    title: Trays
    description: A paper tray.
    index: [device, tray]
    label: name
    columns:
      name: {oid: [1.3.6.1.2.1.43.8.2.1.13, 1.3.6.1.2.1.43.8.2.1.18], as: text, description: Name (prtInputName).}
      most: {oid: 1.3.6.1.2.1.43.8.2.1.9, type: int64, min: 0, description: Capacity (prtInputMaxCapacity).}
      level: {oid: 1.3.6.1.2.1.43.8.2.1.10, type: int64, min: 0, description: Current level; -3 means that some is left (prtInputCurrentLevel).}
  alerts:
    title: Alerts
    description: An alert of the printer.
    index: [device, alert]
    columns:
      severity: {oid: 1.3.6.1.2.1.43.18.1.1.2, values: {1: other, 3: critical, 4: warning, 5: warningBinaryChangeEvent}, informative: true, description: Severity (prtAlertSeverityLevel).}
      text: {oid: 1.3.6.1.2.1.43.18.1.1.8, as: text, description: Description (prtAlertDescription).}
checks:
  # Whoever stands at the printer refills paper and clears jams, so only what lasts is a fault.
  # A warning for nothing but low paper or an empty tray is none.
  overall-status:
    value: device_status
    ok_when: value in ["running", "testing"] || value == "warning" && vars.printer_errors in ["0", "13", "0 13"]
    warning_when: vars.printer_errors != null && vars.printer_errors.matches(r"\b(1|3|4|5|7|10|12|14)\b")
    critical_when: value == "down"
    unless: value == "unknown" && vars.printer_errors in ["", null]
    delay: 15m
    depends_on: [printer-supply]
    message: "{device} reports {value}, with the errors [{vars.printer_errors}] (1 no paper, 2 low on toner, 3 no toner, 4 door open, 5 jammed, 6 offline, 7 service requested)"
  # Printers disagree on whether a waste container's level rises or falls. Many stop measuring a refilled cartridge.
  printer-supply: {table: supplies, value: left_percent, where: 'vars.class != "filled" && !(vars.kind in [4, 8, 14, 24, 26])', transient: true}
layout:
  tiles: [device_status, printer_status, pages]
  tables:
    supplies: [left_percent, level, most, unit]
    trays: [level, most]
    alerts: [severity, text]
  titles: {device_status: Status, printer_status: Activity, pages: Pages printed, supplies.left_percent: Left, supplies.most: Capacity, trays.most: Capacity}
