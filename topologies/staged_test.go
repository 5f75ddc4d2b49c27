package topologies

import (
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// stagedFleet is sites s00, s01 and so on. Each polls a web server that needs a password.
type stagedFleet struct {
	*alertNetwork
	*guardedServer
	sites []string
}

// guardedServer answers at /ok to the passwords "old" and "new".
type guardedServer struct {
	url  string
	down atomic.Bool
}

func newGuardedServer(t *testing.T) *guardedServer {
	g := &guardedServer{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, password, _ := r.BasicAuth()
		known := password == "old" || password == "new"
		if !known || g.down.Load() || !strings.HasPrefix(r.URL.Path, "/ok") {
			panic(http.ErrAbortHandler)
		}
		_, _ = w.Write([]byte(`{"n": 1}`))
	}))
	t.Cleanup(server.Close)
	g.url = server.URL
	return g
}

// file is an assignment's file with the device, followed by any further contexts.
func (g *guardedServer) file(path, settings string, more ...string) string {
	const device = "/devices/web: {kind: http, settings: {url: '%s%s', username: u, password: {secret: web}, poll_interval: 10s, %s}}"
	return "contexts: {" + fmt.Sprintf(device, g.url, path, settings) + ", " + strings.Join(more, ", ") + "}"
}

func stagedTopology(hq string, count int) (topology string, sites []string) {
	nodes, links := "network: staged\nnodes:\n  hq: "+hq+"\n", "links:\n"
	for i := range count {
		site := fmt.Sprintf("s%02d", i)
		sites = append(sites, site)
		nodes += "  " + site + ": {}\n"
		links += fmt.Sprintf("  - {provider: %s, consumer: hq, dials: provider, export: {paths: ['/**'], right: configure, secrets: true}, mount: /sites/%[1]s}\n", site)
	}
	return nodes + links, sites
}

// inStagedFleet runs f with an enforced assignment that all sites have, and that is not staged yet.
func inStagedFleet(t *testing.T, count int, f func(*stagedFleet)) {
	t.Parallel()
	server := newGuardedServer(t)
	topology, sites := stagedTopology("{}", count)
	inNetworkOf(t, topology, func(n *alertNetwork) {
		for _, site := range sites {
			n.set(site, "/system:accept_fleet", "true")
		}
		n.create("hq", "/fleet/base", "fleet-assignment", "sites=/sites/*", "enforce=true", "staged=false", "file="+server.file("/ok", ""), "secrets=web: old")
		time.Sleep(time.Minute)
		n.mentions("hq", "/fleet/base:in_sync", fmt.Sprint(count))
		f(&stagedFleet{n, server, sites})
	})
}

// assign stages a new version, with a password unless that is empty.
func (f *stagedFleet) assign(file, password string) {
	f.Helper()
	texts := map[string]string{"staged": "true", "file": file}
	if password != "" {
		texts["secrets"] = "web: " + password
	}
	edit := &apiv1.Edit{Path: "/fleet/base", Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Texts: texts}}}
	_, err := f.at("hq").Tree.Apply(f.Context(), &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}})
	f.must(err)
}

func (f *stagedFleet) call(function string) string {
	return f.callText("hq", "/fleet/base", function, nil)
}

func (f *stagedFleet) expectRollout(after time.Duration, phase, reason string) {
	f.Helper()
	time.Sleep(after)
	got := fmt.Sprint(f.get("hq", "/fleet/base:rollout"), ": ", f.get("hq", "/fleet/base:rollout_detail"))
	if !strings.HasPrefix(got, phase) || !strings.Contains(got, reason) {
		f.Fatalf("the roll-out is %q, want %s and %q; %s", got, phase, reason, f.call("status"))
	}
}

// expectSites checks at how many sites an entry of the device has a value.
func (f *stagedFleet) expectSites(want int, name, value string) {
	f.Helper()
	got := 0
	for _, site := range f.sites {
		if fmt.Sprint(f.get(site, "/devices/web:"+name)) == value {
			got++
		}
	}
	if got != want {
		f.Fatalf("%s is %s at %d sites, want %d; %s", name, value, got, want, f.call("status"))
	}
}

