package server

import (
	"fmt"
	"testing"
)

var _ = inTenants("relative paths", tenantFeature{try: func(t *testing.T, c *cloud) {
	acme := c.addTenant("acme")
	c.ok(acme.token, "create "+acme.home+"/devices/gw simulator")
	c.ok(acme.token, "create "+acme.home+"/channels/noc webhook", "url=http://127.0.0.1:1/", "enabled=false")

	for i, home := range []string{"", acme.own, acme.home} {
		device, alert, route := fmt.Sprint(acme.home, "/devices/d", i), fmt.Sprint(acme.home, "/alerts/a", i), fmt.Sprint(acme.home, "/routes/r", i)
		c.ok(acme.token, "create "+device+" simulator", "parent="+home+"/devices/gw")
		c.ok(acme.token, "create "+alert+" alert", "watch="+home+"/devices/*:setpoint", "when=value > 90", "message=/devices/gw")
		c.ok(acme.token, "create "+route+" route", "channel="+home+"/channels/noc", "definitions=/**")
		c.ok(acme.token, "set "+route+":escalate", "5m "+home+"/channels/noc")

		c.until(device+":parent", acme.home+"/devices/gw")
		c.until(alert+":watch", "/tenants/acme/devices/*:setpoint")
		c.until(alert+":message", "/devices/gw")
		c.until(route+":channel", "/tenants/acme/channels/noc")
		c.until(route+":definitions", "/**")
		c.until(route+":escalate", "5m /tenants/acme/channels/noc")
	}
}})
