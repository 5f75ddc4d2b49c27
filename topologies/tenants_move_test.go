package topologies

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

const cloudOfTwo = `network: cloud
nodes:
  hq: {}
  front: {}
  w1: {contexts: {/system: {tenant_worker: true}}}
  w2: {contexts: {/system: {tenant_worker: true}}}
  plant: {devices: {/devices/plc: {kind: simulator, poll_interval: 5s}}}
links:
  - {provider: front, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/cloud}
  - {provider: w1, consumer: front, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /workers/w1}
  - {provider: w2, consumer: front, dials: provider, export: {paths: ["/**"], right: configure, secrets: true}, mount: /workers/w2}
`

const (
	acmeAtW1 = "/workers/w1/tenants/acme"
	acmeAtW2 = "/workers/w2/tenants/acme"
)

// pages records what webhooks are sent, as "PATH TYPE" lines, and their tokens.
type pages struct {
	url string
	hot atomic.Bool // the device at /pump answers with 202 instead of 200

	mu     sync.Mutex
	lines  []string
	tokens map[string]bool
}

func receivePages(t *testing.T) *pages {
	p := &pages{tokens: map[string]bool{}}
	p.url = serveWithoutKeepAlive(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/pump" {
			w.WriteHeader(map[bool]int{false: http.StatusOK, true: http.StatusAccepted}[p.hot.Load()])
			return
		}
		body, _ := io.ReadAll(r.Body)
		var sent struct {
			Type, Event string
			Alerts      []struct{ Definition string }
		}
		_ = json.Unmarshal(body, &sent)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.tokens[r.Header.Get("Authorization")] = true
		for _, a := range sent.Alerts {
			p.lines = append(p.lines, r.URL.Path[1:]+" "+sent.Type+sent.Event+" "+a.Definition[strings.LastIndex(a.Definition, "/")+1:])
		}
	})
	return p
}

// take returns the lines since the last call, sorted.
func (p *pages) take() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer func() { p.lines = nil }()
	return strings.Join(slices.Sorted(slices.Values(p.lines)), "; ")
}

func (n *alertNetwork) tryCall(place, address string, arguments ...string) (map[string]string, error) {
	path, function, _ := strings.Cut(address, ":")
	q := &apiv1.CallRequest{Path: path, Function: function, Texts: map[string]string{}}
	for _, a := range arguments {
		name, text, _ := strings.Cut(a, "=")
		q.Texts[name] = text
	}
	answer, err := n.at(place).Tree.Call(context.Background(), q)
	results := map[string]string{}
	for _, r := range answer.GetResults() {
		results[r.GetName()] = r.GetValue().GetStringValue()
	}
	return results, err
}

func (n *alertNetwork) mustCall(place, address string, arguments ...string) map[string]string {
	n.Helper()
	results, err := n.tryCall(place, address, arguments...)
	n.must(err)
	return results
}

func (n *alertNetwork) hasContext(node, path string) bool {
	_, there := n.Node(node).Tree().Lookup(model.MustPath(path))
	return there
}

const raisedEverywhere = "acme raised hot; acme raised hot; acme raised odd; hq raised hot; hq raised hot; hq raised odd; hq raised warm; " +
	"noc raised hot; noc raised hot; noc raised odd; noc raised warm"

