package server

import (
	"net/http"
	"strings"
	"testing"
)

var _ = inTenants("on-call", tenantFeature{
	kinds: []string{"rota", "heartbeat"},
	plant: func(c *cloud, victim tenant) []string {
		user := strings.TrimPrefix(victim.own, "/tenants/") + ".admin"
		c.setContact(victim.token, "", `{"ntfy": "`+secretWord+`"}`)
		c.ok(victim.token, "create "+victim.home+"/channels/pager webhook", "url=http://127.0.0.1:1/"+secretWord, "preset=ntfy", "personal=true")
		c.ok(victim.token, "create "+victim.home+"/channels/watchdog heartbeat", "url=http://127.0.0.1:1/"+secretWord, "enabled=false")
		c.ok(victim.token, "create "+victim.home+"/rotas/"+secretWord+" rota", "users="+user)
		c.ok(victim.token, "create "+victim.home+"/rotas/ops rota", "users="+user)
		c.until(victim.home+"/rotas/ops:on_call", user)
		c.until(victim.home+"/alerts/nobody-on-call:enabled", "true")
		return []string{victim.home + "/rotas/ops", victim.home + "/channels/watchdog"}
	},
	try: tryOnCall,
})

var _ = inTenants("heartbeat", tenantFeature{try: tryHeartbeat})

var _ = inTenants("messages", tenantFeature{try: tryMessages})

// setContact changes the addresses of a user, or with an empty name those of the caller, and returns the answer.
func (c *cloud) setContact(token, user, body string) string {
	c.t.Helper()
	status, raw := c.post("/v1/contact?user="+user, token, body)
	if status != http.StatusOK {
		c.t.Fatalf("the addresses of %q: %d %s", user, status, raw)
	}
	return string(raw)
}

// addWatchedPump gives a tenant a device with an alert, which is raised by a setpoint above 90.
func (c *cloud) addWatchedPump(token, root string) {
	c.t.Helper()
	c.ok(token, "create "+root+"/devices/pump simulator", "poll_interval=1s")
	c.ok(token, "create "+root+"/alerts/hot alert", "watch=/devices/*:setpoint", "when=value > 90")
	c.until(root+"/devices/pump:state", "ok")
}

