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

				n.contains("the warning", n.warningsOf(author.node, account, "enabled", "false"), "The route "+author.berlin+"/routes/wet goes on with the last rights")
				n.remove(author.node, account)
				r.expect(n, 15*time.Second, "")
				n.wantRoute("berlin", "wet", "ok", "like /rotas/ops:next") // its step pages alice again
				n.contains("the alert", n.leaverAlert(author.node), author.user+" has left", "sends to "+author.berlin+"/rotas/ops, "+author.berlin+"/channels/push")
				n.restart("berlin")
				r.expect(n, 25*time.Second, "alice escalated")
				if got := fmt.Sprint(n.get("berlin", "/devices/cellar:setpoint")); got == "7" {
					n.Error("on_escalate has run")
				}

				flood("vault")
				r.expect(n, 10*time.Second, "")
				n.remove("berlin", "/devices/vault")
				flood("attic")
				r.expect(n, 10*time.Second, "alice raised; team raised")

				n.authored(author.node, "stop", author.user)
				r.expect(n, 15*time.Second, "alice withdrawn; team withdrawn")
				flood("loft")
				r.expect(n, 10*time.Second, "")
				n.same("its state", n.get("berlin", "/routes/wet:state"), "failing")

				n.authored(author.node, "hand_over", author.user)
				time.Sleep(10 * time.Second)
				n.wantRoute("berlin", "wet", "ok", "like /rotas/ops:next") // its step pages alice again
				n.same("the alert", n.leaverAlert(author.node), "")
			})
		})
	}
}

// authored calls one of the functions for a user's definitions.
func (n *alertNetwork) authored(place, verb, user string) string {
	n.Helper()
	answer, err := n.at(place).Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/system", Function: verb + "_authored", Texts: map[string]string{"user": user}})
	n.must(err)
	return answer.String()
}

// leaverAlert returns the texts of a node's active alerts about users who have left.
func (n *alertNetwork) leaverAlert(place string) (text string) {
	n.Helper()
	for _, a := range n.alerts(place) {
		if a.GetActive() && a.GetDefinition() == "/alerts/author-left" {
			text += a.GetMessage() + "\n" + a.GetDescription()
		}
	}
	return text
}

func TestDismissalStopsTheChannelsThatTheUserHasSet(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/channels/push"}, func(n *alertNetwork, _ *toldReceiver) {
		n.set("berlin", "/users/outsider:rules", "pattern,right\n/**,administer")
		address := fmt.Sprint(n.get("berlin", "/channels/push:url"))
		n.set("outsider@berlin", "/channels/push:url", address)
		n.set("berlin", "/users/outsider:enabled", "false")
		time.Sleep(5 * time.Second)
		n.contains("the alert", n.leaverAlert("berlin"), "/channels/push: goes on, and sends to an address that they chose")
		n.authored("berlin", "review", "outsider")
		time.Sleep(20 * time.Second)

		n.authored("berlin", "stop", "outsider")
		time.Sleep(5 * time.Second)
		n.contains("the channel", fmt.Sprint(n.get("berlin", "/channels/push:detail")), "it was stopped")
		n.contains("the alert", n.leaverAlert("berlin"), "/channels/push: stopped")
		n.authored("berlin", "hand_over", "outsider")
		time.Sleep(5 * time.Second)
		if state := n.get("berlin", "/channels/push:state"); state == "failing" {
			n.Errorf("after the handover it fails: %s", n.get("berlin", "/channels/push:detail"))
		}
	})
}

func TestStopDoesNotVouchForAnUnreachableSite(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/channels/push"}, func(n *alertNetwork, _ *toldReceiver) {
		n.set("berlin", "/exports/hq:right", "configure")
		n.set("hq", "/users/operator:rules", "pattern,right\n/**,configure")
		time.Sleep(15 * time.Second)
		n.create("operator@hq", "/sites/berlin/alerts/wet", "alert", "watch=/devices/*:setpoint", "when=value > 80")
		n.must(n.Kill("berlin"))
		time.Sleep(time.Minute)

		n.contains("the answer", n.authored("hq", "stop", "operator"), "it may run until its site reconnects")
		time.Sleep(5 * time.Second)
		n.contains("the alert", n.leaverAlert("hq"), "/sites/berlin/alerts/wet: stopped (unconfirmed")
		n.must(n.Restart("berlin"))
		time.Sleep(3 * time.Minute)
		n.contains("the alert", n.leaverAlert("hq"), "/sites/berlin/alerts/wet: stopped.")
	})
}

func TestRouteWhoseStepsRunNoActionGoesOnWhole(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/channels/push"}, func(n *alertNetwork, _ *toldReceiver) {
		n.set("berlin", "/users/outsider:rules", "pattern,right\n/**,configure")
		n.create("outsider@berlin", "/routes/late", "route", "channel=/channels/push", "escalate=30m /rotas/ops")
		n.set("berlin", "/users/outsider:enabled", "false")
		time.Sleep(5 * time.Second)
		n.contains("the alert", n.leaverAlert("berlin"), "/routes/late: goes on, and sends to")

		n.defineHot("berlin", "on_escalate=set {path}:setpoint 7")
		time.Sleep(time.Minute)
		n.contains("the alert", n.leaverAlert("berlin"), "/routes/late: goes on without its actions")
	})
}

func TestStoppedDefinitionIsAnAlertWhereverItIs(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("berlin", "/users/carol:rules", "pattern,right\n/**,configure")
		n.create("carol@berlin", "/plant/limits/hot", "alert", "watch=/devices/*:setpoint", "when=value > 80")
		n.set("berlin", "/users/carol:rules", "pattern,right\n/devices/**,view")
		n.set("berlin", "/alerts/definition-failing:watch", "/alerts/**:problem, /models/**:problem") // as an earlier release has stored it
		n.set("berlin", "/alerts/definition-failing:when", `value != ""`)
		n.set("berlin", "/alerts/definition-failing:message", "{name} fails")
		n.restart("berlin")
		n.expect(70*time.Second, "berlin", "hot fails")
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