func (f *stagedFleet) heldAlerts() (messages []string) {
	for _, a := range f.alerts("hq") {
		if a.GetDefinition() == "/alerts/rollout-held" {
			messages = append(messages, a.GetMessage())
		}
	}
	return messages
}

func TestBlindedSitesTakeAStagedVersionBack(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 5, func(f *stagedFleet) {
		f.assign(f.file("/ok2", "max_redirects: 1"), "wrong")
		f.expectRollout(25*time.Second, "running", "ring 1")
		f.expectSites(2, "state", "ok")
		f.contains("the alerts", fmt.Sprint(f.alerts("s00")), "/alerts/device-down")

		f.Cut("s00", "hq")
		f.restart("s00")
		f.set("s01", "/devices/web:password", "someone's later change")
		f.restart("hq")
		f.expectRollout(90*time.Second, "stopped", "they answer again")
		f.same("the state of the site that is cut off", f.get("s00", "/devices/web:state"), "ok")
		f.same("the address beside the later change", f.get("s01", "/devices/web:url"), f.url+"/ok2")
		f.expectSites(3, "max_redirects", "1")
		f.same("the alerts", len(f.heldAlerts()), 1)
		f.contains("the alert", f.heldAlerts()[0], "/fleet/base has stopped", "they answer again")

		// Neither a catch-up, sync, a restart nor enforcing applies it again. The others keep the last good version.
		f.Heal("s00", "hq")
		f.call("sync")
		f.restart("hq")
		f.remove("s04", "/devices/web")
		f.expectRollout(3*time.Minute, "stopped", "")
		f.expectSites(4, "url", f.url+"/ok")
		f.expectSites(4, "state", "ok")
		f.same("the sites that took it back", strings.Count(f.call("status"), `"taken-back"`), 2)

		f.set("s01", "/devices/web:password", "old")
		f.assign(f.file("/ok3", ""), "new")
		f.expectRollout(10*time.Minute, "complete", "")
		f.expectSites(5, "url", f.url+"/ok3")
		f.same("the alerts at the end", len(f.heldAlerts()), 0)
	})
}

func TestDroppedSecretIsNotTakenBack(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 2, func(f *stagedFleet) {
		f.assign(f.file("/ok", ""), "wrong")
		f.expectRollout(10*time.Second, "running", "ring 1")
		_, erased := restCall(f.T, f.at("hq"), "DELETE /changes?secrets_only=true&path=/sites/s00", nil)
		f.contains("the erasure", erased, `"changes":1`)
		time.Sleep(3 * time.Minute)
		f.expectSites(1, "state", "ok")
		f.same("the site that has kept its secret", f.get("s01", "/devices/web:state"), "ok")
	})
}

func TestStagedVersionGoesOnWhenAPersonResumes(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 4, func(f *stagedFleet) {
		f.contains("resuming nothing", f.call("resume"), "no roll-out that has stopped")
		f.assign(f.file("/ok2", ""), "")
		f.down.Store(true)
		f.expectRollout(2*time.Minute, "stopped", "probably not the cause")

		f.down.Store(false)
		time.Sleep(time.Minute)
		f.call("resume")
		f.expectRollout(5*time.Minute, "complete", "")
		f.expectSites(4, "url", f.url+"/ok2")

		f.assign(f.file("/ok2", "enabled: false"), "")
		f.expectRollout(3*time.Minute, "paused", "less is watched")
		f.expectSites(3, "state", "disabled")
		f.call("resume")
		f.expectRollout(3*time.Minute, "complete", "")
		f.expectSites(4, "state", "disabled")
	})
}

func TestStagedProfileIsJudgedByItsDevices(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 1, func(f *stagedFleet) {
		profile := func(path string) string {
			return fmt.Sprintf("{kind: http, points: {a: {path: %s}, b: {path: %[1]s}, c: {path: %[1]s}, d: {path: %[1]s}}}", path)
		}
		f.create("hq", "/profiles/acme", "device-profile", "source="+profile("$.n"))
		f.create("hq", "/fleet/acme", "fleet-assignment", "sites=/sites/*", "profiles=acme", "staged=true")
		time.Sleep(2 * time.Minute)
		f.create("s00", "/devices/own", "http", "url="+f.url+"/ok", "username=u", "password=old", "profile=acme", "poll_interval=10s")
		time.Sleep(time.Minute)
		f.mentions("hq", "/fleet/acme:rollout", "complete")

		f.set("hq", "/profiles/acme:source", profile("$.misspelt"))
		time.Sleep(2 * time.Minute)
		f.mentions("hq", "/fleet/acme:rollout", "paused")
		f.contains("the status", f.callText("hq", "/fleet/acme", "status", nil), "a device with /profiles/acme")
	})
}

