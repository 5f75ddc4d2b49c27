package server

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/pki"
)

const customerTemplate = `variables:
  company:
  devices: 5
tenant:
  label: ${company}
  tags: {plan: gold}
  settings: {allow: 192.0.2.0/24, max_devices: "${devices}"}
users:
  admin: administer
  bob: operate
probes:
  plant: {label: "${company} plant", ask_right: configure, ask_secrets: true}
contexts:
  /checks: {settings: {notify: true}}
  /channels/hook: {kind: webhook, settings: {url: "https://192.0.2.1/${tenant}"}}
  /routes/all: {kind: route, settings: {channel: /channels/hook}}
  /rotas/it: {kind: rota, settings: {users: "${tenant}.bob"}}
  /alerts/high: {kind: alert, settings: {watch: "/devices/*:polls", when: value < 0}}
templates:
  pump: {kind: simulator, label: "${company} ${name}", settings: {points: 1}}
instances:
  - {template: pump, path: "/devices/${name}", with: [{name: a}, {name: b}]}
`

var _ = inTenants("template", tenantFeature{try: func(t *testing.T, c *cloud) {
	const add = "call /system:add_tenant"
	arguments := func(old, replacement, variables string) []string {
		return []string{"name=acme", "file=t.yaml", "variables=" + variables, "template=" + strings.Replace(customerTemplate, old, replacement, 1)}
	}
	const company = `{"company": "Acme: {Water}"}`
	for _, bad := range []struct{ old, replacement, variables, want string }{
		{"", "", `{}`, "t.yaml:2:"},
		{"", "", `{"company": "x", "device": "1"}`, `no variable "device"`},
		{"", "", `{"company": "x", "devices": "many"}`, "t.yaml:7:"},
		{"", "", `{"company": "x", "devices": "1"}`, "max_devices of at least 2"},
		{"${devices}", "${device}", company, "t.yaml:7:"},
		{"192.0.2.0/24", "example.org", company, "t.yaml:7:"},
		{"bob: operate", "bob: configure", company, "t.yaml:10:"},
		{"ask_right: configure", "ask_right: view", company, "t.yaml:12:"},
		{"channel: /channels/hook", "channel: /channels/nothing", company, "t.yaml:16:"},
		{"${tenant}.bob", "${tenant}.eve", company, "t.yaml:17:"},
		{"value < 0", "value <", company, "t.yaml:18:"},
		{"/alerts/high: {", "/users/x: {kind: user}\n  /alerts/high: {", company, "t.yaml:18:"},
	} {
		c.refuses(bad.want, c.token, add, arguments(bad.old, bad.replacement, bad.variables)...)
		if _, created := c.Tree().Lookup(model.MustPath("/tenants/acme")); created {
			t.Fatalf("a template with %q created the tenant", bad.replacement)
		}
	}

	credentials := func() map[string]string {
		var list []struct{ Name, Value string }
		if err := json.Unmarshal([]byte(c.ok(c.token, add, arguments("", "", company)...)["credentials"]), &list); err != nil {
			t.Fatal(err)
		}
		byName := map[string]string{}
		for _, one := range list {
			byName[one.Name] = one.Value
		}
		return byName
	}
	first, home := credentials(), c.prefix+"/tenants/acme"
	if token, _ := pki.ParseToken(first["plant"]); first["acme.bob"] == "" || token.Asks != (pki.Asks{Right: model.RightConfigure, Secrets: true}) {
		t.Errorf("bob has no password, or the probe is asked for %v", token.Asks)
	}
	for address, want := range map[string]string{
		"/devices/b:points": "1", "/checks:notify": "true", "/rotas/it:users": "acme.bob", "/alerts/high:watch": "/tenants/acme/devices/*:polls", "/probes/plant:state": "invited",
	} {
		c.until(home+address, want)
	}

	// A repeat adds what is missing, and leaves the rest.
	c.ok(c.token, "remove "+home+"/devices/a")
	c.ok(c.token, "set "+home+"/devices/b:points", "2")
	if again := credentials(); again["acme.bob"] != "" || again["plant"] != "" {
		t.Error("the repeat replaced a password or a token")
	}
	c.until(home+"/devices/a:points", "1")
	c.until(home+"/devices/b:points", "2")
	c.refuses("exists, with another label", c.token, add, arguments("", "", `{"company": "Another"}`)...)
	c.refuses("40", c.ok(c.token, "call /tenants/acme/users:create_token", "name=admin")["token"], add, arguments("", "", company)...)
}})

