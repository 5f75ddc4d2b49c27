package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// inFleet runs f with sites that accept assignments, and have each created /devices/web themselves.
func inFleet(t *testing.T, count int, f func(*stagedFleet)) {
	t.Parallel()
	server := newGuardedServer(t)
	topology, sites := stagedTopology("{}", count)
	inNetworkOf(t, topology, func(n *alertNetwork) {
		for _, site := range sites {
			n.set(site, "/system:accept_fleet", "true")
			n.create(site, "/devices/web", "http", "url="+server.url+"/ok/"+site, "username=u", "password=old", "body_contains=n", "poll_interval=10s")
		}
		time.Sleep(20 * time.Second)
		f(&stagedFleet{n, server, sites})
	})
}

// webFile sets some settings of /devices/web.
func webFile(settings string) string {
	return "contexts: {/devices/web: {settings: {" + settings + "}}}"
}

// assignWeb changes /fleet/base, and waits until sites have it unless it is staged.
func (f *stagedFleet) assignWeb(settings string) {
	f.Helper()
	f.set("hq", "/fleet/base:file", webFile(settings))
	time.Sleep(10 * time.Second)
}

func (f *stagedFleet) statusOf(name string) string {
	return f.callText("hq", "/fleet/"+name, "status", nil)
}

func TestAssignmentChangesOnlyWhatItNames(t *testing.T) {
	needs.Time(t)
	inFleet(t, 2, func(f *stagedFleet) {
		f.tag("s00", "/devices/web", "own")
		f.create("hq", "/fleet/base", "fleet-assignment", "sites=/sites/*", "enforce=true", "secrets=web: new",
			"file=contexts: {/devices/web: {tags: {tier: a}, settings: {max_redirects: 1, max_body: 999, password: {secret: web}}}}")
		time.Sleep(10 * time.Second)
		f.expectSites(2, "max_redirects", "1")
		f.expectSites(2, "body_contains", "n")
		f.same("the address", f.get("s01", "/devices/web:url"), f.url+"/ok/s01")
		f.contains("the tags", f.expectHTTP(200, "s00", "GET /api/v1/contexts/devices/web", ""), `"own"`, `"tier"`)

		// What it does not name is no drift, and can be undone.
		f.set("s00", "/devices/web:max_redirects", "2")
		f.set("hq", "/sites/s01/devices/web:body_excludes", "error")
		time.Sleep(10 * time.Second)
		f.expectSites(2, "max_redirects", "1")
		f.expectSites(1, "body_excludes", "error")
		f.mentions("hq", "/fleet/base:in_sync", "2")

		// A version that a site refuses has set nothing there. What a version had set is reset once.
		f.set("s01", "/exports/hq:right", "view")
		time.Sleep(5 * time.Second)
		f.assignWeb("max_redirects: 1, max_body: 999, body_excludes: null")
		f.restart("hq")
		f.assignWeb("max_body: 999")
		f.set("s01", "/exports/hq:right", "configure")
		time.Sleep(2 * time.Minute)
		f.expectSites(0, "max_redirects", "1")
		f.expectSites(1, "body_excludes", "error")
		f.set("s00", "/devices/web:max_redirects", "2")
		f.assignWeb("max_body: 999, body_contains: null")
		f.expectSites(1, "max_redirects", "2")
		f.expectSites(2, "body_contains", "")

		f.remove("s00", "/devices/web")
		time.Sleep(10 * time.Second)
		f.same("an entry without a kind has created it", f.exists("s00", "/devices/web"), false)
		f.mentions("hq", "/fleet/base:failed", "1")
	})
}

func TestAssignmentsConflictOnlyOverASetting(t *testing.T) {
	needs.Time(t)
	inFleet(t, 1, func(f *stagedFleet) {
		assign := func(name, entry string, more ...string) {
			f.create("hq", "/fleet/"+name, "fleet-assignment", append(more, "sites=/sites/*", "enforce=true", "file=contexts: {/devices/pump: "+entry+"}")...)
			time.Sleep(10 * time.Second)
		}
		assign("a", "{kind: simulator, settings: {step: 2}}")
		assign("b", "{settings: {poll_interval: 1h}}")
		assign("c", "{settings: {step: 3}}")
		f.set("s00", "/devices/pump:fail_ratio", "0.5")
		time.Sleep(10 * time.Second)
		f.same("a setting that its creator omits", fmt.Sprint(f.get("s00", "/devices/pump:fail_ratio")), "0")
		f.mentions("s00", "/devices/pump:poll_interval", "1h")
		f.contains("the creator", f.statusOf("a"), "in-sync")
		f.contains("the second", f.statusOf("b"), "in-sync")
		f.contains("the third", f.statusOf("c"), "/devices/pump:step is also set by /fleet/a")

		f.create("hq", "/fleet/whole", "fleet-assignment", "sites=/sites/*", "reset_omitted=true", "file="+f.file("/ok", ""), "secrets=web: old")
		time.Sleep(10 * time.Second)
		f.expectSites(1, "body_contains", "")
	})
}

