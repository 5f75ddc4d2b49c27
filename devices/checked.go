package devices

import "banyan/devices/profiles"

// Checked is a device that comes with checks, from its driver or its profiles.
type Checked interface {
	Device

	// Checks returns the checks that apply now. They can change with a poll, for example one that
	// detects a profile. It may be called concurrently with every other method and must not block.
	// It returns the same slice for as long as nothing has changed, and callers must not modify it.
	// known is false while the device cannot tell yet, as before its first answer.
	Checks() (checks []profiles.DeviceCheck, known bool)
}
