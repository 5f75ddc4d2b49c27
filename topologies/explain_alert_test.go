package topologies

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"

	"connectrpc.com/connect"
)

// explained is an explanation as text. Next steps have their minutes from the start of the alert.
func (n *alertNetwork) explained(place, id string) string {
	n.Helper()
	e, err := n.at(place).Alerts.ExplainAlert(n.Context(), &apiv1.ExplainAlertRequest{Id: id})
	n.must(err)

	lines := []string{e.GetSummary()}
	add := func(words ...any) { lines = append(lines, strings.Join(strings.Fields(fmt.Sprintln(words...)), " ")) }
	deliveries := func(list []*apiv1.AlertDelivery) {
		for _, d := range list {
			add("-", d.GetEvent(), d.GetChannel(), d.GetOutcome(), map[bool]string{true: "as fallback"}[d.GetFallback()])
		}
	}
	for _, gap := range e.GetGaps() {
		add(gap.GetNode(), gap.GetReason())
	}
	since, _ := time.Parse(time.RFC3339, e.GetAlert().GetSince())
	for _, r := range e.GetRoutes() {
		add(r.GetRoute(), r.GetState(), r.GetText(), r.GetCauseMessage())
		deliveries(r.GetDeliveries())
		for _, step := range r.GetNext() {
			at, _ := time.Parse(time.RFC3339, step.GetTime())
			add("- next", step.GetEvent(), step.GetChannel(), int(at.Sub(since).Round(time.Minute).Minutes()))
		}
	}
	deliveries(e.GetOtherDeliveries())
	return strings.ReplaceAll(strings.Join(lines, "\n"), berlinAtHQ, "BERLIN")
}

func (n *alertNetwork) expectExplained(place, id, want string) {
	n.Helper()
	if got := n.explained(place, id); got != strings.TrimSpace(want) {
		n.Errorf("%s is told\n%s\nwant%s", place, got, want)
	}
}

// raiseHot raises an alert at berlin, and returns its ID.
func (n *alertNetwork) raiseHot() string {
	n.Helper()
	n.defineHot("berlin")
	n.set("berlin", setpoint, "91")
	time.Sleep(10 * time.Second)
	return n.alerts("berlin")[0].GetId()
}

func (n *alertNetwork) closeHot() {
	n.Helper()
	n.set("berlin", setpoint, "20")
	time.Sleep(10 * time.Second)
	n.acknowledgeAll("berlin")
	n.expect(10*time.Second, "hq")
}

// hideFrom makes a user at HQ who sees all but some subtrees.
func (n *alertNetwork) hideFrom(user string, paths ...string) {
	n.Helper()
	var rules []string
	for _, path := range paths {
		rules = append(rules, `["`+path+`/**", "none"]`)
	}
	const columns = `[{"name": "pattern", "type": "string"}, {"name": "right", "type": "string"}]`
	n.set("hq", "/users/"+user+":rules", `{"columns": `+columns+`, "rows": [`+strings.Join(rules, ", ")+`, ["/**", "view"]]}`)
}

