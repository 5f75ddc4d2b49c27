package server

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"
)

// TestTenantReadsNoAuditEntries guards the events named act, which reveal the provider's names,
// addresses and rules.
func TestTenantReadsNoAuditEntries(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme := c.addTenant("acme")
		c.ok(c.token, "call /tenants/acme/users:add", "name=viewer")
		viewer := c.ok(c.token, "call /tenants/acme/users:create_token", "name=viewer")["token"]
		definition := []string{"log=event", `when=name == "act" || message == "marker"`, "by=name,message"}
		c.ok(acme.token, "create "+acme.home+"/alerts/own alert", definition...)
		c.worker.ok(c.worker.token, "create /tenants/acme/alerts/by-provider alert", definition...)
		c.ok(c.token, "set /tenants/acme:max_users", "7")
		c.worker.ok(c.worker.token, "create /tenants/acme/hall folder")

		for node, want := range map[*running]string{c.running: "set /tenants/acme:max_users", c.worker: "create /tenants/acme/hall"} {
			acts := func() string { return string(node.rest(node.token, "GET", "/search?name=act", "").raw) }
			c.eventually(acts, func() bool { return strings.Contains(acts(), want) })
		}
		c.ok(acme.token, "call "+acme.home+":add_event", "message=marker", "name=marker")
		c.alertOf(acme.home + "/alerts/own")
		c.alertOf(acme.home + "/alerts/by-provider")

		for _, token := range []string{viewer, acme.token} {
			for _, target := range []string{"/events", "/search", "/count?by=name", "/tail?last=100", "/alerts"} {
				var seen string
				c.eventually(func() string { return target + " lacks the tenant's own event: " + seen }, func() bool {
					_, seen, _ = c.send(token, probe{method: http.MethodGet, target: rest.Prefix + target})
					return strings.Contains(seen, "marker")
				})
				if strings.Contains(seen, `"act"`) || strings.Contains(seen, ": done") {
					t.Errorf("%s: %.1000s", target, seen)
				}
			}
		}
	})
}

func TestTenantIsToldTheRightPath(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	acme := c.addTenant("acme")
	const instead = "set /tenants/acme:max_devices instead"
	c.refuses(instead, c.token, "set "+acme.home+":max_devices", "50")
	batch := fmt.Sprintf(`{"edits":[{"path":%q,"change":{"texts":{"max_devices":"50"}}}]}`, acme.home)
	if _, raw := c.post("/banyan.api.v1.TreeService/Apply", c.token, batch); !strings.Contains(string(raw), instead) {
		t.Errorf("in a batch: %s", raw)
	}

	c.refuses("the tenant's folder channels lists them", acme.token, "create "+acme.home+"/routes/r route", "channel=/channels/w")
	c.refuses("the tenant's folder channels lists them", acme.token, "create "+acme.home+"/reports/r table", "variables=setpoint", "channel=/channels/w")
	c.refuses("banyan ls /channels", c.token, "create /routes/r route", "channel=/channels/w")
}
