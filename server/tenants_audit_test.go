package server

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

var _ = inTenants("audit", tenantFeature{try: tryAudit})

var _ = inTenants("technician", tenantFeature{try: tryTechnician})

func (c *cloud) tenantAudit(token string, arguments ...string) string {
	c.t.Helper()
	return c.ok(token, "call /tenants/acme/users:audit", arguments...)["rows"]
}

// expectWords checks that a text has each word, and none of those that begin with "!".
func expectWords(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, word := range words {
		if rest, absent := strings.CutPrefix(word, "!"); strings.Contains(text, rest) == absent {
			t.Errorf("expected %s in %s", word, text)
		}
	}
}

func tryAudit(t *testing.T, c *cloud) {
	former := c.addTenant("acme")
	c.ok(former.token, "create "+former.home+"/devices/former simulator")
	c.ok(c.token, "call /tenants/acme:delete", "name=acme")
	c.eventually(func() string { return "the name stays taken" }, func() bool {
		_, refusal := c.command(c.token, "create /tenants/acme tenant")
		return refusal == ""
	})
	admin := c.ok(c.token, "call /tenants/acme/users:add", "name=admin", "right=administer")
	c.until(former.home+"/alerts/device-down:enabled", "true")
	home, token := former.home, c.login(admin["user"], admin["password"])
	globex := c.addTenant("globex")

	c.ok(token, "create "+home+"/devices/pump simulator")
	batch := router.Request{Op: controller.OpApply, Edits: []router.Edit{
		{Op: controller.OpCreate, Path: model.MustPath(home + "/devices/by-staff"), Kind: "simulator"},
		{Op: controller.OpCreate, Path: model.MustPath(globex.home + "/devices/theirs"), Kind: "simulator"},
	}}
	if _, err := c.execute(auth.Principal(AdminName, "front"), batch); err != nil {
		t.Fatal(err)
	}
	c.refuses("40", globex.token, "remove "+home+"/devices/pump")
	c.refuses("into or out of", c.token, "move "+home+"/devices/pump "+globex.home+"/devices/pump")
	c.refuses("403", token, "set /tenants/acme:max_devices", "1000")
	expectWords(t, c.tenantAudit(token), "/devices/pump", "/devices/by-staff", "login", "refused: denied", "!former", "!globex", "!theirs", "!127.0.0.1")
	expectWords(t, c.tenantAudit(token, "path=/devices/pump"), "/devices/pump", "!by-staff")
	expectWords(t, c.tenantAudit(token, "who=acme.admin", "limit=1"), "max_devices", "!pump")
	expectWords(t, c.tenantAudit(token, "outcome=refused: denied: "), "!refused")

	c.ok(token, "call /tenants/acme/users:add", "name=eve", "right=operate")
	for _, other := range []string{globex.token, c.ok(token, "call /tenants/acme/users:create_token", "name=eve")["token"]} {
		c.refuses("40", other, "call /tenants/acme/users:audit")
		c.refuses("40", other, "call /tenants/acme/users:tunnel_records")
	}

	// A tenant from before the upgrade has no record.
	tenant, _ := c.Tree().Lookup(model.MustPath("/tenants/acme"))
	if _, err := c.commits.Do(t.Context(), store.Commit{Changes: []store.Change{store.DeleteRecord{Space: "tenant-audit", Key: tenant.ID.String()}}}); err != nil {
		t.Fatal(err)
	}
	expectWords(t, c.tenantAudit(token), "!pump")
}

func TestTenantAuditLogFollowsItsHome(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	acme := c.addTenant("acme")
	c.ok(acme.token, "create "+acme.home+"/devices/before simulator")

	c.move(acme, c.addWorker("w2"))
	const home = "/workers/w2/tenants/acme"
	c.until(home+"/alerts/device-down:enabled", "true")
	c.ok(c.token, "create "+home+"/devices/after simulator")
	expectWords(t, c.tenantAudit(c.token, "path=/devices"), home+"/devices/before", home+"/devices/after", "!/workers/w1")
}

// tryTechnician does the tasks of a provider's user who is confined to one tenant.
func tryTechnician(t *testing.T, c *cloud) {
	acme, globex := c.addTenant("acme", "allow_status_page=true"), c.addTenant("globex")
	probe, site := c.addProbe(acme), acme.home+plantSite
	c.addProbe(globex)
	const password = "a long password of the technician"
	c.ok(c.token, "create /users/tech user", "password="+password, "rules=pattern,right\n/tenants/acme,view\n/tenants/acme/*/**,configure\n"+acme.home+"/*/**,configure")
	tech := c.login("tech", password)

	expectWords(t, c.ok(tech, "call /tenants/acme:inventory")["nodes"], site, "!globex")
	file := "file=contexts: {/alerts/hot: {kind: alert, settings: {watch: '/devices/*:speed', when: value > 1}}}"
	expectWords(t, c.ok(tech, "call /tenants/acme:try_assignment", file, "sites="+c.prefix+"/tenants/*/sites/*")["sites"], site, "!globex")
	c.ok(acme.token, "call /tenants/acme/users:add", "name=eve", "right=operate")
	c.refuses("needs configure", c.ok(acme.token, "call /tenants/acme/users:create_token", "name=eve")["token"], "call /tenants/acme:try_assignment", file, "sites="+site)

	c.ok(acme.token, "create "+acme.home+"/devices/pump simulator")
	c.ok(acme.token, "create /tenants/acme/status-page status-page", serviceRows("Pump,"+acme.home+"/devices/pump"))
	c.ok(tech, "create /tenants/acme/status-page/works status-notice", "title=Works")
	c.refuses("403", tech, "call /tenants/acme/status-page:publish")

	server, _ := startProvider(t, redirectURL) // stands in for a switch: no tunnel reaches a listener of this process
	address := server[strings.LastIndex(server, ":")+1:]
	probe.ok(probe.token, "create /devices/switch tcp", "address=127.0.0.1:"+address)
	device := site + "/devices/switch"
	c.until(device+":address", "127.0.0.1:"+address)
	c.refuses("has not been granted tunnels", tech, "call "+device+":tunnel_ping")
	c.ok(c.token, "set /users/tech:allow_tunnels", "true")
	allow := func(node *running, list string) {
		for _, export := range controller.DirectlyBelow(node.Tree(), controller.ExportsPath) {
			node.ok(node.token, "set "+export.Path.String()+":allow_tunnel", list)
		}
	}
	if c.worker != c.running {
		allow(c.worker, "below")
	}
	allow(probe, "127.0.0.2:22")
	c.refuses("allows no tunnel", tech, "call "+device+":tunnel_ping")
	allow(probe, "127.0.0.1:"+address)
	if results, refusal := c.command(tech, "call "+device+":tunnel_ping"); results["ok"] != "true" && !strings.Contains(refusal, "ping_group_range") {
		t.Errorf("ping: %v %s", results, refusal)
	}

	session := c.ok(tech, "call "+device+":tunnel_open", "port="+address, "reason=firmware")["session"]
	c.ok(tech, "call "+device+":tunnel_close", "session="+session)
	expectWords(t, c.ok(acme.token, "call /tenants/acme/users:tunnel_records")["tunnels"], "tech", device, "firmware", "its user closed it", "!127.0.0.1")
	expectWords(t, c.ok(globex.token, "call /tenants/globex/users:tunnel_records")["tunnels"], "!tech")
}