var _ = inTenants("invitations", tenantFeature{
	kinds: []string{"tenant-invitation"},
	plant: func(c *cloud, victim tenant) []string {
		path := victim.home + "/invitations/shops"
		c.ok(victim.token, "create "+path+" tenant-invitation")
		return []string{path}
	},
	try: func(t *testing.T, c *cloud) {
		acme, globex := c.addTenant("acme", "max_probes=2"), c.addTenant("globex")
		shops := acme.home + "/invitations/shops"
		c.ok(acme.token, "create "+shops+" tenant-invitation")
		c.refuses("404", globex.token, "call "+shops+":invite", "uses=5")
		token := "token=" + c.ok(acme.token, "call "+shops+":invite", "uses=5", "ask_right=configure", "ask_support=true")["token"]

		first, second, third := startCloudNode(t, "Shop.1", nil), startCloudNode(t, "Shop.1", nil), startCloudNode(t, "third", nil)
		first.ok(first.token, "call /links:join", token)
		second.ok(second.token, "call /links:join", token)
		third.refuses("quota of probes, which is 2", third.token, "call /links:join", token)
		first.until("/exports/"+c.worker.cfg.Name+":right", "view") // asking grants nothing

		probe := acme.home + "/probes/shop-1"
		c.until(probe+":state", "waiting")
		c.until(probe+"-2:state", "waiting")
		c.until(shops+":used", "2")
		c.until(acme.home+"/sites/shop-1/system:version", "absent")
		c.refuses("404", globex.token, "call "+probe+":approve")
		c.ok(acme.token, "call "+probe+":approve")
		c.until(probe+":state", "up")
		c.worker.until("/links/acme.shop-1:keep_backups", "16777216")
		c.ok(acme.token, "call "+probe+"-2:delete")

		// The token ends with its context, even if another takes the path, as after a move away and back.
		c.ok(acme.token, "remove "+shops)
		c.ok(acme.token, "create "+shops+" tenant-invitation")
		third.refuses("invitation", third.token, "call /links:join", token)
		token = "token=" + c.ok(acme.token, "call "+shops+":invite", "uses=5", "auto_approve=true")["token"]
		c.ok(c.token, "call /tenants/acme:delete", "name=acme")
		c.addTenant("acme")
		third.refuses("invitation", third.token, "call /links:join", token)
	},
})

func TestTenantKeepsTheCopiedHistoryOfAReplacedProbe(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	c.ok(c.token, "create /history/all history-copy", "paths=/workers/**", "every=1s")
	acme := c.addTenant("acme")
	history := func() string { return c.reader(acme.token, "/history"+acme.home+plantSite+"/devices/a:setpoint")() }
	shows := func(value string) {
		t.Helper()
		c.eventually(history, func() bool { return strings.Contains(history(), value) })
	}
	addProbe := func(value string) *running {
		probe := c.addProbe(acme)
		probe.ok(probe.token, "create /devices/a simulator")
		probe.ok(probe.token, "set /devices/a:setpoint", value)
		shows(value)
		return probe
	}

	addProbe("4711.25")
	time.Sleep(15 * time.Second) // the copy cannot be read while the probe answers
	c.ok(acme.token, "call "+acme.home+"/probes/plant:delete")
	addProbe("4712.25")
	shows("4711.25")

	c.ok(c.token, "call /tenants/acme:delete", "name=acme")
	acme = c.addTenant("acme")
	addProbe("4713.25")
	time.Sleep(3 * time.Second) // until its owners are noted
	if past := history(); strings.Contains(past, "4711.25") || strings.Contains(past, "4712.25") {
		t.Errorf("the new tenant has the history of the former one: %s", past)
	}
}
