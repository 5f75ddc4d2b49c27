package snmp

import (
	"fmt"
	"slices"

	"banyan/devices"
	"banyan/devices/profiles"
)

// CEL conditions for the reasons why a UPS may use its battery although it has mains power.
const (
	selfTest = `has(vars.test_result) && vars.test_result in ["testInProgress", "inProgress"] || ` +
		`has(vars.battery_test) && vars.battery_test in ["testInProgress", "inProgress"]`
	calibration = `has(vars.calibration) && vars.calibration == "inProgress" || ` +
		`has(vars.test_kind) && vars.test_kind == "1.3.6.1.2.1.33.1.7.7.5" && has(vars.test_result) && vars.test_result == "inProgress"`
)

// duringTest returns a condition that holds during a test, unless the UPS gives another reason for
// using its battery or has no input voltage.
func duringTest(test string) string {
	otherReason := has("last_transfer") + ` && vars.last_transfer != "selfTest"`
	noInput := has("input_voltage") + ` && vars.input_voltage < 50`
	return fmt.Sprintf("((%s) && !(%s) && !(%s))", test, otherReason, noInput)
}

// has returns a condition that holds if another variable has a good value. Without this guard, an
// optional variable of bad quality would leave the whole check undecided.
func has(name string) string { return fmt.Sprintf("has(vars.%[1]s) && vars.%[1]s != null", name) }

// deviceChecks are the checks of the driver's own variables and of the health variables that
// describe the whole device.
func deviceChecks() []profiles.DeviceCheck {
	// hrSystemUptime distinguishes a reboot from a restart of the agent alone. The restart count
	// starts over when the node restarts, which may have lost power too, but the result of Learn is
	// stored.
	reboot := profiles.Standard("reboot", "", "uptime")
	reboot.Measure = `double((` + has("system_uptime") + ` && vars.system_uptime > value ? vars.system_uptime : value).getSeconds()) / 60.0`
	reboot.Learn = `vars.restarts > 0 || ` + reboot.Measure + ` > 16.0`

	// A calibration drains the battery on purpose.
	draining := "value && !" + duringTest(calibration) + " && "
	onBattery := profiles.Standard("ups-on-battery", "", "on_battery")
	onBattery.Measure = draining + has("battery_runtime") + ` ? dyn(double(vars.battery_runtime.getSeconds()) / 60.0) : null`
	onBattery.Details = "{measure} min left, {vars.battery_charge} % charge"
	onBattery.Live = true
	onBattery.Warning.When = draining + "!" + duringTest(selfTest)
	onBattery.Critical.When = `value && has(vars.battery_health) && vars.battery_health == "failed" || ` +
		draining + `(has(vars.battery_health) && vars.battery_health == "warning" || ` + has("battery_charge") + ` && vars.battery_charge <= 20)`
	onBattery.Critical.Limit = `vars.low_battery_time != null && vars.low_battery_time > duration("0s") ? dyn(double(vars.low_battery_time.getSeconds()) / 60.0) : null`

	// While the UPS runs on battery, a low battery is part of that alert.
	battery := profiles.Standard("battery", "", "battery_health")
	battery.Unless = "has(vars.on_battery) && vars.on_battery == true"
	battery.Message = "{device}: the battery is low, worn or faulty ({value})"
	battery.Warning.When = `value != "ok"`
	battery.Critical.When = `value == "failed"`

	// Many printers always report all their memory as used.
	memory := profiles.Standard("memory", "", "memory_used_percent")
	memory.Unless = "has(vars.printer_status) && value >= 100"

	return []profiles.DeviceCheck{reboot, profiles.Standard("cpu", "", "cpu_percent"), memory, onBattery, battery}
}

// Checks lists the checks that the driver has, besides those in the checks sections of profiles.
func (Driver) Checks() []profiles.DeviceCheck {
	all := slices.Concat(deviceChecks(), portChecks(), devices.ProcessChecks())
	for _, variable := range []int{healthTemperature, healthFans, healthPowerSupplies} {
		all = append(all, summaryCheck(variable))
	}
	return append(all, stallCheck)
}

// summaryCheck returns a check on a health variable, for a source whose own point is not published.
func summaryCheck(variable int) profiles.DeviceCheck {
	c := profiles.Standard(partChecks[variable], "", healthVariables[variable].Name)
	if variable != healthTemperature {
		c.Warning.When, c.Critical.When = `value != "ok"`, `value == "failed"`
	}
	return c
}
