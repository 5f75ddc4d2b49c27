package snmp

import "banyan/devices"

var _ devices.Reserver = Driver{}

// Reserved lists the names that no point of a profile can have.
func (Driver) Reserved() []string {
	names := []string{
		"address", "version", "community", "user", "auth_protocol", "auth_password", "priv_protocol", "priv_password", "context_name",
		"profile", "interfaces", "max_rows", "max_oids", "max_repetitions", "retries",
		"uptime", "boot_time", "restarts", "profile_used", "problems",
	}
	for i := range builtin().Points {
		names = append(names, builtin().Points[i].Name)
	}
	return names
}