func TestExplainAlertOnAllTiers(t *testing.T) {
	needs.Time(t)
	broken := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Connection", "close")
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	t.Cleanup(broken.Close)

	paging(t, "", []string{"definitions=/**/hot", "escalate=15m /channels/ops"}, func(n *alertNetwork, r *toldReceiver) {
		n.create("hq", "/routes/critical", "route", "channel=/channels/ops", "severity=critical")
		n.create("hq", "/routes/day", "route", "channel=/channels/ops", "schedule=08:00-18:00", "timezone=UTC")
		n.create("hq", "/routes/off", "route", "channel=/channels/ops", "enabled=false")
		n.create("north", "/channels/ops", "webhook", "url="+r.URL)
		n.create("north", "/routes/ports", "route", "channel=/channels/ops", "labels=check=port-down")
		n.create("berlin", "/channels/horn", "webhook", "url="+broken.URL)
		n.create("berlin", "/channels/spare", "webhook", "url="+r.URL)
		n.create("berlin", "/routes/local", "route", "channel=/channels/horn", "fallback=/channels/spare", "repeat=0s", "definitions=/alerts/hot")
		id := n.raiseHot()
		n.contains("before the fallback", n.explained("hq", id), "BERLIN/routes/local failing", "- next fallback BERLIN/channels/spare 1")

		time.Sleep(25 * time.Second)
		n.contains("all tiers", n.explained("hq", id[:4]),
			"Notified: /channels/ops, BERLIN/channels/spare.",
			"- raised BERLIN/channels/horn retrying", "- raised BERLIN/channels/spare delivered as fallback",
			"/routes/ops notified\n- raised /channels/ops delivered\n- next escalated /channels/ops 15\n- next reminder /channels/ops 240",
			"/routes/day held the route is off duty\n- next raised /channels/ops 296",
			"/regions/north/routes/ports unmatched its labels do not match",
			"/routes/critical unmatched it takes only critical and above", "/routes/off unmatched the route is disabled")

		n.hideFrom("partial", "/routes", "/channels", "/regions/north/routes", berlinAtHQ+"/channels/spare")
		n.expectExplained("partial@hq", id, `
No notification has been delivered, as far as can be seen here.
north not-visible
BERLIN/routes/local failing
- raised BERLIN/channels/horn retrying`)
		if _, err := n.at("stranger@hq").Alerts.ExplainAlert(n.Context(), &apiv1.ExplainAlertRequest{Id: id}); connect.CodeOf(err) != connect.CodeNotFound {
			n.Errorf("a user without rights on the alert gets %v", err)
		}

		// The route's own function applies the rules of HQ, two tiers down.
		for hidden, secret := range map[string]string{"/channels/horn": "retrying", "/devices": "sent"} {
			call := &apiv1.CallRequest{Path: berlinAtHQ + "/routes/local", Function: "explain", Texts: map[string]string{"alert": id}}
			n.hideFrom("partial", berlinAtHQ+hidden)
			for place, sees := range map[string]bool{"viewer@hq": true, "partial@hq": false} {
				if answer, err := n.at(place).Tree.Call(n.Context(), call); err != nil || strings.Contains(answer.String(), secret) != sees {
					n.Errorf("without %s, %s is told %v, %v", hidden, place, answer, err)
				}
			}
		}

		n.Cut("berlin", "north")
		time.Sleep(time.Minute)
		got := n.explained("hq", id)
		n.contains("a dark site", got, "berlin unreachable", "/routes/ops notified", "/regions/north/routes/ports unmatched")
		if strings.Contains(got, "BERLIN") {
			n.Errorf("the routes of a dark site are shown:\n%s", got)
		}
	})
}

func TestExplainAlertTheMorningAfter(t *testing.T) {
	needs.Time(t)
	paging(t, "", []string{"definitions=/**/hot"}, func(n *alertNetwork, r *toldReceiver) {
		n.create("hq", "/routes/critical", "route", "channel=/channels/ops", "severity=critical")
		n.create("berlin", "/channels/horn", "webhook", "url="+r.URL)
		n.create("berlin", "/routes/local", "route", "channel=/channels/horn", "send_acknowledged=false")
		n.create("berlin", "/routes/day", "route", "channel=/channels/horn", "schedule=08:00-18:00", "timezone=UTC")
		n.create("hq", "/maintenance/oven", "maintenance", "paths="+berlinAtHQ+"/devices", "until=2099-01-01T00:00:00Z")
		id := n.raiseHot()
		n.contains("open", n.explained("hq", id), "/routes/ops held the maintenance window /maintenance/oven covers it")

		n.closeHot()
		n.restart("hq")
		time.Sleep(time.Minute)
		n.remove("hq", "/maintenance/oven")
		n.set("berlin", "/routes/day:schedule", "")
		n.create("hq", "/routes/new", "route", "channel=/channels/ops")
		n.expectExplained("hq", id, `
Notified: BERLIN/channels/horn.
BERLIN/routes/local notified
- raised BERLIN/channels/horn delivered
- resolved BERLIN/channels/horn delivered
BERLIN/routes/day skipped the route was off duty until it ended
/routes/ops skipped the maintenance window /maintenance/oven covered it
/routes/new unknown you can see no record of it; the route may have been created or changed since, or the events have expired
/routes/critical unmatched nothing was recorded; by its present settings, it takes only critical and above`)
		n.same("notes of the route", strings.Count(n.timeline("hq", id), "not sent by /routes/ops"), 1)

		n.hideFrom("partial", "/maintenance", berlinAtHQ+"/routes/day")
		got := n.explained("partial@hq", id) + n.timeline("partial@hq", id)
		if strings.Contains(got, "oven") || strings.Contains(got, "day") || !strings.Contains(got, "/routes/ops skipped it was in maintenance") {
			n.Errorf("a confined user is told\n%s", got)
		}
	})
}

