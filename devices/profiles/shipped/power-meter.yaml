# The register map is that of Eastron's SDM630, which many three-phase meters share: input registers with float32, most significant register first.
kind: modbus
title: Three-phase power meter
description: A three-phase energy meter with the register map of the SDM630 family.
options: {area: input, order: abcd, max_registers: 80, gap: 12}
points:
  l1_voltage: {register: 0, format: float32, unit: V, description: Voltage from phase 1 to neutral.}
  l2_voltage: {register: 2, format: float32, unit: V, description: Voltage from phase 2 to neutral.}
  l3_voltage: {register: 4, format: float32, unit: V, description: Voltage from phase 3 to neutral.}
  l1_current: {register: 6, format: float32, unit: A, description: Current in phase 1.}
  l2_current: {register: 8, format: float32, unit: A, description: Current in phase 2.}
  l3_current: {register: 10, format: float32, unit: A, description: Current in phase 3.}
  l1_power: {register: 12, format: float32, unit: W, description: Active power in phase 1.}
  l2_power: {register: 14, format: float32, unit: W, description: Active power in phase 2.}
  l3_power: {register: 16, format: float32, unit: W, description: Active power in phase 3.}
  l1_power_factor: {register: 30, format: float32, description: Power factor of phase 1.}
  l2_power_factor: {register: 32, format: float32, description: Power factor of phase 2.}
  l3_power_factor: {register: 34, format: float32, description: Power factor of phase 3.}
  current: {register: 48, format: float32, unit: A, description: Sum of the phase currents.}
  power: {register: 52, format: float32, unit: W, description: Active power of all phases.}
  apparent_power: {register: 56, format: float32, unit: VA, description: Apparent power of all phases.}
  reactive_power: {register: 60, format: float32, unit: var, description: Reactive power of all phases.}
  power_factor: {register: 62, format: float32, description: Power factor of all phases.}
  frequency: {register: 70, format: float32, unit: Hz, description: Supply frequency.}
  energy_imported: {register: 72, format: float32, unit: kWh, description: Total active energy imported.}
  energy_exported: {register: 74, format: float32, unit: kWh, description: Total active energy exported.}
  l12_voltage: {register: 200, format: float32, unit: V, description: Voltage from phase 1 to phase 2.}
  l23_voltage: {register: 202, format: float32, unit: V, description: Voltage from phase 2 to phase 3.}
  l31_voltage: {register: 204, format: float32, unit: V, description: Voltage from phase 3 to phase 1.}
  neutral_current: {register: 224, format: float32, unit: A, description: Current in the neutral conductor.}
  energy: {register: 342, format: float32, unit: kWh, description: Active energy of both directions.}
layout:
  tiles: [power, current, power_factor, frequency, energy_imported]
  groups:
    Phase 1: [l1_voltage, l1_current, l1_power, l1_power_factor]
    Phase 2: [l2_voltage, l2_current, l2_power, l2_power_factor]
    Phase 3: [l3_voltage, l3_current, l3_power, l3_power_factor]
    Between phases: [l12_voltage, l23_voltage, l31_voltage]
    Totals: [apparent_power, reactive_power, neutral_current, energy_exported]
  titles: {l12_voltage: L1 to L2, l23_voltage: L2 to L3, l31_voltage: L3 to L1}