// addAcme adds a tenant on w1 with a probe, and an alert of each kind that three tiers have paged.
func (n *alertNetwork) addAcme(p *pages) {
	receiver, _ := url.Parse(p.url)
	n.create("front", "/tenants/acme", "tenant", "worker=w1", "allow="+receiver.Host)
	n.passwords["front.acme.admin"] = n.mustCall("front", "/tenants/acme/users:add", "name=admin", "right=administer")["password"]
	time.Sleep(5 * time.Second)
	const acme = "acme.admin@front"
	n.create(acme, acmeAtW1+"/probes/plant", "tenant-probe")
	token := n.mustCall(acme, acmeAtW1+"/probes/plant:invite")["token"]
	n.mustCall("plant", "/links:join", "token="+token, "right=configure", "secrets=true")
	time.Sleep(5 * time.Second)

	for _, tier := range [][3]string{{acme, acmeAtW1, "acme"}, {"front", "", "noc"}, {"hq", "", "hq"}} {
		own := strings.TrimPrefix(tier[1], "/workers/w1")
		n.create(tier[0], tier[1]+"/channels/hook", "webhook", "url="+p.url+"/"+tier[2], "token=of-"+tier[2])
		n.create(tier[0], tier[1]+"/routes/all", "route", "channel="+own+"/channels/hook", "group_wait=0s", "group_interval=0s")
	}
	n.create(acme, acmeAtW1+"/devices/pump", "http", "url="+p.url+"/pump", "poll_interval=5s")
	n.create(acme, acmeAtW1+"/alerts/hot", "alert", "watch=/tenants/acme/devices/*:status", "when=value > 200", "severity=error", "on_raise=call /tenants/acme:add_event message=acted")
	n.create(acme, acmeAtW1+"/alerts/odd", "alert", "log=event", `when=message == "odd"`, "severity=error")
	n.create(acme, acmeAtW1+"/sites/plant/alerts/hot", "alert", "watch=/devices/*:setpoint", "when=value > 1000", "severity=error")
	n.create("front", "/incident-policies/all", "incident-policy", "per_tenant=true", "severity=error")
	n.create(acme, acmeAtW1+"/incident-policies/own", "incident-policy", "severity=error", "definitions=/tenants/acme/alerts/odd")
	n.create("front", "/alerts/warm", "alert", "watch="+acmeAtW1+"/devices/*:status", "when=value > 200", "severity=error")
	time.Sleep(30 * time.Second)
	p.hot.Store(true)
	n.set(acme, acmeAtW1+"/sites/plant/devices/plc:setpoint", "2000")
	n.mustCall(acme, acmeAtW1+":add_event", "message=odd", "severity=warning")
	time.Sleep(20 * time.Minute)
	n.same("the pages before the move", p.take(), raisedEverywhere)
}

// pastOf describes what the tenant's administrator sees of a home, as far as it was there before a time.
func (n *alertNetwork) pastOf(home string, before time.Time) string {
	n.Helper()
	n.signOut("front")
	const acme = "acme.admin@front"
	var lines []string
	for _, a := range n.alerts(acme) {
		lines = append(lines, fmt.Sprint(a.GetId(), " ", strings.TrimPrefix(a.GetPath(), home), " ", a.GetActive(), " ", a.GetAcknowledgedBy(), " ", a.GetUnknownReason()))
	}

	var incidents struct{ Incidents []struct{ ID string } }
	n.getJSON(acme, "/api/v1/incidents", &incidents)
	for _, in := range incidents.Incidents {
		lines = append(lines, fmt.Sprint("incident ", in.ID, " of ", n.incidentAt(acme, in.ID).GetIncident().GetAlerts(), " alerts"))
	}

	until := url.QueryEscape(before.Format(time.RFC3339))
	var history struct{ Samples []any }
	n.getJSON(acme, "/api/v1/history/"+url.PathEscape(home+"/devices/pump:status")+"?from=2026-01-01T00:00:00Z&until="+until, &history)
	var found struct {
		Events []struct{ Path, Name, Message, Committed string }
	}
	n.getJSON(acme, "/api/v1/search?limit=1000&until="+until, &found)
	for _, e := range found.Events {
		lines = append(lines, fmt.Sprint(e.Committed, " ", strings.TrimPrefix(e.Path, home), " ", e.Name))
	}
	slices.Sort(lines)
	if len(history.Samples) < 200 || len(incidents.Incidents) < 2 || !strings.Contains(strings.Join(lines, "\n"), " message") {
		n.Fatalf("the tenant has %d samples, and these alerts and events:\n%s", len(history.Samples), strings.Join(lines, "\n"))
	}
	return fmt.Sprint(strings.Join(lines, "\n"), "\n", history.Samples)
}

func (n *alertNetwork) getJSON(place, target string, into any) {
	n.Helper()
	body := n.expectHTTP(http.StatusOK, place, "GET "+target, "")
	if err := json.Unmarshal([]byte(body), into); err != nil {
		n.Fatalf("%s: %v: %.300s", target, err, body)
	}
}

// awaitSettled waits until the tenant's move has ended.
func (n *alertNetwork) awaitSettled() {
	n.Helper()
	for range 600 {
		time.Sleep(time.Second)
		if front := n.Node("front"); front != nil {
			if state, _ := front.Tree().Read(model.Address{Path: model.MustPath("/tenants/acme"), Name: "state"}); state.Sample.Value.Text() == "ok" {
				n.signOut("front")
				return
			}
		}
	}
	n.signOut("front")
	n.Fatalf("the tenant is still %v: %v", n.get("front", "/tenants/acme:state"), n.get("front", "/tenants/acme:detail"))
}

