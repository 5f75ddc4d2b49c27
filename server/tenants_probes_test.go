package server

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// plantSite is where the tests mount a tenant's probe, below its home.
const plantSite = "/sites/plant"

// addProbe has a tenant's administrator invite a new node. The probes of all tenants have one name.
func (c *cloud) addProbe(of tenant) *running {
	c.t.Helper()
	probe := startCloudNode(c.t, "plant", nil)
	c.ok(of.token, "create "+of.home+"/probes/plant tenant-probe")
	c.joinProbe(probe, of, c.ok(of.token, "call "+of.home+"/probes/plant:invite")["token"])
	return probe
}

func (c *cloud) joinProbe(probe *running, of tenant, token string) {
	c.t.Helper()
	probe.ok(probe.token, "call /links:join", "token="+token, "right=configure", "secrets=true")
	c.until(of.home+"/probes/plant:state", "up")
	c.until(of.home+plantSite+"/alerts/link-down:enabled", "true")
}

// addEvents adds warnings to a device of the node.
func (r *running) addEvents(device, message string, count int) {
	r.t.Helper()
	line := fmt.Sprintf(`{"message":%q,"severity":"warning"}`, message)
	if status, raw := r.post("/v1/events?path="+device, r.token, "["+strings.Join(slices.Repeat([]string{line}, count), ",")+"]"); status != 200 {
		r.t.Fatalf("%d %s", status, raw)
	}
}

// reader returns a function that reads a REST resource as a user.
func (r *running) reader(token, target string) func() string {
	return func() string { return string(r.rest(token, "GET", target, "").raw) }
}

func TestTenantManagesItsOwnProbes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme, globex := c.addTenant("acme", "max_probes=2"), c.addTenant("globex")
		plant := acme.home + "/probes/plant"
		c.addProbe(globex)
		c.worker.ok(c.worker.token, "call /links:invite", "name=acme.plant", "role=consumer", "mount=/sites/of-provider")

		c.refuses("use /tenants/acme/probes/NAME", acme.token, "create "+acme.home+"/devices/plant tenant-probe")
		c.refuses("lower-case", acme.token, "create "+acme.home+"/probes/a.b tenant-probe")
		c.refuses("for the probes of tenants", c.token, "create /plant tenant-probe")
		c.ok(acme.token, "create "+plant+" tenant-probe")
		c.until(plant+":state", "unlinked")
		for _, argument := range []string{"role=provider", "mount=/sites/x", "dials=inviter", "proxy=http://127.0.0.1:1", "name=x"} {
			c.refuses("there are expires, addresses", acme.token, "call "+plant+":invite", argument)
		}
		c.ok(acme.token, "call /tenants/acme/users:add", "name=bob", "right=operate")
		bob := c.ok(acme.token, "call /tenants/acme/users:create_token", "name=bob")["token"]
		for _, function := range []string{"invite", "delete"} {
			c.refuses("403", bob, "call "+plant+":"+function)
			c.refuses("404", globex.token, "call "+plant+":"+function)
		}

		probe, replaced := startCloudNode(t, "front", nil), c.ok(acme.token, "call "+plant+":invite")["token"]
		token := c.ok(acme.token, "call "+plant+":invite")["token"]
		probe.refuses("withdrawn", probe.token, "call /links:join", "token="+replaced)
		c.joinProbe(probe, acme, token)
		for address, want := range map[string]string{
			"/links/acme.plant-2:role": "consumer", "/links/acme.plant-2:dials": "false", "/links/acme.plant-2:keep_backups": "16777216",
			"/mounts/acme.plant-2:path": acme.own + plantSite,
		} {
			c.worker.until(address, want)
		}
		if system, _ := c.worker.Tree().Lookup(model.MustPath(acme.own + plantSite + "/system")); system.Route[0].Name != "acme.plant-2" {
			t.Errorf("the probe passes for %v", system.Route.Names())
		}
		other := startCloudNode(t, "other", nil)
		other.refuses("has none with the node", other.token, "call /links:join", "token="+c.ok(acme.token, "call "+plant+":invite")["token"])

		c.ok(acme.token, "create "+acme.home+"/probes/second tenant-probe")
		c.ok(acme.token, "create "+acme.home+"/probes/third tenant-probe")
		c.ok(acme.token, "call "+acme.home+"/probes/second:invite")
		c.refuses("quota of probes, which is 2", acme.token, "call "+acme.home+"/probes/third:invite")
		c.refuses("quota of probes, which is 2", acme.token, "create "+acme.home+"/probes/fourth tenant-probe")

		c.refuses("tenants probes remove", acme.token, "remove "+plant)
		c.ok(acme.token, "call "+plant+":delete")
		for _, address := range []string{plant + ":state", acme.home + plantSite + "/system:version", c.prefix + "/links/acme.plant-2:role", c.prefix + "/mounts/acme.plant-2:path"} {
			c.until(address, "absent")
		}

		c.ok(c.token, "call /tenants/acme:delete", "name=acme")
		c.worker.until("/links/acme.second:role", "absent")
		c.worker.until("/links/acme.plant:role", "consumer")
		c.until(globex.home+"/probes/plant:state", "up")
	})
}

