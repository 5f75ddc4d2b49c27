kind: snmp
title: Dell chassis or remote access controller
description: From DELL-RAC-MIB, for the CMC of a blade chassis and for controllers before iDRAC 7.
match: {has: [1.3.6.1.4.1.674.10892.2], priority: 12}
points:
  model: {oid: [1.3.6.1.4.1.674.10892.2.1.1.19.0, 1.3.6.1.4.1.674.10892.2.1.1.2.0], as: text, description: "Model of the chassis, or else of the controller (drsProductChassisModel, drsProductShortName)."}
  serial_number: {oid: [1.3.6.1.4.1.674.10892.2.1.1.11.0, 1.3.6.1.4.1.674.10892.2.1.1.6.0], as: text, description: "Service tag (drsSystemServiceTag, drsChassisServiceTag)."}
  software_version: {oid: 1.3.6.1.4.1.674.10892.2.1.2.1.0, as: text, description: Firmware of the controller (drsFirmwareVersion).}
  global_status: {oid: 1.3.6.1.4.1.674.10892.2.2.1.0, values: &status {1: other, 2: unknown, 3: ok, 4: nonCritical, 5: critical, 6: nonRecoverable}, description: The worst state of any part (drsGlobalSystemStatus).}
  io_modules: {oid: 1.3.6.1.4.1.674.10892.2.3.1.2.0, values: *status, description: State of the I/O modules (drsIOMCurrStatus).}
  kvm: {oid: 1.3.6.1.4.1.674.10892.2.3.1.3.0, values: *status, description: State of the KVM module (drsKVMCurrStatus).}
  chassis_redundancy: {oid: 1.3.6.1.4.1.674.10892.2.3.1.4.0, values: *status, description: State of the redundancy (drsRedCurrStatus).}
  chassis_supplies: {oid: 1.3.6.1.4.1.674.10892.2.3.1.5.0, values: *status, description: State of the power supplies (drsPowerCurrStatus).}
  chassis_cooling: {oid: 1.3.6.1.4.1.674.10892.2.3.1.6.0, values: *status, description: State of the fans (drsFanCurrStatus).}
  blades: {oid: 1.3.6.1.4.1.674.10892.2.3.1.7.0, values: *status, description: State of the servers (drsBladeCurrStatus).}
  thermal_status: {oid: 1.3.6.1.4.1.674.10892.2.3.1.8.0, values: *status, description: State of the temperature sensors (drsTempCurrStatus).}
  chassis_controller: {oid: 1.3.6.1.4.1.674.10892.2.3.1.9.0, values: *status, description: State of the CMC (drsCMCCurrStatus).}
  ambient_temperature: {oid: 1.3.6.1.4.1.674.10892.2.3.1.10.0, type: float64, unit: °C, description: Temperature at the front panel (drsChassisFrontPanelAmbientTemperature).}
health:
  temperature: {value: ambient_temperature, ignore: 0, check: {warning: 35, critical: 45}}
  fan_status: {value: chassis_cooling, ignore: other|unknown, ok: ok, warning: nonCritical, failed: critical|nonRecoverable}
  power_supply_status: {value: chassis_supplies, ignore: other|unknown, ok: ok, warning: nonCritical, failed: critical|nonRecoverable}
checks:
  overall-status: {value: global_status, ok: ok, critical_when: &critical 'value in ["critical", "nonRecoverable"]', depends_on: [fan, power-supply, temperature, hardware, redundancy]}
  hardware:
    - &part {value: io_modules, where: '!(value in ["other", "unknown"])', ok: ok, critical_when: *critical}
    - {<<: *part, value: kvm}
    - {<<: *part, value: blades}
    - {<<: *part, value: chassis_controller}
    - {<<: *part, value: thermal_status, depends_on: [temperature]}
  redundancy: {<<: *part, value: chassis_redundancy, depends_on: [power-supply, fan]}