// expectMoved checks that the tenant is whole at a home, that nobody was paged, and that it goes on working.
func (n *alertNetwork) expectMoved(p *pages, home, past string, before time.Time) {
	n.Helper()
	const acme = "acme.admin@front"
	time.Sleep(20 * time.Minute) // long enough for the authors' rights to be renewed
	n.same("the tenant's past", n.pastOf(home, before), past)
	n.same("the pages during the move", p.take(), "")
	n.same("how often the action has run", strings.Count(n.expectHTTP(http.StatusOK, acme, "GET /api/v1/search?limit=1000", ""), `"message":"acted"`), 1)

	p.hot.Store(false)
	n.set(acme, home+"/sites/plant/devices/plc:setpoint", "1")
	time.Sleep(10 * time.Minute)
	n.same("the pages after the move", p.take(), "acme resolved hot; acme resolved hot; hq resolved hot; hq resolved hot; hq resolved warm; noc resolved hot; noc resolved hot; noc resolved warm")
	n.same("the secrets that channels have sent", fmt.Sprint(p.tokens), "map[Bearer of-acme:true Bearer of-hq:true Bearer of-noc:true]")

	other := map[string]string{acmeAtW1: "w2", acmeAtW2: "w1"}[home]
	n.same("whether the other worker has the tenant or its link", n.hasContext(other, "/tenants/acme") || n.hasContext(other, "/links/acme.plant"), false)
}

func inCloudWithAcme(t *testing.T, f func(n *alertNetwork, p *pages, past string, before time.Time)) {
	t.Helper()
	p := receivePages(t)
	inNetworkOf(t, cloudOfTwo, func(n *alertNetwork) {
		n.addAcme(p)
		before := time.Now().Add(-time.Second)
		f(n, p, n.pastOf(acmeAtW1, before), before)
	})
}

func TestHeavyTenantMovesWithItsPast(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inCloudWithAcme(t, func(n *alertNetwork, p *pages, past string, before time.Time) {
		refused := func(want, place string, arguments ...string) {
			n.Helper()
			_, err := n.tryCall(place, "/tenants/acme:move", arguments...)
			n.contains("the refusal", fmt.Sprint(err), want)
		}
		refused("denied", "acme.admin@front", "worker=w2", "same_addresses=true")
		refused("private addresses", "front", "worker=w2")
		refused("there is no worker", "front", "worker=w3")
		_, err := n.tryCall("front", "/workers/w1:move_tenant")
		n.contains("a user's request for a step", fmt.Sprint(err), "not")
		n.Cut("plant", "w2")
		refused("plant: it cannot reach w2", "front", "worker=w2", "same_addresses=true")
		n.Heal("plant", "w2")

		n.mustCall("front", "/tenants/acme:move", "worker=w2", "same_addresses=true")
		n.awaitSettled()
		n.same("the provider's definition", n.get("front", "/alerts/warm:watch"), any(acmeAtW2+"/devices/*:status"))
		users, err := n.at("front").Tree.Call(context.Background(), &apiv1.CallRequest{Path: "/tenants/acme/users", Function: "list"})
		n.must(err)
		n.contains("the tenant's users, whose rules sign-on compares", users.String(), "administer")
		n.same("the right that the probe grants", n.get("plant", "/exports/w1:right"), any("configure"))
		n.same("the tenant's past at once", n.pastOf(acmeAtW2, before), past)

		n.mustCall("front", "/tenants/acme:move", "worker=w1", "same_addresses=true")
		n.awaitSettled()
		n.expectMoved(p, acmeAtW1, past, before)
	})
}

func TestHeavyOfflineProbeFollowsItsTenantLater(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inCloudWithAcme(t, func(n *alertNetwork, p *pages, _ string, _ time.Time) {
		n.must(n.Kill("plant"))
		time.Sleep(5 * time.Minute)
		_, err := n.tryCall("front", "/tenants/acme:move", "worker=w2", "same_addresses=true")
		n.contains("the refusal", fmt.Sprint(err), "not every probe")
		n.mustCall("front", "/tenants/acme:move", "worker=w2", "same_addresses=true", "force=true")
		n.awaitSettled()
		n.restart("w1")
		time.Sleep(time.Hour)
		n.omits("the pages", p.take(), "link-down")

		n.must(n.Restart("plant"))
		time.Sleep(20 * time.Minute)
		n.signOut("front")
		n.same("the probe's state", n.get("front", acmeAtW2+"/probes/plant:state"), any("up"))
		n.same("the problem of the definition at the probe", n.get("front", acmeAtW2+"/sites/plant/alerts/hot:problem"), any(""))
		n.same("whether the old link is left", n.hasContext("w1", "/links/acme.plant"), false)
	})
}