func TestStagedOverrideWaitsForTheDelayOfItsCheck(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 1, func(f *stagedFleet) {
		f.create("s00", "/checks/patient", "check-override", "check=certificate", "delay=10m")
		f.assign(f.file("/ok", "", "/checks/soon: {kind: check-override, settings: {check: certificate, target: /devices/web, warning: 30}}"), "")
		f.expectRollout(8*time.Minute, "running", "")
		f.expectRollout(6*time.Minute, "complete", "")
	})
}

func TestStagedDeviceThatIsRarelyPolled(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 1, func(f *stagedFleet) {
		daily := func(path string) string { return strings.Replace(f.file(path, ""), "10s", "24h", 1) }
		f.assign(daily("/ok"), "")
		f.expectRollout(3*time.Minute, "paused", "less is watched")
		f.call("resume")
		f.expectRollout(time.Minute, "complete", "")

		f.assign(daily("/ok2"), "")
		f.expectRollout(3*time.Minute, "complete", "")
	})
}

func TestSiteRefusesABadTrial(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 1, func(f *stagedFleet) {
		begin := func(request, assignment string) string {
			return f.callText("hq", "/sites/s00/devices", "begin_trial", map[string]string{"request": request, "assignment": assignment, "version": "1"})
		}
		request := strings.Repeat("0", 32)
		f.contains("a short ID", begin("00", "a"), "32 hexadecimal digits")
		f.contains("a long name", begin(request, strings.Repeat("a", 201)), "at most 200 bytes")
		f.contains("a good call", begin(request, "a"), `"ready"`)

		f.set("s00", "/system:accept_fleet", "false")
		f.contains("without the opt-in", begin(request, "a"), "accepts no assignments")
	})
}

// dropRecords restarts a node without the records whose space or key matches, and returns their number.
func (f *stagedFleet) dropRecords(node, pattern string) int64 {
	f.Helper()
	f.must(f.stop(node))
	db, err := sql.Open("sqlite3", filepath.Join(f.dir(node), "node.db"))
	f.must(err)
	deleted, err := db.Exec("DELETE FROM records WHERE space GLOB ?1 OR key GLOB ?1", pattern)
	f.must(err)
	count, err := deleted.RowsAffected()
	f.must(errors.Join(err, db.Close()))
	f.restart(node)
	return count
}

func TestStagedVersionIsNotAppliedAgainAfterLostRecords(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 2, func(f *stagedFleet) {
		f.assign(f.file("/missing", ""), "")
		time.Sleep(15 * time.Second)
		f.same("the secrets of a running trial", f.dropRecords("s01", "replaced-fleet*"), int64(1))
		f.expectRollout(2*time.Minute, "stopped", "answer again")
		f.contains("the status", f.call("status"), "no connection setting could be taken back")
		f.same("the secrets of a trial that has ended", f.dropRecords("s00", "replaced-fleet*"), int64(0))

		f.dropRecords("hq", "fleet*")
		for range 60 {
			time.Sleep(time.Second)
			f.same("the address", f.get("s00", "/devices/web:url"), f.url+"/ok")
		}
		f.expectRollout(0, "stopped", "answer again")
	})
}

