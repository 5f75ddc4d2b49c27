package server

import (
	"strings"
	"testing"

	"banyan/model"
)

// Each context refers to a user, or to one whose path comes later.
const referringTemplate = `contexts:
  /incident-policies/all: {kind: incident-policy, settings: {procedure: /procedures/flood, owner: /rotas/it}}
  /procedures/flood: {kind: procedure, settings: {steps: Close the valve}}
  /reports/bill: {kind: consumption-report, settings: {variables: energy, prices: /reports/prices}}
  /reports/prices: {kind: price-list, settings: {currency: EUR, fee: "10"}}
  /rotas/it: {kind: rota, settings: {users: "${tenant}.admin"}}
  /routes/all: {kind: route, settings: {channel: /rotas/it, escalate: "15m /users/${tenant}.admin, 30m /zone/hook"}}
  /zone: {kind: folder}
  /zone/hook: {kind: webhook, settings: {url: "https://192.0.2.1/"}}
`

var _ = inTenants("template references", tenantFeature{try: func(t *testing.T, c *cloud) {
	const add = "call /system:add_tenant"
	for old, typo := range map[string]string{"30m /zone/hook": "30m /zone/typo", `.admin"}`: `.admin, acme.typo"}`, ".admin, 30m": ".typo, 30m"} {
		c.refuses("typo", c.token, add, "name=acme", "template="+strings.Replace(referringTemplate, old, typo, 1))
		if _, created := c.Tree().Lookup(model.MustPath("/tenants/acme")); created {
			t.Fatalf("a template with %q created the tenant", typo)
		}
	}
	c.ok(c.token, add, "name=acme", "template="+referringTemplate)
	c.until(c.prefix+"/tenants/acme/routes/all:channel", "/tenants/acme/rotas/it")
}})

var _ = inTenants("ad-hoc report", tenantFeature{try: func(_ *testing.T, c *cloud) {
	acme := c.addTenant("acme")
	c.ok(acme.token, "create "+acme.home+"/devices/meter simulator")
	c.ok(acme.token, "create "+acme.home+"/prices/power price-list", "currency=EUR", "fee=10")
	c.until(acme.home+"/devices/meter:state", "ok")
	c.reportShows(acme.token, "EUR", "type=consumption", "variables=setpoint", "prices=/prices/power")
	c.reportShows(acme.token, "/devices/meter", "type=table", "variables=setpoint", "paths=/devices/*")
	c.refuses("not a tenant's name", c.token, "create /reports/usage usage-report", "tenants=https://example.org")
	c.ok(c.token, "create /reports/usage usage-report", "tenants=*, ac*")
}})

var _ = inTenants("audit rows", tenantFeature{try: func(t *testing.T, c *cloud) {
	acme := c.addTenant("acme")
	c.ok(acme.token, "call "+acme.home+":add_event", "message=once")
	if rows := c.tenantAudit(acme.token, "who=acme.admin", "operation=call"); strings.Count(rows, "add_event") != 1 {
		t.Errorf("the call is not in the log once: %s", rows)
	}
}})