func TestHeavyWaitingProbeFollowsItsTenant(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inNetworkOf(t, cloudOfTwo, func(n *alertNetwork) {
		n.create("front", "/tenants/acme", "tenant", "worker=w1")
		time.Sleep(5 * time.Second)
		n.create("front", acmeAtW1+"/invitations/shops", "tenant-invitation")
		n.mustCall("plant", "/links:join", "token="+n.mustCall("front", acmeAtW1+"/invitations/shops:invite", "uses=5")["token"])
		time.Sleep(time.Minute)
		_, err := n.tryCall("front", "/tenants/acme:move", "worker=w2")
		n.contains("the refusal", fmt.Sprint(err), "plant: it waits for approval")

		n.mustCall("front", "/tenants/acme:move", "worker=w2", "force=true")
		n.awaitSettled()
		time.Sleep(10 * time.Minute)
		n.signOut("front")
		n.same("the probe's state", n.get("front", acmeAtW2+"/probes/plant:state"), any("waiting"))
		n.same("whether it is mounted", n.hasContext("w2", "/tenants/acme/sites/plant/system") || n.hasContext("w1", "/tenants/acme/sites/plant/system"), false)
		n.mustCall("front", acmeAtW2+"/probes/plant:approve")
		time.Sleep(10 * time.Minute)
		n.same("the state once it is approved", n.get("front", acmeAtW2+"/probes/plant:state"), any("up"))
		n.same("whether the old link is left", n.hasContext("w1", "/links/acme.plant"), false)
	})
}

func TestHeavyTenantReturnsIfItsTargetIsLost(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inCloudWithAcme(t, func(n *alertNetwork, p *pages, past string, before time.Time) {
		n.AtStep(func(_, step string) {
			if step == "move delivering" {
				n.Cut("front", "w2")
			}
		})
		n.mustCall("front", "/tenants/acme:move", "worker=w2", "same_addresses=true")
		n.awaitSettled()
		n.AtStep(nil)
		n.Heal("front", "w2")
		time.Sleep(5 * time.Minute)
		paged := p.take()
		n.contains("the pages", paged, "noc raised link-down", "noc unknown hot", "noc known hot")
		n.omits("the pages", paged, "raised hot", "raised odd", "raised warm", "withdrawn")
		n.expectMoved(p, acmeAtW1, past, before)
	})
}

// TestHeavyTenantMoveSurvivesAKill kills each of the three nodes when the front node reaches each step.
func TestHeavyTenantMoveSurvivesAKill(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, victim := range []string{"front", "w1", "w2"} {
		t.Run(victim, func(t *testing.T) {
			t.Parallel()
			inCloudWithAcme(t, func(n *alertNetwork, p *pages, past string, before time.Time) {
				n.set("front", acmeAtW1+"/alerts/probe-down:enabled", "false") // the kills can cut the probe off for minutes
				reached := make(chan string, 1000)
				var once sync.Map
				n.AtStep(func(_, step string) {
					if _, again := once.LoadOrStore(step, true); !again && strings.HasPrefix(step, "move ") {
						reached <- step
						time.Sleep(time.Millisecond)
					}
				})
				n.mustCall("front", "/tenants/acme:move", "worker=w2", "same_addresses=true", "force=true")
				for len(reached) > 0 { // the steps of the check come again
					once.Delete(<-reached)
				}

				kills := 0
				for step := ""; step != "move end"; kills++ {
					select {
					case step = <-reached:
					case <-time.After(5 * time.Minute):
						n.signOut("front")
						n.Fatalf("nothing follows %q: %v", step, n.get("front", "/tenants/acme:detail"))
					}
					n.restart(victim)
					n.same("whether the tenant is on both workers after "+step, n.hasContext("w1", "/tenants/acme") && n.hasContext("w2", "/tenants/acme"), false)
				}
				n.awaitSettled()
				n.Logf("%s was killed %d times", victim, kills)
				n.expectMoved(p, acmeAtW2, past, before)
			})
		})
	}
}
