package mqtt

import "banyan/devices"

var _ devices.Reserver = Driver{}

// Reserved lists the names that no point of a profile can have.
func (Driver) Reserved() []string {
	return []string{
		"url", "client_id", "user", "password", "ca", "profile", "topics", "max_topics", "sparkplug", "host_id",
		"connected", "messages", "refused", "left_out",
	}
}
