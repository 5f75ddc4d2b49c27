package topologies

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func (n *alertNetwork) coverage(place, query string) *rest.Coverage {
	n.Helper()
	report := &rest.Coverage{}
	n.must(json.Unmarshal([]byte(n.expectHTTP(http.StatusOK, place, "GET /api/v1/coverage?path="+query, "")), report))
	return report
}

// expectHoles compares the holes of one aspect with "STATE CAUSE DEVICES; ...".
func (n *alertNetwork) expectHoles(place, path, aspect, want string) {
	n.Helper()
	time.Sleep(time.Second)
	var got []string
	for _, h := range n.coverage(place, path).Holes {
		if h.Aspect == aspect {
			got = append(got, fmt.Sprint(h.State, " ", h.Cause, " ", len(h.Devices)))
		}
	}
	n.same("the holes in "+aspect+" at "+place, strings.Join(got, "; "), want)
}

func TestCoverageOfHistoryAndValues(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "      /devices/hidden: {kind: simulator, points: 1}", func(n *alertNetwork) {
		const warning = "history has no complete copy at berlin"
		n.expectHoles("hq", berlinAtHQ, "history", "hole no-copy 2")
		n.expectHoles("berlin", "/", "history", "unknown tier-above 2")
		n.expectHoles("local@hq", "/", "history", "unknown not-asked 2")
		n.contains("doctor", n.invoke("hq", "/system", "doctor").String(), warning)

		n.create("north", "/history/sites", "history-copy", "paths=/sites/*/devices/*")
		n.expectHoles("hq", berlinAtHQ, "history", "hole partial-copy 1")
		n.set("north", "/history/sites:paths", "/sites/**")
		n.expectHoles("hq", berlinAtHQ, "history", "")
		n.omits("doctor", n.invoke("hq", "/system", "doctor").String(), warning)

		n.expectHoles("hq", "/", "watched", "hole only-reachability 2")
		n.create("hq", "/alerts/hot", "alert", "watch=/**/sim:setpoint", "when=value > 80")
		n.expectHoles("hq", "/", "watched", "hole only-reachability 1")
		n.create("berlin", "/alerts/high", "alert", "query=setpoint > 80")
		n.expectHoles("hq", "/", "watched", "")
		n.set("berlin", "/alerts/high:enabled", "false")

		n.same("accepted holes", n.coverage("hq", "/&summary=true").Accepted, 0)
		n.create("hq", "/coverage/lab", "accepted-hole", "paths="+berlinAtHQ, "aspect=watched", "reason=a test bench")
		n.same("accepted holes", n.coverage("hq", "/&summary=true").Accepted, 1)
		n.create("berlin", "/coverage/lab", "accepted-hole", "paths=/devices/sim", "aspect=notified", "reason=a test bench")
		n.expectHoles("hq", berlinAtHQ, "notified", "hole no-route 0; hole no-route 1; accepted no-route 1")
		n.same("silent devices", n.coverage("hq", "/").Silent, 1)

		n.expectHTTP(http.StatusNotFound, "hq", "GET /api/v1/coverage?path=/typo", "")
		n.expectHTTP(http.StatusNotFound, "partial@hq", "GET /api/v1/coverage?path="+berlinAtHQ+"/devices/hidden", "")
		n.Cut("berlin", "north")
		time.Sleep(30 * time.Second)
		n.expectHoles("hq", berlinAtHQ+"/devices/hidden", "notified", "unknown unreachable 0; unknown unreachable 1")
	})
}

const coverageDiamond = `
network: diamond
nodes:
  hq: {}
  north: {}
  south: {}
  berlin:
    devices:
      /devices/server: {kind: host, poll_interval: 2s}
links:
  - {provider: north, consumer: hq, dials: provider, export: &all {paths: ["/**"], right: view}, mount: /north}
  - {provider: south, consumer: hq, dials: provider, export: *all, mount: /south}
  - {provider: berlin, consumer: north, dials: provider, export: *all, mount: /berlin}
  - {provider: berlin, consumer: south, dials: provider, export: *all, mount: /berlin}
users:
  hq:
    leaver: [{pattern: "/**", right: administer}]
    clerk: [{pattern: "/coverage/**", right: configure}, {pattern: "/north/**", right: configure}]
`

