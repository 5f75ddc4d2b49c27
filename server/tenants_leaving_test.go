package server

import (
	"archive/zip"
	"encoding/json/jsontext"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/runas"
	"banyan/store"
	"banyan/store/eventlog"
)

var (
	_ = inTenants("export", tenantFeature{try: tryExport})
	_ = inTenants("removal", tenantFeature{try: tryRemoval})
)

// addBusyTenant adds a tenant with a probe, an alert, history and events, whose texts have a word.
func (c *cloud) addBusyTenant(name, word string) (tenant, *running) {
	c.t.Helper()
	of := c.addTenant(name)
	c.addHotPump(of, word+"-alert")
	c.ok(of.token, "create "+of.home+"/channels/hook webhook", "url=http://127.0.0.1:1/", "enabled=false")
	c.ok(of.token, "call "+of.home+":add_event", "message="+word+"-home", "severity=warning")
	probe := c.addProbe(of)
	c.ok(of.token, "create "+of.home+plantSite+"/devices/valve simulator")
	probe.addEvents("/devices/valve", word+"-probe", 1)
	c.awaitStored(true, word+"-home", word+"-probe", word+"-alert")
	return of, probe
}

// storedEvents returns all that the node's logs have on disk, whoever may see it.
func (r *running) storedEvents() string {
	var all strings.Builder
	for _, log := range r.logs.All {
		page, err := log.Kept.Read(r.t.Context(), eventlog.Query{Limit: 100_000})
		if err != nil {
			r.t.Fatal(err)
		}
		for _, e := range page.Events {
			if e.Name != "act" { // the provider's audit trail
				fmt.Fprintln(&all, e.Name, e.Message, e.Fields)
			}
		}
	}
	return all.String()
}

func (r *running) awaitStored(want bool, words ...string) {
	r.t.Helper()
	for _, word := range words {
		r.eventually(func() string { return fmt.Sprintf("%s stores %s: %v", r.cfg.Name, word, !want) }, func() bool {
			return strings.Contains(r.storedEvents(), word) == want
		})
	}
}

func (c *cloud) exported(token, name string) map[string]string {
	c.t.Helper()
	body := c.bodyOf(token, "/v1/tenant-export?tenant="+name)
	archive, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	if err != nil {
		c.t.Fatalf("%v: %.300s", err, body)
	}
	files := map[string]string{}
	for _, f := range archive.File {
		file, _ := f.Open()
		content, _ := io.ReadAll(file)
		files[f.Name] = string(content)
	}
	return files
}

func tryExport(t *testing.T, c *cloud) {
	acme, probe := c.addBusyTenant("acme", "mine")
	globex, _ := c.addBusyTenant("globex", "hush")
	c.openIncident(acme.token, `{"title":"No water"}`)
	c.awaitAnswer(acme.token, "/history"+acme.home+"/devices/pump:setpoint", "2000")

	for _, token := range []string{acme.token, c.token} {
		files := c.exported(token, "acme")
		for _, want := range [][2]string{
			{"settings/home.yaml", "mine-alert"}, {"settings/probes/plant.yaml", "valve"}, {"users.csv", "acme.admin,administer,true"},
			{"history.jsonl", acme.home + "/devices/pump:setpoint"}, {"history.jsonl", plantSite + "/devices/valve:"},
			{"events.jsonl", "mine-home"}, {"events.jsonl", "mine-probe"}, {"alerts.jsonl", "mine-alert"}, {"events.jsonl", "mine-alert"},
			{"incidents.jsonl", "No water"}, {"incidents.jsonl", `"incident":"`}, {fmt.Sprintf("usage/%d.csv", time.Now().UTC().Year()), ","}, {"README.txt", "export:\nNothing."},
		} {
			if !strings.Contains(files[want[0]], want[1]) {
				t.Errorf("%s lacks %s: %.2500s", want[0], want[1], files[want[0]])
			}
		}
		for line := range strings.Lines(files["incidents.jsonl"]) {
			if !jsontext.Value(line).IsValid() { // which refuses duplicate keys
				t.Errorf("incidents.jsonl has %s", line)
			}
		}
		if all := fmt.Sprint(files); strings.Contains(all, "hush") || strings.Contains(all, "globex") {
			t.Error("the export has another tenant's data")
		}
	}

	c.ok(acme.token, "call /tenants/acme/users:add", "name=bob", "right=operate")
	operator := c.ok(acme.token, "call /tenants/acme/users:create_token", "name=bob")["token"]
	c.expectStatus("an operator", http.StatusForbidden, operator, "/v1/tenant-export?tenant=acme")
	c.expectStatus("another tenant", http.StatusNotFound, globex.token, "/v1/tenant-export?tenant=acme")
	c.expectStatus("no tenant", http.StatusNotFound, globex.token, "/v1/tenant-export?tenant=none")

	if err := probe.stop(); err != nil {
		t.Fatal(err)
	}
	c.eventually(func() string { return "the README names the probe" }, func() bool {
		return strings.Contains(c.exported(acme.token, "acme")["README.txt"], "plant did not answer")
	})
}