func TestStagedVersionWaitsForASiteThatCanTryIt(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 2, func(f *stagedFleet) {
		f.set("s00", "/exports/hq:paths", "/system, /devices/web")
		f.set("s01", "/system:accept_fleet", "false")
		time.Sleep(10 * time.Second)
		f.assign(f.file("/ok2", ""), "new")
		f.expectRollout(time.Minute, "waiting", "no site can go first")
		f.set("s00", "/devices/web:max_redirects", "1")
		time.Sleep(10 * time.Second)
		f.expectSites(0, "max_redirects", "1")

		// The last good version is no longer enforced once its secrets have expired.
		nodes := append(f.sites, "hq")
		for _, node := range nodes {
			f.must(f.stop(node))
		}
		time.Sleep(7 * 24 * time.Hour)
		for _, node := range nodes {
			f.restart(node)
		}
		time.Sleep(time.Minute)
		f.set("s00", "/devices/web:max_redirects", "1")
		time.Sleep(10 * time.Second)
		f.expectSites(1, "max_redirects", "1")
		f.same("the replaced secrets", f.dropRecords("hq", "replaced-fleet*"), int64(0))

		f.set("s01", "/system:accept_fleet", "true")
		f.expectRollout(4*time.Minute, "complete", "")
		f.expectSites(2, "url", f.url+"/ok2")
		f.contains("the status", f.call("status"), "without a trial")
	})
}

func TestHeavyFleetOfThirtyGetsStagedVersions(t *testing.T) {
	needs.Time(t)
	inStagedFleet(t, 30, func(f *stagedFleet) {
		for _, site := range f.sites {
			f.create(site, "/devices/unrelated", "simulator", "fail_ratio=1")
		}
		const storm = "/alerts/slow: {kind: alert, settings: {watch: '/devices/web:polls', when: 'value > 0', delay: 2m}}"
		for i, harm := range []struct{ path, password, more, phase, reason string }{
			{"/ok", "wrong", "", "stopped", "answer again"},
			{"/missing", "old", "", "stopped", "answer again"},
			{"/ok", "old", storm, "paused", "flood"},
		} {
			redirects := fmt.Sprint(i + 1)
			f.assign(f.file(harm.path, "max_redirects: "+redirects, harm.more), harm.password)
			f.expectRollout(5*time.Minute, harm.phase, harm.reason)
			f.expectSites(3, "max_redirects", redirects)
			f.expectSites(30, "state", "ok")
		}

		f.assign(f.file("/ok2", ""), "new")
		f.expectRollout(10*time.Minute, "complete", "")
		f.expectSites(30, "url", f.url+"/ok2")
	})
}

func TestHeavyFleetBlindedSiteIsBackWithItsLinkCut(t *testing.T) {
	needs.Time(t)
	server := newGuardedServer(t)
	topology, _ := stagedTopology("{members: 3}", 1)
	c := upClusters(t, topology)
	set := func(node, path, name string, v model.Value) {
		c.at(node, "setting "+name, func(client *Client) error { return client.set(t.Context(), model.MustPath(path), name, v) })
	}
	set("s00", "/system", "accept_fleet", model.Bool(true))
	c.create("hq", "/fleet/base", "fleet-assignment", map[string]model.Value{
		"sites": model.String("/sites/*"), "file": model.String(server.file("/ok", "")), "secrets": model.String("web: old"), "staged": model.Bool(true),
	})
	c.patience = 5 * time.Minute
	c.reads("hq", "/fleet/base:rollout", containing("complete"))

	began := time.Now()
	set("hq", "/fleet/base", "secrets", model.String("web: wrong"))
	c.reads("s00", "/devices/web:last_error", func(text string) bool { return text != "" })
	var addresses []string
	for _, member := range c.state.Nodes["hq"].processes() {
		addresses = append(addresses, member.Links)
	}
	write(t, filepath.Join(c.dir("s00", 0), "cut"), strings.Join(addresses, " "))

	c.patience = 2*time.Minute - time.Since(began)
	c.reads("s00", "/devices/web:state", containing("ok"))
	c.patience = 5 * time.Minute
	t.Logf("the device answered again %s after the assignment", time.Since(began).Round(100*time.Millisecond))
	c.reads("hq", "/links/s00:state", func(state string) bool { return state != "up" })
	c.reads("hq", "/fleet/base:rollout", containing("running"))

	c.kill("hq", c.whole("hq"))
	write(t, filepath.Join(c.dir("s00", 0), "cut"), "")
	c.reads("hq", "/fleet/base:rollout_detail", containing("they answer again"))
	c.reads("s00", "/devices/web:state", containing("ok"))
}
