kind: snmp
title: Printer
description: A printer of any maker that follows RFC 3805 (Printer-MIB). Not tried against a recording of a real device.
match: {has: [1.3.6.1.2.1.43.5.1], priority: 20}
points:
  printer_name: {oid: 1.3.6.1.2.1.43.5.1.1.16.1, as: text, description: What it is called (prtGeneralPrinterName).}
  serial_number: {oid: 1.3.6.1.2.1.43.5.1.1.17.1, as: text, description: Its serial number (prtGeneralSerialNumber).}
  model: {oid: 1.3.6.1.2.1.25.3.2.1.3.1, as: text, description: What it is (hrDeviceDescr).}
  device_status: {oid: 1.3.6.1.2.1.25.3.2.1.5.1, values: {1: unknown, 2: running, 3: warning, 4: testing, 5: down}, description: How it is (hrDeviceStatus).}
  printer_status: {oid: 1.3.6.1.2.1.25.3.5.1.1.1, values: {1: other, 2: unknown, 3: idle, 4: printing, 5: warmup}, description: What it does (hrPrinterStatus).}
  printer_errors: {oid: 1.3.6.1.2.1.25.3.5.1.2.1, as: bits, description: "What is wrong: 0 low on paper, 1 no paper, 2 low on toner, 3 no toner, 4 door open, 5 jammed, 6 offline, 7 service requested (hrPrinterDetectedErrorState)."}
  pages: {oid: 1.3.6.1.2.1.43.10.2.1.4.1.1, type: int64, description: How many it has printed (prtMarkerLifeCount).}
tables:
  supplies:
    title: Supplies
    description: Toner, ink and others.
    index: [device, supply]
    label: name
    columns:
      name: {oid: 1.3.6.1.2.1.43.11.1.1.6, as: text, description: What it is (prtMarkerSuppliesDescription).}
      unit: {oid: 1.3.6.1.2.1.43.11.1.1.7, values: {3: tenThousandthsOfInches, 4: micrometers, 7: impressions, 8: sheets, 11: hours, 12: thousandthsOfOunces, 13: tenthsOfGrams, 14: hundrethsOfFluidOunces, 15: tenthsOfMilliliters, 16: feet, 17: meters, 18: items, 19: percent}, description: In which unit it is counted (prtMarkerSuppliesSupplyUnit).}
      most: {oid: 1.3.6.1.2.1.43.11.1.1.8, type: int64, min: 0, description: "How much it can be; negative where that is not known (prtMarkerSuppliesMaxCapacity)."}
      level: {oid: 1.3.6.1.2.1.43.11.1.1.9, type: int64, min: 0, description: "How much is left; -3 means some, -2 means not known (prtMarkerSuppliesLevel)."}
  trays:
    title: Trays
    description: An input of paper.
    index: [device, tray]
    label: name
    columns:
      name: {oid: [1.3.6.1.2.1.43.8.2.1.13, 1.3.6.1.2.1.43.8.2.1.18], as: text, description: What it is called (prtInputName).}
      most: {oid: 1.3.6.1.2.1.43.8.2.1.9, type: int64, min: 0, description: How much it can hold (prtInputMaxCapacity).}
      level: {oid: 1.3.6.1.2.1.43.8.2.1.10, type: int64, min: 0, description: "How much is in it; -3 means some (prtInputCurrentLevel)."}
  alerts:
    title: Alerts
    description: What the printer has to say.
    index: [device, alert]
    columns:
      severity: {oid: 1.3.6.1.2.1.43.18.1.1.2, values: {1: other, 3: critical, 4: warning, 5: warningBinaryChangeEvent}, description: How bad it is (prtAlertSeverityLevel).}
      text: {oid: 1.3.6.1.2.1.43.18.1.1.8, as: text, description: What it is (prtAlertDescription).}