func tryOnCall(t *testing.T, c *cloud) {
	pager, others := newInbox(t), newInbox(t)
	acme, globex := c.addTenant("acme", "allow="+pager.address), c.addTenant("globex", "allow="+others.address)
	personal := func(token, root string, in *inbox) {
		c.ok(token, "create "+root+"/channels/pager webhook", "url=http://"+in.address, "preset=ntfy", "personal=true", "rate_limit=100/1s")
	}
	personal(acme.token, acme.home, pager)
	personal(globex.token, globex.home, others)
	c.worker.ok(c.worker.token, "create /channels/pager webhook", "url=http://"+others.address, "preset=ntfy", "personal=true")
	c.setContact(globex.token, "", `{"ntfy": "topic-of-globex"}`)
	c.setContact(c.token, "", `{"ntfy": "topic-of-provider"}`)

	c.ok(acme.token, "call /tenants/acme/users:add", "name=ann")
	c.ok(acme.token, "call /tenants/acme/users:add", "name=bob")
	c.ok(acme.token, "create "+acme.home+"/rotas/ops rota", "users=acme.ann")
	c.until(acme.home+"/rotas/ops:problem", "acme.ann has no address")
	if answer := c.setContact(acme.token, "acme.ann", `{"ntfy": "topic-of-ann"}`); !strings.Contains(answer, `"problem":"","served":["ntfy"]`) {
		t.Errorf("the tenant's channel does not serve its user: %s", answer)
	}
	c.setContact(acme.token, "acme.bob", `{"ntfy": "topic-of-bob"}`)
	c.until(acme.home+"/rotas/ops:on_call", "acme.ann")

	c.ok(c.token, "create /users/acme.support user", "ntfy=topic-of-provider") // the provider's, despite its name
	for _, user := range []string{"admin", "globex.admin", "acme.support"} {
		c.refuses("there is no user", acme.token, "set "+acme.home+"/rotas/ops:users", user)
		c.refuses("there is no user", acme.token, "call "+acme.home+"/rotas/ops:add_override", "user="+user, "for=1h")
		c.refuses("there is no rota or user", acme.token, "create "+acme.home+"/routes/r route", "channel=/users/"+user)
		if status, _ := c.post("/v1/contact?user="+user, acme.token, `{"ntfy": "mine"}`); status != http.StatusForbidden {
			t.Errorf("setting the address of %s: %d", user, status)
		}
	}
	c.refuses("there is no rota or user", acme.token, "create "+acme.home+"/routes/r route", "channel=/tenants/globex/users/globex.admin")
	c.refuses("403", acme.token, "set "+acme.home+":contacts_version", "x")
	c.worker.refuses("only a tenant's own routes", c.worker.token, "create /routes/r route", "channel=/tenants/acme/rotas/ops")

	c.ok(acme.token, "create "+acme.home+"/routes/page route", "channel=/rotas/ops", "escalate=1s /users/acme.bob", "group_wait=0s")
	c.until(acme.home+"/routes/page:state", "ok")
	c.addWatchedPump(acme.token, acme.home)

	c.ok(acme.token, "create "+acme.home+"/rotas/second rota", "users=acme.admin")
	c.setContact(acme.token, "", `{"ntfy": "topic-of-admin"}`)
	c.until(acme.home+"/rotas/second:on_call", "acme.admin")
	c.ok(c.token, "set /users/acme.admin:enabled", "false")
	c.until(acme.home+"/rotas/second:problem", "acme.admin is disabled")
	c.ok(c.token, "set /users/acme.admin:enabled", "true")
	c.ok(c.token, "call /tenants/acme/users:add", "name=eve")
	c.ok(c.token, "set "+acme.home+"/rotas/second:users", "acme.eve")
	c.ok(c.token, "set /users/acme.eve:rules", "pattern,right\n/tenants/acme,view\n"+acme.home+"/devices/**,view")
	c.until(acme.home+"/rotas/second:problem", "acme.eve may not view all of the tenant")

	c.ok(acme.token, "set "+acme.home+"/rotas/second:users", "acme.admin")
	c.until(acme.home+"/alerts/nobody-on-call:watch", "/tenants/acme/rotas/*:problem")

	c.acts("", acme.token, c.ok(acme.token, "call "+acme.home+"/incidents:open", "title=Leak")["id"], "assign", "acme.bob", "")
	c.untilText(pager.String, "assigned to you: Leak")

	if c.worker != c.running {
		if err := c.stop(); err != nil {
			t.Fatal(err)
		}
	}
	c.worker.ok(c.worker.token, "set /tenants/acme/devices/pump:setpoint", "91.5")
	c.untilText(pager.String, "topic-of-ann")
	c.eventually(pager.String, func() bool { return strings.Count(pager.String(), "topic-of-bob") == 2 })
	if others.String() != "" {
		t.Errorf("a channel outside the tenant has sent %s", others.String())
	}
}