func TestFileThatEverySiteRefusesIsNotAssigned(t *testing.T) {
	needs.Time(t)
	inFleet(t, 2, func(f *stagedFleet) {
		for file, want := range map[string]string{
			"contexts: {/devices/new: {kind: http}}": "url",
			webFile("expected_status: abc"):          "every site",
			webFile("step: 2"):                       "has no setting",
			webFile("password: {secret: lost}"):      "the secret lost is not known",
			webFile("pol_interval: 1m"):              "no kind has a setting",
		} {
			f.refusesCreate("hq", "/fleet/base", "fleet-assignment", want, "sites=/sites/*", "file="+file)
		}
	})
}

func TestChangeToManySitesIsStagedByDefault(t *testing.T) {
	needs.Time(t)
	inFleet(t, 5, func(f *stagedFleet) {
		f.create("hq", "/fleet/base", "fleet-assignment", "sites=/sites/*", "enforce=true", "enabled=false", "file="+webFile("max_redirects: 1"))
		f.expectRollout(10*time.Second, "waiting", "the assignment is paused")
		f.set("hq", "/fleet/base:enabled", "true")
		f.expectRollout(20*time.Second, "running", "ring 1")
		f.expectSites(3, "max_redirects", "1")
		f.set("s04", "/exports/hq:hide", "max_body")
		f.expectRollout(5*time.Minute, "complete", "")

		// Enforcing is immediate, and so is a change to three sites.
		for _, site := range f.sites {
			f.set(site, "/devices/web:max_redirects", "2")
		}
		time.Sleep(10 * time.Second)
		f.expectSites(5, "max_redirects", "1")
		f.set("s00", "/devices/web:body_excludes", "x")
		f.set("s01", "/devices/web:body_excludes", "x")
		time.Sleep(5 * time.Second)
		f.assignWeb("max_redirects: 1, body_excludes: x")
		f.expectSites(5, "body_excludes", "x")
		f.same("the roll-out of a small change", f.get("hq", "/fleet/base:rollout"), "")

		f.assignWeb("max_redirects: 1, body_excludes: x, body_contains: null, max_body: 999")
		f.expectRollout(3*time.Minute, "paused", "less is watched")
		f.expectSites(3, "body_contains", "")
		f.call("resume")
		f.expectRollout(5*time.Minute, "incomplete", "sites: 1")
	})
}

func TestSitesThatCatchUpAreNotStaged(t *testing.T) {
	needs.Time(t)
	inFleet(t, 5, func(f *stagedFleet) {
		for _, site := range f.sites[1:] {
			f.set(site, "/system:accept_fleet", "false")
		}
		time.Sleep(5 * time.Second)
		f.create("hq", "/fleet/base", "fleet-assignment", "sites=/sites/*", "file="+webFile("max_redirects: 1"))
		time.Sleep(10 * time.Second)
		f.restart("hq")
		for _, site := range f.sites[1:] {
			f.set(site, "/system:accept_fleet", "true")
		}
		time.Sleep(time.Minute)
		f.expectSites(5, "max_redirects", "1")
		f.same("the roll-out", f.get("hq", "/fleet/base:rollout"), "")
	})
}

func TestOwnTagsSelectNoAssignmentWithSecrets(t *testing.T) {
	needs.Time(t)
	inFleet(t, 3, func(f *stagedFleet) {
		f.tag("s00", "/system", "a")
		f.set("hq", "/mounts/s01:site_tags", "customer=a")
		f.create("hq", "/fleet/base", "fleet-assignment", "sites=/sites/*", "site_tags=customer=a", "file="+webFile("max_redirects: 1"))
		time.Sleep(10 * time.Second)
		f.expectSites(2, "max_redirects", "1")

		change := &apiv1.ChangeEdit{Texts: map[string]string{"file": webFile("max_redirects: 2, password: {secret: web}"), "secrets": "web: new"}}
		_, err := f.at("hq").Tree.Apply(f.Context(), &apiv1.ApplyRequest{Edits: []*apiv1.Edit{{Path: "/fleet/base", Operation: &apiv1.Edit_Change{Change: change}}}})
		f.must(err)
		time.Sleep(10 * time.Second)
		f.expectSites(1, "max_redirects", "2")
		f.contains("the status", f.call("status"), "only its own tags select it")
		f.mentions("hq", "/fleet/base:matched", "1")

		// s01 has the secrets, and comes to depend on its own tag.
		f.tag("s01", "/system", "a")
		f.set("hq", "/mounts/s01:site_tags", "")
		time.Sleep(10 * time.Second)
		f.mentions("hq", "/fleet/base:matched", "0")

		// The release before has no record of exempt sites.
		f.dropRecords("hq", "* own tags")
		f.tag("s02", "/system", "a")
		time.Sleep(time.Minute)
		f.assignWeb("max_redirects: 3, password: {secret: web}")
		f.expectSites(1, "max_redirects", "3")
		f.same("the exempt site", fmt.Sprint(f.get("s01", "/devices/web:max_redirects")), "3")
		findings := f.callText("hq", "/system", "doctor", nil)
		f.same("doctor lists it", strings.Contains(findings, `only by their own tags: /sites/s01"`), true)
	})
}