func TestExplainAlertBehindARootCause(t *testing.T) {
	needs.Time(t)
	const devices = "      /devices/hidden: {kind: simulator, poll_interval: 2s}\n      /devices/pump: {kind: simulator, poll_interval: 2s, parent: /devices/hidden}"
	paging(t, devices, []string{"schedule=04:00-05:00", "timezone=UTC"}, func(n *alertNetwork, _ *toldReceiver) {
		n.set("berlin", "/alerts/device-down:message", "{name} is down")
		n.defineHot("berlin")
		n.set("berlin", "/devices/pump:setpoint", "91")
		id := n.expect(10*time.Second, "hq", "hot")[0].GetId()
		n.set("berlin", "/devices/hidden:fail_ratio", "1")
		n.set("berlin", "/devices/pump:fail_ratio", "1")
		time.Sleep(2 * time.Minute)
		n.contains("open", n.explained("hq", id), "/routes/ops held the route reports its root cause instead hidden is down")
		n.contains("open, confined", n.explained("partial@hq", id)+".", "/routes/ops held the route holds it back.")

		n.set("berlin", "/alerts/hot:enabled", "false")
		time.Sleep(time.Minute)
		n.set("berlin", "/devices/hidden:fail_ratio", "0")
		n.set("berlin", "/devices/pump:fail_ratio", "0")
		n.closeHot()
		n.contains("closed", n.explained("hq", id), "/routes/ops skipped the route reported its root cause instead hidden is down")
	})
}

func TestExplainAlertThatNoRouteTakes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		id := n.raiseHot()
		n.expectExplained("hq", id, "No route takes it.")

		n.create("berlin", "/channels/horn", "webhook", "url=http://127.0.0.1:1/", "enabled=false")
		_, err := n.act("berlin", &apiv1.ActOnAlertRequest{Id: id, Action: "shelve", Until: "1h"})
		n.must(err)
		n.create("berlin", "/routes/local", "route", "channel=/channels/horn")
		time.Sleep(5 * time.Second)
		n.expectExplained("hq", id, "\nNobody has been notified yet.\nBERLIN/routes/local held it is shelved")
	})
}

func TestExplainAlertThatWaitsForASummary(t *testing.T) {
	needs.Time(t)
	paging(t, "", nil, func(n *alertNetwork, _ *toldReceiver) {
		n.set("hq", "/channels/ops:preset", "slack")
		n.Cut("berlin", "north")
		time.Sleep(5 * time.Minute)
		n.Heal("berlin", "north")
		time.Sleep(70 * time.Second)
		id := n.raiseHot()
		n.contains("gathered", n.explained("hq", id), "/routes/ops pending it will be in the summary of an outage\n- next digest /channels/ops")

		time.Sleep(5 * time.Minute)
		n.contains("summed up", n.explained("hq", id), "/routes/ops notified\n- digest /channels/ops delivered\n- next reminder")
	})
}