func tryRemoval(t *testing.T, c *cloud) {
	top := startCloudNode(t, "top", nil)
	token := top.ok(top.token, "call /links:invite", "name=front", "role=consumer", "mount=/cloud")["token"]
	c.ok(c.token, "call /links:join", "token="+token)
	top.ok(top.token, "create /history/all history-copy", "paths=/cloud/**", "every=1s")
	acme, probe := c.addBusyTenant("acme", "hush")
	globex, _ := c.addBusyTenant("globex", "other")
	copied := func(of tenant) bool {
		has, _ := top.history.HasCopies(t.Context(), model.MustPath("/cloud"+of.home))
		return has
	}
	top.awaitStored(true, "hush-home", "hush-probe", "other-home")
	top.eventually(func() string { return "the history is copied" }, func() bool { return copied(acme) && copied(globex) })
	about := func(of tenant) string { return c.alertOf(of.home + "/alerts/hot").ID }
	gone := c.openIncident(c.token, `{"title":"Only acme","at":"/","alerts":["`+about(acme)+`"]}`)
	stays := c.openIncident(c.token, `{"title":"Only globex","at":"/","alerts":["`+about(globex)+`"]}`)
	channel, _ := c.worker.Tree().Lookup(model.MustPath("/tenants/acme/channels/hook"))
	c.worker.commitAll(store.PutRecord{Space: "any-module", Key: channel.ID.String()})
	startTop := top.suspend()

	if items := c.ok(c.token, "call /tenants/acme:delete", "name=acme", "dry_run=true")["items"]; !strings.Contains(items, "1 of yours") || !strings.Contains(items, "audit rows") {
		t.Errorf("the dry run lists %s", items)
	}
	c.until("/tenants/acme:state", "ok")
	c.ok(c.token, "call /tenants/acme:delete", "name=acme")
	if found := c.reader(c.token, "/events?text=hush*")(); strings.Contains(found, "hush-") {
		t.Errorf("the provider still reads %s", found)
	}
	if all := c.reader(c.token, "/incidents?state=all")(); strings.Contains(all, gone) || !strings.Contains(all, stays) {
		t.Errorf("the incidents are %s", all)
	}

	top = startTop()
	for _, node := range []*running{c.worker, c.running, top} {
		node.awaitStored(false, "hush")
		node.awaitStored(true, "other-home", "other-probe")
	}
	top.eventually(func() string { return "only the tenant's copies are deleted" }, func() bool { return !copied(acme) && copied(globex) })
	c.eventually(func() string { return "its records and undo entries are deleted" }, func() bool {
		_, found, _ := c.worker.store.Record(t.Context(), "any-module", channel.ID.String())
		changes := c.worker.reader(c.worker.token, "/changes?path=/tenants")()
		return !found && !strings.Contains(changes, "/tenants/acme/") && strings.Contains(changes, "/tenants/globex/")
	})
	probe.awaitStored(true, "hush-probe")
}

