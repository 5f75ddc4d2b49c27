package topologies

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// inPagedIncidents runs f with a route at HQ that sends neither acknowledgements nor ends.
func inPagedIncidents(t *testing.T, filter string, f func(*alertNetwork, *toldReceiver)) {
	r := newTold(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+r.URL)
		n.create("hq", "/routes/ops", "route", "channel=/channels/ops", "group_by=alert", "group_interval=1s", "send_acknowledged=false", "send_resolved=false", filter)
		f(n, r)
	})
}

func TestIncidentPagesByItsOwnSeverity(t *testing.T) {
	needs.Time(t)
	inPagedIncidents(t, "severity=critical", func(n *alertNetwork, r *toldReceiver) {
		const known = "berlin pump is wet [admin@hq]"
		pump := n.flood("berlin", "pump")
		fire := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Fire", Severity: "critical", Alerts: []string{pump}})
		r.expect(n, 20*time.Second, "raised incident: Fire")
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: pump, Action: "acknowledge"})
		n.must(err)
		n.expect(2*time.Second, "berlin", "incident: Fire", known)
		n.workOn("berlin", fire, "escalate")
		n.expect(time.Second, "berlin", "incident: Fire", known)
		r.expect(n, 20*time.Second, "raised incident escalated from berlin: Fire")
		n.workOn("berlin", fire, "escalate; bring a crane")
		r.expect(n, 20*time.Second, "raised incident escalated from berlin: Fire")
		n.contains("the call", n.recordsAt("north", "/alerts/incident-waiting"), "bring a crane")
		n.workOn("berlin", fire, "resolve")

		for _, tier := range []string{"berlin", "hq"} {
			n.create(tier, "/maintenance/all", "maintenance", "paths=/**", "until=2026-01-03T00:00:00Z")
		}
		gas := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Gas", Severity: "warning"})
		n.workOn("berlin", gas, "mitigate", "severity critical")
		n.restart("berlin")
		r.expect(n, 20*time.Second, "raised incident: Gas")
		n.workOn("hq", gas, "acknowledge")
		n.same("who has answered", n.alerts("berlin")[0].GetAcknowledgedBy(), "admin@hq")
	})
}

func TestIncidentPagesWhereItsAlertsDoNot(t *testing.T) {
	needs.Time(t)
	inPagedIncidents(t, "paths=/**/pump,/**/incidents/*", func(n *alertNetwork, r *toldReceiver) {
		n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Routed", Alerts: []string{n.flood("berlin", "pump")}})
		time.Sleep(30 * time.Second)
		n.same("pages for the alert and for the incident", [2]int{r.count("raised berlin pump"), r.count("raised incident")}, [2]int{1, 0})

		n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Unrouted", Alerts: []string{n.flood("berlin", "vault")}})
		n.create("hq", "/maintenance/pump", "maintenance", "paths=/north/berlin/devices/pump", "until=2026-01-03T00:00:00Z")
		time.Sleep(30 * time.Second)
		n.same("pages for the incidents", [2]int{r.count("raised incident: Routed"), r.count("raised incident: Unrouted")}, [2]int{1, 1})
	})
}

func TestIncidentTakesBackAFaultThatReturns(t *testing.T) {
	needs.Time(t)
	inIncidentNetwork(t, func(n *alertNetwork) {
		id := n.openIncident("hq", &apiv1.OpenIncidentRequest{Title: "Flood", Alerts: []string{n.flood("berlin", "pump")}})
		n.drain("berlin", "pump")
		n.flood("berlin", "pump")
		n.flood("berlin", "vault")
		n.same("active alerts", n.incidentAt("hq", id).GetIncident().GetActiveAlerts(), uint32(1))

		n.drain("berlin", "pump")
		n.workOn("hq", id, "resolve")
		n.flood("berlin", "pump")
		n.lists("hq", "hq resolved 2: Flood")
	})
}

func TestAssigneeIsToldOnce(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/channels/push:title", "{{.Alert.Message}}")
		id := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Gas"})
		n.workOn("berlin", id, "assign bob")
		r.expect(n, 2*time.Second, "bob assigned to you: Gas")
		n.restart("berlin")
		r.expect(n, 15*time.Second, "")
		n.workOn("hq", id, "assign "+opsAtHQ)
		r.expect(n, 2*time.Second, "alice assigned to you: Gas")

		n.workOn("hq", id, "assign bob", "assign outsider@berlin") // that bob is not berlin's
		r.expect(n, 2*time.Second, "")
		n.contains("the timeline", n.storyAt("berlin", id), "no message was sent to /users/outsider")
	})
}

func TestAnsweredCallIsRepeatedAsAReminder(t *testing.T) {
	needs.Time(t)
	inPagedIncidents(t, "severity=critical", func(n *alertNetwork, r *toldReceiver) {
		const call = " incident escalated from berlin: Fire"
		fire := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "Fire", Severity: "critical"})
		n.workOn("berlin", fire, "acknowledge", "escalate")
		time.Sleep(20 * time.Second)
		n.workOn("north", fire, "acknowledge")
		time.Sleep(20 * time.Second)
		n.workOn("berlin", fire, "escalate")
		time.Sleep(time.Minute)
		n.same("raises and reminders", [2]int{r.count("raised" + call), r.count("reminder" + call)}, [2]int{1, 1})
	})
}
