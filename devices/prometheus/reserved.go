package prometheus

import "banyan/devices"

var _ devices.Reserver = Driver{}

// Reserved lists the names that no point of a profile can have.
func (Driver) Reserved() []string {
	return []string{
		"url", "profile", "metrics", "max_series", "token", "user", "password", "ca", "server_name",
		"series", "left_out", "scrape_bytes", "scrape_duration",
	}
}