func TestTenantGetsAProbeFromTheProvider(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme, w := c.addTenant("acme"), c.worker
		c.addTenant("globex")
		invite := func(mount string, more ...string) []string {
			return append(more, "name=probe", "role=consumer", "mount="+mount)
		}
		w.refuses("use /tenants/acme/sites/NAME", w.token, "call /links:invite", invite("/tenants/acme/devices/plant")...)
		w.refuses("opens the connections", w.token, "call /links:invite", invite(acme.own+plantSite, "dials=inviter")...)
		if w != c.running {
			c.refuses("tenants probes invite acme", c.token, "call /links:invite", invite(acme.own+plantSite)...)
		}
		probe := startCloudNode(t, "plant", nil)
		offer := probe.ok(probe.token, "call /links:invite", "name=up", "role=provider")["token"]
		w.refuses("opens the connections", w.token, "call /links:join", "token="+offer, "mount="+acme.own+plantSite)
		c.joinProbe(probe, acme, w.ok(w.token, "call /links:invite", invite(acme.own+plantSite)...)["token"])

		w.ok(w.token, "call /links:invite", "name=own", "role=consumer", "mount=/sites/own")
		w.refuses("the only one of its link", w.token, "set /mounts/own:path", "/tenants/acme/sites/own")
		w.refuses("the only one of its link", w.token, "create /mounts/more mount", "link=own", "export=x", "path=/tenants/acme/sites/own")
		w.refuses("the only one of its link", w.token, "create /mounts/more mount", "link=probe", "export=x", "path=/sites/more")
		w.refuses("into or out of a tenant", w.token, "set /mounts/probe:path", "/tenants/globex"+plantSite)
		w.refuses("into or out of a tenant", w.token, "set /mounts/probe:path", plantSite)

		w.ok(w.token, "call /links:invite", "name=early", "role=consumer", "mount=/tenants/later/sites/x")
		w.refuses("already something", w.token, "create /tenants/later tenant")
	})
}

