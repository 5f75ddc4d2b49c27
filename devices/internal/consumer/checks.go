package consumer

import "banyan/devices/profiles"

// checks test totals instead of changes, since the first value of a run may already be above 0.
var checks = []profiles.DeviceCheck{{
	Name: "records-lost", Variable: "lost", Warning: profiles.At(1),
	Message:     "{device}: the broker deleted {value} records before they were read",
	Description: "The device's gap events say which. Raise the retention or add nodes; then disable and enable the device.",
}, {
	Name: "records-missing", Variable: "gaps", Warning: profiles.At(1),
	Message:     "{device}: records may be missing; see its gap events",
	Description: "The device's gap events say why, and what can be read again. Afterwards, disable and enable the device.",
}, {
	Name: "records-quarantined", Variable: "quarantined", Warning: profiles.At(1),
	Message:     "{device}: {value} records could not be decoded",
	Description: "They are in the quarantine. Correct the producer or the format; then disable and enable the device.",
}}

// Checks warn of lost, missing and quarantined records.
func (*Device) Checks() (_ []profiles.DeviceCheck, known bool) { return checks, true }
