package server

import (
	"net/http"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
)

func TestHeavyTenantIsToldOnlyOfItsOwnRoutes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c, in := startCloud(t, false), newInbox(t)
	acme, globex := c.addTenant("acme", "allow="+in.address), c.addTenant("globex", "allow="+in.address)
	c.routeTo(in, acme, "own")
	c.routeTo(in, globex, "other")
	c.ok(c.token, "create /channels/operator webhook", "url=http://"+in.address)
	c.ok(c.token, "create /routes/operator route", "channel=/channels/operator")
	c.ok(acme.token, "set /tenants/acme/alerts/device-down:delay", "0s")
	c.addSite(acme.token, "/tenants/acme/devices/refused", "127.0.0.1:1")

	target := "/api/v1/alerts/" + c.alertOf("/tenants/acme/alerts/device-down").ID + "/explanation"
	explained := func(token string) string { return c.expectStatus("the explanation", http.StatusOK, token, target) }
	c.untilText(func() string { return explained(c.token) }, "Notified: /channels/operator, /tenants/acme/channels/own.")
	if got := explained(c.token); strings.Contains(got, "globex") {
		t.Errorf("the operator is told of a tenant that has no part in it: %s", got)
	}
	if got := explained(acme.token); !strings.Contains(got, "Notified: /tenants/acme/channels/own.") || strings.Contains(got, "operator") || strings.Contains(got, "globex") {
		t.Errorf("the tenant is told %s", got)
	}
	c.expectStatus("another tenant's alert", http.StatusNotFound, globex.token, target)
}