func TestMoveRenamesATenantsProbe(t *testing.T) {
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme, w := c.addTenant("acme", "max_probes=2"), c.worker
		c.addTenant("globex")
		probe := c.addProbe(acme)
		probe.ok(probe.token, "create /devices/plc simulator")
		c.ok(acme.token, "create "+acme.home+"/alerts/hot alert", "watch="+acme.own+plantSite+"/devices/*:setpoint", "when=value > 80")
		c.ok(acme.token, "create "+acme.home+"/probes/spare tenant-probe")

		move := "move " + acme.own + plantSite + " "
		c.refuses("administers its mount", acme.token, "move "+acme.home+plantSite+" "+acme.home+"/sites/mill")
		w.refuses("into or out of a tenant", w.token, move+"/tenants/globex/sites/mill")
		w.refuses("not the place of a tenant's probe", w.token, move+acme.own+"/devices/mill")
		w.refuses("lower-case", w.token, move+acme.own+"/sites/Mill")
		w.refuses("already has a probe spare", w.token, move+acme.own+"/sites/spare")
		w.ok(w.token, move+acme.own+"/sites/mill")

		c.until(acme.home+"/probes/mill:state", "up")
		c.until(acme.home+"/alerts/hot:watch", acme.own+"/sites/mill/devices/*:setpoint")
		c.until(acme.home+"/sites/mill/devices/plc:state", "ok")
		c.until(acme.home+plantSite+"/devices/plc:state", "absent")
		c.until(acme.home+"/probes/plant:state", "absent")

		c.ok(acme.token, "call "+acme.home+"/probes/mill:delete")
		w.until("/links/acme.plant:role", "absent")
	})
}

// TestTenantProbesAreNotInvitedOverAnOrdinaryLink: only a worker lets its consumer make links.
func TestTenantProbesAreNotInvitedOverAnOrdinaryLink(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, false)
	below := c.mountAsWorker("site", startCloudNode(t, "site", nil))
	below.ok(below.token, "create /tenants/acme tenant")
	c.ok(c.token, "create /workers/site/tenants/acme/probes/plant tenant-probe")
	c.refuses("not marked as a worker", c.token, "call /workers/site/tenants/acme/probes/plant:invite")
}

var promQuery = probe{method: "GET", target: "/prometheus/api/v1/query?query=sum(setpoint)"}

func TestTenantWatchesItsProbe(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		in := newInbox(t)
		acme := c.addTenant("acme", "allow="+in.address)
		c.routeTo(in, acme, "all")
		probe, at := c.addProbe(acme), acme.home+plantSite

		c.ok(acme.token, "create "+at+"/devices/pump simulator", "poll_interval=1s")
		c.ok(acme.token, "create "+at+"/alerts/hot alert", "watch=/devices/*:setpoint", "when=value > 90", "message=hot at the probe")
		c.ok(acme.token, "create "+acme.home+"/alerts/hot alert", "watch=/tenants/acme/sites/*/devices/*:setpoint", "when=value > 90", "message=hot in the cloud")
		c.until(at+"/devices/pump:state", "ok")
		c.ok(acme.token, "set "+at+"/devices/pump:setpoint", "91.5")
		probe.addEvents("/devices/pump", "pressure drops", 1)
		c.untilText(in.String, "hot at the probe")
		c.untilText(in.String, "hot in the cloud")
		for target, want := range map[string]string{
			"/events": "pressure drops", "/search?text=pressure": "pressure drops", "/history" + at + "/devices/pump:setpoint": "91.5",
			"/report?type=table&variables=setpoint": "91.5", "/report?type=availability": plantSite + "/devices/pump",
			"/report?type=alerts": plantSite + "/alerts/hot", "/kinds?path=" + at + "/devices": `"folder":"/queues"`,
		} {
			c.untilText(c.reader(acme.token, target), want)
		}
		c.untilText(func() string {
			_, body, _ := c.send(acme.token, promQuery)
			return body
		}, "91.5")
		c.ok(acme.token, "call "+at+"/checks:list")
		c.until("/tenants/acme:devices", "1")

		c.ok(acme.token, "set "+acme.home+"/alerts/probe-down:delay", "0s")
		if err := probe.stop(); err != nil {
			t.Fatal(err)
		}
		c.untilText(in.String, "the probe plant is down")
		down := c.alertOf(acme.home + "/alerts/probe-down")
		c.ok(acme.token, "call "+down.Context.String()+":acknowledge", "id="+down.ID)
		c.untilText(c.reader(acme.token, "/alerts?path="+at), down.ID)
		c.eventually(func() string { return "the outage explains the probe's alert" }, func() bool { return c.alertOf(at+"/alerts/hot").Cause == down.ID })
		uplinks := len(controller.DirectlyBelow(c.worker.Tree(), controller.LinksPath)) - 1
		c.worker.until("/alerts/link-down:watched", fmt.Sprint(uplinks))

		runNodeWith(t, probe.dir, probe.password, func(cfg *config.Config) { cfg.Name = "plant" })
		c.until(acme.home+"/probes/plant:state", "up")
	})
}