func TestCoverageOfASiteInTwoRegions(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	in := newTopicInbox(t)
	inNetworkOf(t, coverageDiamond, func(n *alertNetwork) {
		n.same("silent devices", n.coverage("hq", "/").Silent, 1)
		n.expectHoles("hq", "/", "watched", "")
		n.set("berlin", "/checks:notify", "false")
		n.set("berlin", "/alerts/host-disk-full:enabled", "false")
		n.expectHoles("hq", "/", "watched", "hole quiet-checks 1")

		n.create("hq", "/channels/ops", "webhook", "preset=ntfy", "url="+in.URL+"/ops", "personal=true")
		n.create("leaver@hq", "/routes/ops", "route", "channel=/channels/ops", "paths=/north")
		n.same("with a route for one of its paths", n.coverage("hq", "/").Devices[0].Notified, "unknown")
		n.set("leaver@hq", "/routes/ops:paths", "/north,/south")
		n.same("with a route for both", n.coverage("hq", "/").Devices[0].Notified, "covered")

		n.set("hq", "/users/admin:ntfy", "admin")
		n.create("leaver@hq", "/routes/people", "route", "channel=/channels/ops,/users/admin")
		time.Sleep(time.Second)
		n.remove("hq", "/users/leaver")
		n.expectHoles("hq", "/", "routes", "")
		n.authored("hq", "stop", "leaver")
		n.expectHoles("hq", "/", "routes", "hole stopped-route 0; hole stopped-route 0")
		tested, err := n.at("hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/routes/people", Function: "test", Texts: map[string]string{"path": "/north"}})
		n.contains("the route's test", fmt.Sprint(tested, err), "its author may not see")

		for refusal, texts := range map[string]map[string]string{
			"needs configure on /south": {"paths": "/north,/south", "aspect": "history", "reason": "x"},
			"no aspect":                 {"paths": "/north", "aspect": "all", "reason": "x"},
			"has 0 bytes":               {"paths": "/north", "aspect": "history"},
			"item 1":                    {"paths": "/north/*", "aspect": "history", "reason": "x"},
		} {
			_, err := n.at("clerk@hq").Tree.Create(n.Context(), &apiv1.CreateRequest{Path: "/coverage/x", Kind: "accepted-hole", Texts: texts})
			n.contains("the refusal", fmt.Sprint(err), refusal)
		}
	})
}

func TestCoverageShowsAComingGapInARota(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	in := newTopicInbox(t)
	inNetworkOf(t, coverageDiamond, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "preset=ntfy", "url="+in.URL+"/ops", "personal=true")
		n.set("hq", "/users/admin:ntfy", "admin")
		n.create("hq", "/rotas/ops", "rota", "users=admin,leaver")
		n.create("hq", "/routes/ops", "route", "channel=/rotas/ops")
		n.expectHoles("hq", "/", "routes", "hole rota-gap 0")

		n.set("hq", "/routes/ops:fallback", "/channels/ops")
		n.expectHoles("hq", "/", "routes", "")
	})
}

func TestCoverageCountsNothingThatCannotPage(t *testing.T) {
	needs.Time(t)
	listening := newTopicInbox(t).Listener.Addr().String()
	paging(t, "", nil, func(n *alertNetwork, _ *toldReceiver) {
		n.create("berlin", "/maintenance/work", "maintenance", "paths=/devices/sim", inMinutes(60))
		n.set("berlin", "/devices/sim:fail_ratio", "1")
		n.create("berlin", "/devices/behind", "simulator", "points=0", "fail_ratio=1", "parent=/devices/sim")
		time.Sleep(time.Minute)
		n.same("a device behind a dead one in maintenance", n.coverage("hq", berlinAtHQ+"/devices/behind").Devices[0].Notified, "silenced")

		// Without TLS, its only check has no certificate to look at.
		n.create("berlin", "/devices/port", "tcp", "address="+listening)
		time.Sleep(time.Minute)
		n.same("a plain port", n.coverage("hq", berlinAtHQ+"/devices/port").Devices[0].Watched, "hole")
	})
}
