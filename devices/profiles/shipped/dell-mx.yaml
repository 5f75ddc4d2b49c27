kind: snmp
title: Dell PowerEdge MX chassis
description: From DELL-MM-MIB-SMIv2, for OpenManage Enterprise Modular.
match: {sys_object_id: [1.3.6.1.4.1.674.10892.6], priority: 13}
points:
  model: {oid: [1.3.6.1.4.1.674.10892.6.1.1.15.0, 1.3.6.1.4.1.674.10892.6.1.1.1.0], as: text, description: Model (dmmProductChassisModel).}
  serial_number: {oid: 1.3.6.1.4.1.674.10892.6.1.1.6.0, as: text, description: Service tag (dmmChassisServiceTag).}
  software_version: {oid: [1.3.6.1.4.1.674.10892.6.1.2.1.0, 1.3.6.1.4.1.674.10892.6.1.1.5.0], as: text, description: Firmware (dmmFirmwareVersion).}
  global_status: {oid: 1.3.6.1.4.1.674.10892.6.2.1.0, values: &status {1: other, 2: unknown, 3: ok, 4: nonCritical, 5: critical, 6: nonRecoverable}, description: The worst state of any part (dmmGlobalSystemStatus).}
  io_modules: {oid: 1.3.6.1.4.1.674.10892.6.3.1.1.0, values: *status, description: State of the I/O modules (dmmIOMCurrStatus).}
  chassis_redundancy: {oid: 1.3.6.1.4.1.674.10892.6.3.1.2.0, values: *status, description: State of the redundancy (dmmRedCurrStatus).}
  chassis_supplies: {oid: 1.3.6.1.4.1.674.10892.6.3.1.3.0, values: *status, description: State of the power supplies (dmmPowerCurrStatus).}
  chassis_cooling: {oid: 1.3.6.1.4.1.674.10892.6.3.1.4.0, values: *status, description: State of the fans (dmmFanCurrStatus).}
  blades: {oid: 1.3.6.1.4.1.674.10892.6.3.1.5.0, values: *status, description: State of the servers (dmmBladeCurrStatus).}
  thermal_status: {oid: 1.3.6.1.4.1.674.10892.6.3.1.6.0, values: *status, description: State of the temperature sensors (dmmTempCurrStatus).}
  chassis_controller: {oid: 1.3.6.1.4.1.674.10892.6.3.1.7.0, values: *status, description: State of the management modules (dmmMMCurrStatus).}
  ambient_temperature: {oid: 1.3.6.1.4.1.674.10892.6.3.1.8.0, type: float64, unit: °C, description: Temperature at the front panel (dmmChassisFrontPanelAmbientTemperature).}
health:
  temperature: {value: ambient_temperature, ignore: 0, check: {warning: 35, critical: 45}}
  fan_status: {value: chassis_cooling, ignore: other|unknown, ok: ok, warning: nonCritical, failed: critical|nonRecoverable}
  power_supply_status: {value: chassis_supplies, ignore: other|unknown, ok: ok, warning: nonCritical, failed: critical|nonRecoverable}
checks:
  overall-status: {value: global_status, ok: ok, critical_when: &critical 'value in ["critical", "nonRecoverable"]', depends_on: [fan, power-supply, temperature, hardware, redundancy]}
  hardware:
    - &part {value: io_modules, where: '!(value in ["other", "unknown"])', ok: ok, critical_when: *critical}
    - {<<: *part, value: blades}
    - {<<: *part, value: chassis_controller}
    - {<<: *part, value: thermal_status, depends_on: [temperature]}
  redundancy: {<<: *part, value: chassis_redundancy, depends_on: [power-supply, fan]}
