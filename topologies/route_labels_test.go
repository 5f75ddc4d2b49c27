package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const doorProfile = `kind: modbus
points:
  door: {register: 1}
checks:
  door-open: {value: door, warning: 1}
`

// wantRoute checks a route's state, and the end of its detail.
func (n *alertNetwork) wantRoute(place, name, state, detail string) {
	n.Helper()
	gotState, gotDetail := n.get(place, "/routes/"+name+":state"), fmt.Sprint(n.get(place, "/routes/"+name+":detail"))
	if gotState != state || !strings.HasSuffix(gotDetail, detail) || detail == "" && gotDetail != "" {
		n.Errorf("the route %s is %v (%s), want %s (%s)", name, gotState, gotDetail, state, detail)
	}
}

func TestMisspeltLabelInARouteIsReported(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	receiver := newTold(t)
	inAlertNetwork(t, "", func(n *alertNetwork) {
		route := func(place, name string, settings ...string) {
			n.create(place, "/routes/"+name, "route", append(settings, "channel=/channels/ops")...)
		}
		n.create("hq", "/channels/ops", "webhook", "url="+receiver.URL)
		n.create("berlin", "/channels/ops", "webhook", "url="+receiver.URL)
		n.set("berlin", "/alerts/route-failing:message", "broken")
		n.create("berlin", "/profiles/door", "device-profile", "source="+doorProfile)
		n.create("berlin", "/alerts/db", "alert", "query=vector(1) > 2", "alertname=Slow", "labels=name,value\nteam,db")
		for _, place := range []string{"hq", "berlin"} {
			route(place, "name", "labels=chek=port-down")
			route(place, "value", "labels=check=port-dwn", "definitions=/**/alerts/checks")
			route(place, "team", "labels=team=dba", "definitions=/**/alerts/db")
			route(place, "stored", "labels=check=door-open", "definitions=/**/alerts/checks")
			route(place, "others", "labels=check!=door-opn", "group_by=labels.team")
		}

		// Alertmanager may send any label, and a site may have rules and checks that it does not export.
		n.expect(6*time.Minute, "berlin", "broken", "broken")
		for place, state := range map[string]string{"berlin": "failing", "hq": "ok"} {
			n.wantRoute(place, "name", "ok", "(did you mean check?)")
			n.wantRoute(place, "value", state, "(did you mean port-down?)")
			n.wantRoute(place, "team", state, "(did you mean db?)")
			n.wantRoute(place, "stored", "ok", "")
			n.wantRoute(place, "others", "ok", "(did you mean door-open?)")
		}
		findings, err := n.at("hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/system", Function: "doctor"})
		n.must(err)
		if !strings.Contains(fmt.Sprint(findings), "/routes/team may have a misspelt setting") {
			n.Errorf("doctor does not warn: %v", findings)
		}

		n.set("berlin", "/routes/value:labels", "check=fann")
		answer, err := n.at("berlin").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/routes/value", Function: "check"})
		n.must(err)
		if !strings.Contains(fmt.Sprint(answer), "did you mean fan?") {
			n.Errorf("the function check lags behind the edit: %v", answer)
		}

		n.set("berlin", "/routes/value:labels", "check=fan")
		n.set("berlin", "/alerts/db:labels", "name,value\nteam,dba")
		n.expect(20*time.Second, "berlin")
		n.wantRoute("hq", "team", "ok", "")

		_, err = n.at("berlin").Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: "/profiles/door"})
		n.must(err)
		time.Sleep(20 * time.Second)
		n.wantRoute("berlin", "stored", "failing", `check="door-open"`)
	})
}

const routeAuthorNode = `
network: authors
nodes:
  hq: {}
users:
  hq:
    dana: [{pattern: "/alerts/secret/**", right: none}, {pattern: "/profiles/**", right: none}, {pattern: "/**", right: configure}]
`

func TestRouteLabelsRevealNothingHiddenFromTheAuthor(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	receiver := newTold(t)
	inNetworkOf(t, routeAuthorNode, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+receiver.URL)
		n.create("hq", "/profiles/door", "device-profile", "source="+doorProfile)
		n.create("hq", "/alerts/secret", "alert", "query=vector(1)", "alertname=Secret", "labels=name,value\nproject,apollo")
		for name, selects := range map[string][]string{
			"exact": {"labels=project=apollo", "definitions=/alerts/secret"}, "near": {"labels=project=apolo", "definitions=/alerts/secret"},
			"check": {"labels=check=door-opn", "definitions=/alerts/checks"},
		} {
			n.create("dana@hq", "/routes/"+name, "route", append(selects, "channel=/channels/ops")...)
		}

		time.Sleep(2 * time.Minute)
		n.wantRoute("hq", "exact", "ok", `the label "project"`)
		n.wantRoute("hq", "near", "ok", `the label "project"`)
		n.wantRoute("hq", "check", "ok", `check="door-opn"`)
	})
}

func TestLabelOfAnAlertIsKnownToRoutes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	receiver := newTold(t)
	inNetworkOf(t, routeAuthorNode, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+receiver.URL)
		n.create("hq", "/routes/rooms", "route", "channel=/channels/ops", "labels=room=cellar")
		time.Sleep(time.Minute)
		n.wantRoute("hq", "rooms", "ok", `the label "room"`)

		// The escape keeps the name out of the query's text, as if it came with a series.
		n.create("hq", "/alerts/hot", "alert", `query=label_replace(vector(1), "ro\x6fm", "cellar", "", "")`, "alertname=Hot")
		time.Sleep(2 * time.Minute)
		n.wantRoute("hq", "rooms", "ok", "")

		_, err := n.at("hq").Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: "/alerts/hot"})
		n.must(err)
		time.Sleep(time.Minute)
		n.wantRoute("hq", "rooms", "ok", "")
	})
}
