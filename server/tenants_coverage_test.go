package server

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"banyan/internal/rest"
)

var _ = inTenants("coverage", tenantFeature{try: tryCoverage})

// tryCoverage checks that a route is all that it takes for the failure of a tenant's device or probe to reach someone.
func tryCoverage(t *testing.T, c *cloud) {
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer hook.Close()
	acme := c.addTenant("acme", "allow="+hook.Listener.Addr().String())
	c.addProbe(acme)
	paths := []string{acme.home + "/devices/pump", acme.home + plantSite + "/devices/pump", acme.home + plantSite}
	for _, device := range paths[:2] {
		c.ok(acme.token, "create "+device+" simulator")
	}

	expect := func(token, want string) {
		t.Helper()
		for _, path := range paths {
			var raw []byte
			c.eventually(func() string { return path + " is not " + want + ": " + compacted(raw) }, func() bool {
				var report struct{ Sites, Devices []rest.CoverageEntry }
				raw = c.rest(token, "GET", "/coverage", "").raw
				_ = json.Unmarshal(raw, &report) // an error has no entries
				for _, e := range append(report.Sites, report.Devices...) {
					if e.Path == path {
						return e.Notified == want
					}
				}
				return false
			})
		}
	}
	expect(c.token, "hole")
	c.ok(acme.token, "create "+acme.home+"/channels/hook webhook", "url="+hook.URL)
	c.ok(acme.token, "create "+acme.home+"/routes/all route", "channel=/tenants/acme/channels/hook")
	expect(c.token, "covered")
	expect(acme.token, "covered")
}
