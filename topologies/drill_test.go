package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

const (
	drillRaised   = "raised Drill for sim: only a test, started by admin@hq"
	drillResolved = "resolved Drill for sim: only a test, started by admin@hq"
)

var ofDeadDevices = []string{"definitions=/**/device-down", "severity=error", "unknown_after=0s"}

func (n *alertNetwork) tryDrill(place, device, length string) (string, error) {
	q := &apiv1.CallRequest{Path: berlinAtHQ + "/checks", Function: "drill", Texts: map[string]string{"path": berlinAtHQ + device, "for": length}}
	answer, err := n.at(place).Tree.Call(n.Context(), q)
	if err != nil {
		return "", err
	}
	return answer.GetResults()[0].GetValue().GetStringValue(), nil
}

func (n *alertNetwork) drill() string {
	n.Helper()
	id, err := n.tryDrill("hq", "/devices/sim", "1m")
	n.must(err)
	return id
}

func TestDrillTakesTheRoutesAndDoesNothingElse(t *testing.T) {
	needs.Time(t)
	site := newTold(t)
	paging(t, "", ofDeadDevices, func(n *alertNetwork, r *toldReceiver) {
		n.create("berlin", "/channels/horn", "webhook", "url="+site.URL)
		n.create("berlin", "/routes/local", "route", "channel=/channels/horn", "escalate=20s /channels/horn")
		for _, trigger := range []string{"on_raise", "on_escalate", "on_clear"} {
			n.set("berlin", "/alerts/device-down:"+trigger, "set {path}:step 77")
		}
		for _, node := range []string{"berlin", "hq"} {
			n.create(node, "/incident-policies/all", "incident-policy")
			n.create(node, "/tasks/react", "task", "script=pass", "on_alert=/**", `on_event=name.startsWith("alert_")`)
		}
		time.Sleep(5 * time.Second)

		// Rules, sinks and reports read nothing but events. The call itself is audited like any other.
		effects := func() (all []string) {
			for _, node := range []string{"berlin", "hq"} {
				events, err := n.at(node).Events.Read(n.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Where: `name != "act"`}, Limit: 1000})
				n.must(err)
				stats, err := n.at(node).Alerts.GetAlertStats(n.Context(), &apiv1.GetAlertStatsRequest{})
				n.must(err)
				incidents, err := incidentsOf(n.at(node)).ListIncidents(n.Context(), &apiv1.ListIncidentsRequest{State: "all"})
				n.must(err)
				status, err := apiv1connect.NewStatusServiceClient(n.at(node).http, n.at(node).url).Status(n.Context(), &apiv1.StatusRequest{})
				n.must(err)
				for _, figure := range []any{
					len(events.GetEvents()), stats.GetRaised(), len(incidents.GetIncidents()), status.GetStatus(), len(n.alerts(node)), n.get(node, "/tasks/react:succeeded_total"),
				} {
					all = append(all, fmt.Sprint(figure))
				}
			}
			return append(all, fmt.Sprint(n.get("berlin", "/devices/sim:step")))
		}
		before := effects()
		expectEffects := func(when string, want bool) {
			for i, figure := range effects() {
				if (figure != before[i]) != want {
					n.Errorf("%s, figure %d has gone from %s to %s", when, i, before[i], figure)
				}
			}
		}

		id := n.drill()
		r.expect(n, 40*time.Second, drillRaised)
		expectEffects("during the drill", false)
		r.expect(n, 40*time.Second, drillResolved)
		expectEffects("after the drill", false)
		n.expectExplained("hq", id, `
Notified: /channels/ops, BERLIN/channels/horn.
BERLIN/routes/local notified
- raised BERLIN/channels/horn delivered
- escalated BERLIN/channels/horn delivered
- resolved BERLIN/channels/horn delivered
/routes/ops notified
- raised /channels/ops delivered
- resolved /channels/ops delivered`)

		n.set("berlin", "/devices/sim:fail_ratio", "1")
		time.Sleep(time.Minute)
		expectEffects("after a real failure", true)
	})
}