func TestTenantQuotasCoverItsProbes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme := c.addTenant("acme", "max_devices=2", "max_events=20")
		probe, at := c.addProbe(acme), acme.home+plantSite
		const full = "quota of devices, which is 2"
		c.ok(acme.token, "create "+acme.home+"/devices/here simulator")
		c.ok(acme.token, "create "+at+"/devices/a simulator")
		c.refuses(full, acme.token, "create "+at+"/devices/b simulator")
		c.refuses(full, acme.token, "create "+acme.home+"/devices/b simulator")
		probe.ok(probe.token, "move /devices/a /devices/hall/a")
		c.until(at+"/devices/hall/a:state", "ok")

		probe.ok(probe.token, "create /devices/b simulator")
		c.untilText(func() string { return c.textAt(acme.home + "/probes/plant:detail") }, full)
		c.untilText(c.reader(acme.token, "/values"+at+"/devices/hall/a:state"), "stale")
		c.until(at+"/devices/b:state", "absent")
		c.ok(acme.token, "set "+acme.home+"/alerts/probe-down:delay", "0s")
		c.alertOf(acme.home + "/alerts/probe-down")
		c.ok(acme.token, "remove "+acme.home+"/devices/here")
		c.until(at+"/devices/b:state", "ok")

		copied := func() int { return strings.Count(c.worker.reader(c.worker.token, "/events?limit=1000")(), "flood") }
		probe.addEvents("/devices/b", "flood", 200)
		c.until("/tenants/acme:events", "20")
		if n := copied(); n > 20 {
			t.Errorf("%d events were copied, with a quota of 20", n)
		}
		c.ok(c.token, "set /tenants/acme:max_events", "1000")
		c.eventually(func() string { return fmt.Sprint(copied(), " of 200 events were copied") }, func() bool { return copied() == 200 })
	})
}

