package modbus

import "banyan/devices"

var _ devices.Reserver = Driver{}

// Reserved lists the names that no point of a profile can have.
func (Driver) Reserved() []string {
	return []string{
		"address", "unit", "profile",
		"requests", "exceptions",
	}
}