func TestDrillEndsByItself(t *testing.T) {
	needs.Time(t)
	paging(t, "", ofDeadDevices, func(n *alertNetwork, r *toldReceiver) {
		for _, hindrance := range []func(){func() { n.restart("berlin") }, func() { n.restart("hq") }, func() { n.Cut("berlin", "north") }} {
			id := n.drill()
			r.expect(n, 10*time.Second, drillRaised)
			hindrance()
			r.expect(n, 40*time.Second, "")
			r.expect(n, 20*time.Second, drillResolved)
			n.contains("the owner's timeline", n.timeline("berlin", id), "cleared the drill is over")
		}
		n.Heal("berlin", "north")
		r.expect(n, time.Minute, "")
	})
}

func TestDrillSuppressesNothing(t *testing.T) {
	needs.Time(t)
	paging(t, "", []string{"group_interval=10m"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/alerts/device-down:message", "{name} is down")
		id := n.drill()
		r.expect(n, 5*time.Second, drillRaised)
		for _, q := range []*apiv1.ActOnAlertRequest{{Id: id, Action: "acknowledge"}, {Id: id, Action: "shelve", Until: "1h"}} {
			_, err := n.act("local@hq", q)
			n.must(err)
		}
		n.set("berlin", "/devices/sim:fail_ratio", "1")
		r.expect(n, 40*time.Second, "raised sim is down no-response")
		n.expect(30*time.Second, "hq", "sim is down")
	})
}

func TestDrillIsRefusedWithItsCause(t *testing.T) {
	needs.Time(t)
	paging(t, "", ofDeadDevices, func(n *alertNetwork, r *toldReceiver) {
		refused := func(place, device, length, want string) {
			n.Helper()
			_, err := n.tryDrill(place, device, length)
			n.contains("the refusal", fmt.Sprint(err), want)
		}
		const columns = `[{"name": "pattern", "type": "string"}, {"name": "right", "type": "string"}]`
		n.set("hq", "/users/partial:rules", `{"columns": `+columns+`, "rows": [["`+berlinAtHQ+`/devices/**", "view"], ["/**", "operate"]]}`)
		refused("viewer@hq", "/devices/sim", "1m", "operate")
		refused("partial@hq", "/devices/sim", "1m", "operate")
		refused("hq", "/devices", "1m", "needs a device")
		refused("hq", "/devices/sim", "0s", "cannot last")
		refused("hq", "/devices/sim", "5h", "cannot last")
		for setting, want := range map[string]string{
			"/checks:allow_drills": "switched off", "/devices/sim:enabled": "disabled", "/alerts/device-down:enabled": "does not watch",
		} {
			n.set("berlin", setting, "false")
			refused("hq", "/devices/sim", "1m", want)
			n.set("berlin", setting, "true")
		}

		n.create("berlin", "/maintenance/work", "maintenance", "paths=/devices", "until="+time.Now().Add(time.Hour).Format(time.RFC3339))
		id, err := n.tryDrill("local@hq", "/devices/sim", "1m")
		n.must(err)
		r.expect(n, 10*time.Second, "")
		n.contains("in maintenance", n.explained("hq", id), "/routes/ops held")
		refused("hq", "/devices/sim", "1m", "is running")
		_, err = n.at("stranger@hq").Alerts.GetAlert(n.Context(), &apiv1.GetAlertRequest{Id: id})
		n.contains("without rights", fmt.Sprint(err), "no open alert")
		_, err = incidentsOf(n.at("hq")).OpenIncident(n.Context(), &apiv1.OpenIncidentRequest{Title: "x", Alerts: []string{id}})
		n.contains("an incident", fmt.Sprint(err), "no open alert")

		_, err = n.act("hq", &apiv1.ActOnAlertRequest{Id: id, Action: "clear"})
		n.must(err)
		n.drill()
	})
}

func TestDrillSaysThatRoutesMayBeHidden(t *testing.T) {
	needs.Time(t)
	paging(t, "", ofDeadDevices, func(n *alertNetwork, r *toldReceiver) {
		id := n.drill()
		r.expect(n, 5*time.Second, drillRaised)
		for place, gaps := range map[string]bool{"hq": false, "local@hq": true} {
			e, err := n.at(place).Alerts.ExplainAlert(n.Context(), &apiv1.ExplainAlertRequest{Id: id})
			n.must(err)
			n.same("hidden routes for "+place, strings.Contains(fmt.Sprint(e.GetGaps()), "may hide routes of hq"), gaps)
		}
	})
}