// TestTenantProbeLearnsNothingOfOthers looks at what the provider's nodes send towards a probe.
func TestTenantProbeLearnsNothingOfOthers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme, globex, w := c.addTenant("acme"), c.addTenant("globex"), c.worker
		probe := c.addProbe(acme)
		probe.ok(probe.token, "create /devices/pump simulator")
		c.until(acme.home+plantSite+"/devices/pump:state", "ok")
		w.ok(w.token, "set /mounts/acme.plant:copy_events", "none")
		probe.addEvents("/devices/pump", "about globex", 2)
		probe.addEvents("/devices/pump", "about nothing", 3)

		sent := func(at *running, user string, filter *apiv1.EventFilter) (requests string) {
			s, _, _, err := at.Node.api.NewSearch(auth.WithCaller(t.Context(), auth.Caller{Principal: auth.Principal(user, at.cfg.Name)}), &apiv1.SearchRequest{Filter: filter})
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range at.peers.Search(s) {
				requests += m.Request().String()
			}
			return requests
		}
		terms := &apiv1.EventFilter{Text: "globex", Source: "globex", Name: "globex", Where: `path.contains("globex")`}
		if request := sent(w, AdminName, terms); request == "" || strings.Contains(request, "globex") || strings.Contains(request, AdminName) {
			t.Errorf("the provider's search asks the probe: %s", request)
		}
		if request := sent(c.running, "acme.admin", terms); !strings.Contains(request, "globex") {
			t.Errorf("the tenant's own search lacks its terms: %s", request)
		}
		for _, filter := range []*apiv1.EventFilter{terms, {Name: "alert_raised"}} {
			if request := sent(c.running, "globex.admin", filter); request != "" && !strings.Contains(request, `"`+globex.own+`"`) {
				t.Errorf("another tenant's search goes beyond that tenant: %s", request)
			}
		}
		if found := c.reader(c.token, "/search?text=globex&name=log")(); strings.Count(found, "about globex") != 2 || strings.Contains(found, "about nothing") {
			t.Errorf("the provider's search: %s", found)
		}
		if counted := c.reader(c.token, "/count?text=about+globex")(); !strings.Contains(counted, `"total":2`) {
			t.Errorf("the provider's count: %s", counted)
		}

		const revoked = "revoked_nodes"
		w.ok(w.token, "set /links:"+revoked, startCloudNode(t, "gone", nil).ID().String())
		mount, _ := w.Tree().Lookup(model.MustPath("/mounts/acme.plant"))
		if told := w.peers.Permission(&mount, model.MustPath(acme.own+plantSite), nil).Told; len(told.GetRevoked()) > 0 {
			t.Errorf("the probe is told of other nodes: %v", told)
		}
		probe.eventually(func() string { return "the probe knows that it may bring no nodes" }, func() bool { return probe.peers.CheckEnrol(model.MustPath("/sites/x")) != nil })

		probe.ok(probe.token, "set /system:accept_fleet", "true")
		file := "file=version: 1\npath: /\ncontexts: {/%s: {kind: folder}}"
		c.ok(c.token, "create /fleet/all fleet-assignment", "sites=/**/plant", fmt.Sprintf(file, "unasked"))
		c.ok(c.token, "create /fleet/named fleet-assignment", "sites="+c.prefix+"/tenants/*/sites/*", fmt.Sprintf(file, "asked"))
		probe.eventually(func() string { return "the assignment for tenants' probes" }, func() bool { return probe.router.Has(model.MustPath("/asked")) })
		if probe.router.Has(model.MustPath("/unasked")) {
			t.Error("a wildcard gives the probe the provider's assignment")
		}
	})
}

// tamper stores a context as no request could, like a node that was tampered with.
func (r *running) tamper(path, kind string, settings ...store.Setting) {
	r.t.Helper()
	schema := r.kinds[kind].Schema
	create := store.Create{ID: r.commits.NewID(), Path: model.MustPath(path), Schema: schema.Hash, Settings: settings}
	if _, err := r.commits.Do(r.t.Context(), store.Commit{Changes: []store.Change{store.PutSchema{Schema: schema}, create}}); err != nil {
		r.t.Fatal(err)
	}
}