func tryHeartbeat(t *testing.T, c *cloud) {
	watchdog := newInbox(t)
	acme := c.addTenant("acme", "allow="+watchdog.address)
	c.routeTo(watchdog, acme, "all")
	c.worker.ok(c.worker.token, "create /channels/noc webhook", "url=http://"+watchdog.address)
	create := func(name string) string { return "create " + acme.home + "/channels/" + name + " heartbeat" }
	url := "url=http://" + watchdog.address

	c.refuses("there is no channel", acme.token, create("a"), url, "channel=/channels/noc")
	c.ok(acme.token, create("a"), url, "route=/routes/all", "interval=1s")
	c.untilText(watchdog.String, `"event":"heartbeat"`)
	c.ok(acme.token, "set "+acme.home+"/routes/all:enabled", "false")
	c.until(acme.home+"/channels/a:state", "failing")

	c.ok(acme.token, "set "+acme.home+"/routes/all:enabled", "true")
	c.ok(c.token, "set /tenants/acme:allow", "127.0.0.0/8")
	c.untilText(func() string { return c.textAt(acme.home + "/channels/a:detail") }, notAllowed) // a subnet does not include the node's host

	c.ok(c.token, "set /tenants/acme:min_poll_interval", "10s")
	c.until(acme.home+":min_poll_interval", "10s")
	c.refuses("minimum interval is 10s", acme.token, create("b"), url, "interval=5s")
	for _, name := range []string{"b", "c", "d", "e"} {
		c.ok(acme.token, create(name), url, "enabled=false")
	}
	c.refuses("at most 5 heartbeats", acme.token, create("f"), url)
}

func tryMessages(t *testing.T, c *cloud) {
	own, front, above := newInbox(t), newInbox(t), newInbox(t)
	acme := c.addTenant("acme", "allow="+own.address)
	if status, raw := c.post("/banyan.api.v1.TreeService/Apply", c.token, `{"edits":[{"path":"/tenants/acme","change":{"label":"Acme Water"}}]}`); status != http.StatusOK {
		t.Fatalf("%d %s", status, raw)
	}
	top := startCloudNode(t, "top", nil)
	c.ok(c.token, "call /links:join", "token="+top.ok(top.token, "call /links:invite", "name=eu", "role=consumer", "mount=/regions/eu")["token"])
	for node, in := range map[*running]*inbox{c.running: front, top: above} {
		node.ok(node.token, "create /channels/noc webhook", "url=http://"+in.address)
		node.ok(node.token, "create /routes/all route", "channel=/channels/noc", "group_wait=0s", "group_interval=0s")
	}
	c.routeTo(own, acme, "all")
	c.addWatchedPump(acme.token, acme.home)
	c.addProbe(acme)
	c.addWatchedPump(acme.token, acme.home+plantSite)
	top.until("/regions/eu"+acme.home+plantSite+"/devices/pump:state", "ok")

	for root, site := range map[string]string{acme.home: "Acme Water", acme.home + plantSite: "Acme Water / plant"} {
		c.ok(acme.token, "set "+root+"/devices/pump:setpoint", "91.5")
		for _, in := range []*inbox{own, front, above} {
			c.untilText(in.String, `"site":"`+site+`","tenant":"acme"`)
			c.untilText(in.String, `"title":"[WARNING] `+site)
		}
	}
	for _, want := range []string{`"link":"` + c.url() + "/#/alert?id=", `"path":"/tenants/acme/devices/pump"`, `"message":"/devices/pump:setpoint`, `, /sites/plant/devices/pump\n`} {
		c.untilText(own.String, want)
	}
	c.untilText(front.String, acme.home+"/devices/pump on ")

	atProbe := c.alertOf(acme.home + plantSite + "/alerts/hot")
	c.ok(acme.token, "set "+acme.home+plantSite+"/devices/pump:setpoint", "1")
	c.ok(acme.token, "call "+atProbe.Context.String()+":acknowledge", "id="+atProbe.ID)
	summary := c.reader(c.token, "/alert-stats?list=all")
	c.untilText(summary, `"state":"closed"`)
	if text := summary(); strings.Contains(text, `"node":"plant"`) || !strings.Contains(text, `"node":"acme.plant"`) {
		t.Errorf("the summary does not name the probe by its link: %s", text)
	}

	c.ok(c.token, "set /tenants/acme:console_url", "https://monitor.acme.example/")
	c.until(acme.home+":console_url", "https://monitor.acme.example/")
	c.ok(acme.token, "call "+acme.home+"/channels/all:test")
	c.untilText(own.String, `"link":"https://monitor.acme.example/#/alerts"`)
}
