package topologies

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestRouteOutlivesItsAuthor(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for name, author := range map[string]struct{ user, node, berlin string }{
		"a local user":      {"outsider", "berlin", ""},
		"a user from above": {"operator", "hq", "/sites/berlin"},
	} {
		t.Run(name, func(t *testing.T) {
			withRota(t, []string{"channel=/channels/push", "enabled=false"}, func(n *alertNetwork, r *toldReceiver) {
				n.set("berlin", "/exports/hq:right", "configure")
				n.set("berlin", "/rotas/ops:users", "alice")
				account := "/users/" + author.user
				n.set(author.node, account+":rules", "pattern,right\n"+author.berlin+"/devices/vault/**,none\n/**,configure")
				n.create("berlin", "/alerts/wet", "alert", "watch=/devices/*:setpoint", "when=settings.step > 80", "on_escalate=set {path}:setpoint 7")
				time.Sleep(15 * time.Second)
				n.create(author.user+"@"+author.node, author.berlin+"/routes/wet", "route",
					"channel=/rotas/ops,/channels/push", "definitions=/alerts/wet", "escalate=40s /rotas/ops", "unknown_after=0s")
				flood := func(device string) {
					n.create("berlin", "/devices/"+device, "simulator", "points=0", "poll_interval=2s", "step=90")
				}
				flood("cellar")
				r.expect(n, 10*time.Second, "alice raised; team raised")

				n.contains("the warning", n.warningsOf(author.node, account, "enabled", "false"), "The route "+author.berlin+"/routes/wet loses its author")
				n.remove(author.node, account)
				r.expect(n, 15*time.Second, "team withdrawn")
				n.same("its state", n.get("berlin", "/routes/wet:state"), "failing")
				n.restart("berlin")
				r.expect(n, 25*time.Second, "alice escalated")
				if got := fmt.Sprint(n.get("berlin", "/devices/cellar:setpoint")); got == "7" {
					n.Error("on_escalate has run")
				}

				flood("vault")
				r.expect(n, 10*time.Second, "")
				n.remove("berlin", "/devices/vault")
				flood("attic")
				r.expect(n, 10*time.Second, "alice raised")

				n.set("berlin", "/routes/wet:channel", "/rotas/ops,/channels/push")
				r.expect(n, 10*time.Second, "team reminder")
				n.wantRoute("berlin", "wet", "ok", "")
			})
		})
	}
}

func TestRouteThatHasStoppedStaysSo(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/users/outsider:rules", "pattern,right\n/**,configure")
		n.set("outsider@berlin", "/routes/ops:channel", "/rotas/ops")
		time.Sleep(time.Second)
		n.set("berlin", "/users/outsider:rules", noRules)
		time.Sleep(time.Second)
		n.set("berlin", "/users/outsider:enabled", "false")
		n.raiseHot()
		r.expect(n, 10*time.Second, "")
		n.contains("the route", fmt.Sprint(n.get("berlin", "/routes/ops:detail")), "it sends no alerts")
	})
}

func TestErrorDoesNotWaitOutQuietHours(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/users/bob", "fallback=/channels/push"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/users/bob:quiet_hours", "00:00-08:00")
		n.defineHot("berlin", "severity=error")
		n.set("berlin", setpoint, "91")
		r.expect(n, 15*time.Second, "team raised")

		n.contains("the warning", n.warningsOf("berlin", "/rotas/ops", "users", "bob,alice"), "puts bob on call for /rotas/ops at once, in place of alice")
		n.same("the warnings of a harmless edit", n.warningsOf("berlin", "/rotas/ops", "users", "alice"), "[]")
	})
}

func (n *alertNetwork) warningsOf(place, path, setting, text string) string {
	n.Helper()
	edit := &apiv1.Edit{Path: path, Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Texts: map[string]string{setting: text}}}}
	answer, err := n.at(place).Tree.Apply(n.Context(), &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}, DryRun: true})
	n.must(err)
	return fmt.Sprint(answer.GetWarnings())
}

func TestLeaverOnCallIsReportedToTheTeam(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops", "fallback=/channels/push"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/users/alice:rules", "pattern,right\n/**,configure")
		n.set("alice@berlin", "/routes/ops:definitions", "/alerts/nobody-on-call")
		time.Sleep(time.Second)
		n.contains("the warnings", n.warningsOf("berlin", "/users/alice", "enabled", "false"), "Nobody will be on call for /rotas/ops during the shifts of alice")
		n.set("berlin", "/users/alice:enabled", "false")
		r.expect(n, 20*time.Second, "team raised")

		id := n.openIncident("berlin", &apiv1.OpenIncidentRequest{Title: "fire"})
		for user, warnings := range map[string]int{"alice": 1, "bob": 0} {
			answer, err := incidentsOf(n.at("berlin")).ActOnIncident(n.Context(), &apiv1.ActOnIncidentRequest{Id: id, Action: "assign", Value: user})
			n.must(err)
			n.same("warnings of assigning to "+user, len(answer.GetWarnings()), warnings)
		}
	})
}