// suspend stops a node, and returns a function that starts it again where its peers dial it.
func (r *running) suspend() func() *running {
	r.t.Helper()
	address := r.LinksAddress()
	if err := r.stop(); err != nil {
		r.t.Fatal(err)
	}
	return func() *running {
		return runNodeWith(r.t, r.dir, r.password, func(cfg *config.Config) { cfg.Name, cfg.Listeners.Links = r.cfg.Name, address })
	}
}

func (r *running) commitAll(changes ...store.Change) {
	r.t.Helper()
	if _, err := r.commits.Do(r.t.Context(), store.Commit{Changes: changes}); err != nil {
		r.t.Fatal(err)
	}
}

func TestTenantRemovalGoesOnAfterACrash(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	acme := c.addTenant("acme")
	own, _ := c.Tree().Lookup(model.MustPath(acme.own))
	by := runas.Encode(c.Tree(), c.router.Decider(), auth.Principal(AdminName, "front"))
	c.commitAll(store.PutRecord{Space: "tenant-removals", Key: own.ID.String(), Value: []byte(by)})

	front := c.suspend()()
	front.eventually(func() string { return "the tenant is gone" }, func() bool {
		return !front.router.Has(own.Path) && !front.router.Has(model.MustPath("/users/acme.admin")) && !c.worker.router.Has(own.Path)
	})
}

// The test's commits put the front node in the state of an older backup.
func TestTenantIsAdoptedAfterARestore(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := startCloud(t, true)
	second := c.addWorker("w2")
	c.ok(c.token, "set /alerts/tenant-failing:delay", "0s")
	acme := c.addTenant("acme", "worker=w1", "max_devices=7")
	c.ok(acme.token, "create "+acme.home+"/devices/pump simulator")
	awaitAlerts := func(want int) {
		t.Helper()
		c.eventually(func() string { return fmt.Sprint(c.activeAlerts("/alerts/tenant-failing")) }, func() bool { return len(c.activeAlerts("/alerts/tenant-failing")) == want })
	}

	// The backup is older than a move.
	path := model.MustPath(acme.own)
	c.commitAll(store.Set{Target: store.At(path), Settings: []store.Setting{{Name: "worker", Value: model.String("w2")}}})
	c.until("/tenants/acme:state", "failing")
	awaitAlerts(2)
	c.refuses("adopt acme --worker w1", c.token, "call /tenants/acme:delete", "name=acme")
	c.refuses("no such tenant", c.token, "call /tenants/acme:adopt", "worker=w2")
	c.ok(c.token, "call /tenants/acme:adopt", "worker=w1")
	c.until("/tenants/acme:state", "ok")
	awaitAlerts(0)
	c.ok(acme.token, "set "+acme.home+"/devices/pump:setpoint", "3")

	// The backup is older than the tenant.
	c.commitAll(store.Remove{Target: store.At(path), Below: true}, store.Remove{Target: store.At(model.MustPath("/users/acme.admin")), Below: true})
	awaitAlerts(1)
	for _, settings := range [][]string{nil, {"worker=w2"}, {"worker=w1", "max_devices=100"}} {
		c.refuses("adopt acme --worker w1", c.token, "create /tenants/acme tenant", settings...)
	}
	c.ok(c.token, "create /tenants/acme tenant", "worker=w1")
	c.until("/tenants/acme:max_devices", "7")
	c.until("/tenants/acme:devices", "1")
	awaitAlerts(0)
	if slices.ContainsFunc([]string{"/tenants/acme", "/tenants/_removed"}, func(at string) bool { return second.router.Has(model.MustPath(at)) }) {
		t.Error("the other worker has had a twin")
	}
}