func TestTenantProbeSpeaksOnlyForItself(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inBothPlacements(t, func(t *testing.T, c *cloud) {
		acme, globex := c.addTenant("acme"), c.addVictim("globex")
		probe, at := c.addProbe(acme), acme.home+plantSite

		// Read at the worker's root, these are alerts about the other tenant, and hide its own.
		victim, now := model.MustPath(globex.own+plantSite), model.TimeOf(time.Now())
		for i, definition := range []string{"/alerts/link-down", acme.own + plantSite + "/alerts/forged"} {
			record := lifecycle.Record{
				Identification: lifecycle.Identification{ID: lifecycle.NewID(now), Definition: model.MustPath(definition), Path: victim, Key: "k"},
				Occurrence:     lifecycle.Occurrence{Severity: model.SeverityCritical, Message: "forged", Since: now},
				Causality:      lifecycle.Causality{Covers: []model.Path{victim}},
				Status:         lifecycle.Status{Active: true},
			}
			state, _ := json.Marshal(record)
			path := lifecycle.ContextPath(model.MustPath("/alerts/forged"), []model.Path{model.Root, victim}[i], "k")
			probe.tamper(path.String(), alerts.KindOpen, store.Setting{Name: lifecycle.SettingState, Value: model.String(string(state))})
		}
		var forged []*alerts.Alert
		c.eventually(func() string { return "the two alerts" }, func() bool {
			forged = slices.DeleteFunc(slices.Clone(c.alerts.Open()), func(a *alerts.Alert) bool { return a.Message != "forged" })
			return len(forged) == 2
		})
		for _, a := range forged {
			subject := c.subjects.Of(a.Context)
			for _, path := range slices.Concat(a.Covers, subject.Sites, []model.Path{a.Path, a.Definition, subject.Path}) {
				if !model.MustPath(at).Contains(path) {
					t.Errorf("the alert %s is about %s", a.Context, path)
				}
			}
		}

		theirs, _ := c.worker.Tree().Lookup(model.MustPath(globex.own))
		folder, _ := probe.Tree().Lookup(model.MustPath("/dashboards"))
		probe.Tree().Apply([]tree.Put{{ID: theirs.ID, Path: model.MustPath("/borrowed"), Schema: folder.Schema, Version: folder.Version}}, nil)
		c.untilText(func() string { return c.textAt(acme.home + "/probes/plant:detail") }, "with the ID of another node")
		if events := c.reader(acme.token, "/events")(); leaks(events) {
			t.Errorf("the other tenant's events: %s", events)
		}
	})
}

func TestTenantReservesAWorker(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	c.addWorker("w2")
	c.ok(c.token, "create /tenants/small tenant", "worker=w1", "max_devices=1000")
	c.refuses("w1 also runs the tenant small", c.token, "create /tenants/acme tenant", "worker=w1", "reserve_worker=true")
	c.refuses("only a worker can be reserved", c.token, "create /tenants/acme tenant", "worker=", "reserve_worker=true")

	refusals := make(chan string)
	for i := range 8 {
		go func() {
			_, refusal := c.command(c.token, fmt.Sprintf("create /tenants/t%d tenant", i), "reserve_worker=true")
			refusals <- fmt.Sprintf("t%d %s", i, refusal)
		}()
	}
	var placed []string
	for range 8 {
		if name, refusal, _ := strings.Cut(<-refusals, " "); !strings.Contains(refusal, "no worker is free") {
			placed = append(placed, name)
		}
	}
	if len(placed) != 1 {
		t.Fatalf("one free worker was reserved for %v", placed)
	}
	owner := "/tenants/" + placed[0]
	c.until(owner+":worker", "w2")
	c.until(owner+":state", "ok")

	c.refuses("w2 is reserved for the tenant "+placed[0], c.token, "create /tenants/other tenant", "worker=w2")
	c.ok(c.token, "create /tenants/other tenant")
	c.until("/tenants/other:worker", "w1")
	c.refuses("w1 also runs the tenant small", c.token, "set /tenants/other:reserve_worker", "true")
	c.ok(c.token, "set "+owner+":reserve_worker", "false")
	c.ok(c.token, "create /tenants/last tenant")
	c.until("/tenants/last:worker", "w2")

	// A reservation holds from its check on, before its commit shows.
	c.addWorker("w3")
	kind := c.kinds["tenant"]
	if err := kind.Controller.Check(t.Context(), &controller.Proposal{
		By: auth.Principal(AdminName, "front"), Op: controller.OpCreate, Path: model.MustPath("/tenants/slow"), Schema: kind.Schema, Tree: c.Tree(), Rights: c.router.Decider(),
		Settings: []model.Argument{textArgument("worker", "w3"), {Name: "reserve_worker", Value: model.Bool(true)}},
	}); err != nil {
		t.Fatal(err)
	}
	c.refuses("w3 is reserved for the tenant slow", c.token, "create /tenants/fast tenant", "worker=w3")
}
