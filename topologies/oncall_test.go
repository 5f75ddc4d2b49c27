package topologies

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const onCallTiers = `
network: oncall
nodes:
  hq: {}
  berlin:
    devices:
      /devices/sim: {kind: simulator, poll_interval: 2s}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: operate}, mount: /sites/berlin}
users:
  berlin:
    alice: [{pattern: "/**", right: view}]
    bob: [{pattern: "/**", right: view}]
    outsider: [{pattern: "/channels/**", right: administer}]
  hq:
    operator: [{pattern: "/**", right: operate}]
    viewer: [{pattern: "/**", right: view}]
`

const (
	opsAtHQ = "/sites/berlin/rotas/ops"
	noRules = "pattern,right\n/**,none"
)

// withRota runs f at 03:04 UTC. At berlin, alice hands /rotas/ops over to bob at 03:06. The receiver is
// an ntfy server, which notes "USER EVENT" in the order of the names, and refuses the topic "private-gone".
func withRota(t *testing.T, route []string, f func(*alertNetwork, *toldReceiver)) {
	t.Parallel()
	r := &toldReceiver{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		var body struct{ Topic, Title string }
		w.Header().Set("Connection", "close")
		if err := json.NewDecoder(request.Body).Decode(&body); err != nil || body.Topic == "private-gone" {
			http.Error(w, "no topic "+body.Topic, http.StatusForbidden)
			return
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.lines = append(r.lines, strings.TrimPrefix(body.Topic, "private-")+" "+body.Title)
		slices.Sort(r.lines)
	}))
	t.Cleanup(r.Close)

	inNetworkOf(t, onCallTiers, func(n *alertNetwork) {
		n.create("berlin", "/channels/push", "webhook", "preset=ntfy", "url="+r.URL+"/team", "personal=true", "title={{.Event}}")
		for _, user := range []string{"alice", "bob", "outsider"} {
			n.set("berlin", "/users/"+user+":ntfy", "private-"+user)
		}
		n.create("berlin", "/rotas/ops", "rota", "users=alice,bob", "shift=1d", "start=2026-01-01 04:06", "timezone=Europe/Berlin")
		n.create("berlin", "/routes/ops", "route", append(route, "definitions=/alerts/hot")...)
		f(n, r)
	})
}

func sleepUntilPastThree(minute, second int) {
	time.Sleep(time.Until(time.Date(2026, 1, 2, 3, minute, second, 0, time.UTC)))
}

// restartWhileHot keeps the alert active, although the simulator forgets its setpoint.
func (n *alertNetwork) restartWhileHot() {
	n.Helper()
	n.set("berlin", "/alerts/hot:clear_delay", "8s")
	n.restart("berlin")
	time.Sleep(3 * time.Second)
	n.set("berlin", setpoint, "91")
}

func (n *alertNetwork) deliveryNotes(id string) string {
	n.Helper()
	found, err := n.at("berlin").Alerts.GetAlert(n.Context(), &apiv1.GetAlertRequest{Id: id})
	n.must(err)
	if strings.Contains(fmt.Sprint(found), "private-") {
		n.Errorf("the timeline has an address: %v", found)
	}
	return fmt.Sprint(found)
}

func (n *alertNetwork) routeProspect() string {
	n.Helper()
	answer, err := n.at("berlin").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/routes/ops", Function: "test", Texts: map[string]string{"path": "/devices/sim"}})
	n.must(err)
	return fmt.Sprint(answer)
}

func TestOnCallAtASiteThatIsCutOff(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/users/bob:quiet_hours", "00:00-24:00")
		time.Sleep(time.Second)
		n.same("on call, at hq", n.get("hq", opsAtHQ+":on_call"), "alice")

		n.Cut("berlin", "hq")
		id := n.raiseHot()
		r.expect(n, 0, "alice raised")
		n.restartWhileHot()
		sleepUntilPastThree(5, 59)
		r.expect(n, 999*time.Millisecond, "")
		n.same("before the handover", n.get("berlin", "/rotas/ops:on_call"), "alice")
		time.Sleep(2 * time.Millisecond)
		n.same("after the handover", n.get("berlin", "/rotas/ops:on_call"), "bob")
		r.expect(n, 5*time.Second, "bob reminder")

		stale, err := n.at("hq").Tree.Get(n.Context(), &apiv1.GetRequest{Address: opsAtHQ + ":on_call"})
		n.must(err)
		if stale.GetQuality() == "good" {
			n.Errorf("hq shows an old answer as current: %v", stale)
		}

		n.set("berlin", setpoint, "20")
		r.expect(n, 15*time.Second, "alice resolved; bob resolved")
		n.Heal("berlin", "hq")
		r.expect(n, time.Minute, "")
		n.contains("the timeline", n.deliveryNotes(id), "raised notification to alice (on call for /rotas/ops) through /channels/push: delivered")
		n.contains("the explanation", n.explained("hq", id), "Notified: alice (on call for /rotas/ops), bob (on call for /rotas/ops).")
	})
}

func TestOnCallQuietHours(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/users/admin", "fallback=/channels/push", "gather=0s"}, func(n *alertNetwork, r *toldReceiver) { // or the second crossing would flap
		n.set("berlin", "/users/admin:ntfy", "private-admin")
		n.set("berlin", "/users/admin:quiet_hours", "03:00-03:06; 03:07-03:08")
		short := n.raiseHot()
		n.closeHot()
		n.set("berlin", setpoint, "91")
		r.expect(n, 40*time.Second, "")
		n.contains("the test", n.routeProspect(), "quiet hours of admin")
		n.contains("the explanation", n.explained("berlin", n.alerts("berlin")[0].GetId()), "Nobody has been notified yet")

		n.restartWhileHot()
		sleepUntilPastThree(5, 59)
		r.expect(n, 0, "")
		r.expect(n, 5*time.Second, "admin raised")
		n.contains("the timeline", n.deliveryNotes(short), "to admin through /channels/push: skipped (the alert ended during quiet hours)")

		sleepUntilPastThree(7, 0)
		n.set("berlin", setpoint, "20")
		r.expect(n, 59*time.Second, "")
		r.expect(n, 5*time.Second, "admin resolved")
	})
}

func TestOnCallUserWhoCannotBeReachedIsNobody(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops", "fallback=/users/bob"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/users/bob:enabled", "false")
		time.Sleep(time.Second)
		n.contains("the warning", fmt.Sprint(n.get("hq", opsAtHQ+":next_gap")), "2026-01-02T03:06:00")
		n.set("berlin", "/users/bob:enabled", "true")

		const nobody = "nobody is on call for /rotas/ops: "
		n.set("berlin", "/users/alice:enabled", "false")
		n.expect(15*time.Second, "hq", nobody+"alice is disabled")
		n.same("on call", n.get("hq", opsAtHQ+":on_call"), "")
		n.raiseHot()
		r.expect(n, 0, "bob raised")

		n.set("berlin", "/users/alice:enabled", "true")
		r.expect(n, 10*time.Second, "alice reminder")
		n.closeHot()
		r.expect(n, 0, "alice resolved; bob resolved")

		n.set("berlin", "/channels/push:enabled", "false")
		n.expect(12*time.Second, "hq", nobody+"no enabled channel with personal=true can reach alice")
		n.remove("berlin", "/users/alice")
		n.set("berlin", "/rotas/ops:holidays", "12-25")
		time.Sleep(time.Second)
		n.same("the problem", n.get("hq", opsAtHQ+":problem"), "there is no user alice")
	})
}

func TestOnCallUserIsNotSentAHiddenAlert(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/users/outsider,/users/bob", "fallback=/channels/push"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/users/bob:quiet_hours", "03:00-03:05")
		id := n.raiseHot()
		r.expect(n, 0, "team raised")
		n.wantRoute("berlin", "ops", "failing", "outsider is not notified of an alert that they may not view")
		n.contains("the test", n.routeProspect(), "outsider may not view")

		n.set("berlin", "/users/bob:rules", noRules) // while it waits for him
		time.Sleep(time.Minute)
		r.expect(n, 0, "team raised; team reminder")
		n.contains("the timeline", n.deliveryNotes(id), "failed (outsider may not view the alert)", "failed (bob may not view the alert)")
		n.closeHot()
		r.expect(n, 0, "team resolved")
		n.wantRoute("berlin", "ops", "ok", "")
	})
}

func TestOnCallUsersShareNoQueue(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops,/channels/push", "escalate=15s /users/bob"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/channels/push:rate_limit", "1/1m")
		n.set("berlin", "/users/alice:ntfy", "private-gone")
		id := n.raiseHot()
		r.expect(n, 15*time.Second, "bob escalated; team raised")
		n.contains("the timeline", n.deliveryNotes(id), "no topic (secret)")
		n.contains("the channel", fmt.Sprint(n.get("berlin", "/channels/push:detail")), "to alice: ", "no topic (secret)")

		n.set("berlin", "/users/alice:ntfy", "private-alice")
		r.expect(n, 2*time.Second, "alice raised")
		n.set("berlin", setpoint, "20")
		r.expect(n, 25*time.Second, "")
		r.expect(n, time.Minute, "alice resolved; bob resolved; team resolved")
	})
}

func TestOnCallUserGetsTimesInTheirOwnZone(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/users/alice,/users/bob"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/channels/push:title", `{{.Alert.Since.Format "15 MST"}}`)
		n.set("berlin", "/channels/push:timezone", "Europe/Berlin")
		n.set("berlin", "/users/alice:timezone", "Asia/Tokyo")
		n.raiseHot()
		r.expect(n, 0, "alice 12 JST; bob 04 CET")
	})
}

func TestOnCallOverrideFromAbove(t *testing.T) {
	needs.Time(t)
	withRota(t, []string{"channel=/rotas/ops"}, func(n *alertNetwork, r *toldReceiver) {
		n.raiseHot()
		add := &apiv1.CallRequest{Path: opsAtHQ, Function: "add_override", Texts: map[string]string{"user": "bob", "until": "2026-01-02 05:00"}}
		_, err := n.at("viewer@hq").Tree.Call(n.Context(), add)
		n.contains("a viewer's override", fmt.Sprint(err), "denied")
		added, err := n.at("operator@hq").Tree.Call(n.Context(), add)
		n.must(err)
		r.expect(n, 10*time.Second, "alice raised; bob reminder")
		n.contains("its end", fmt.Sprint(n.get("hq", opsAtHQ+":until")), "2026-01-02T04:00:00")

		// It has begun, and its user is gone.
		n.remove("berlin", "/users/bob")
		id := added.GetResults()[0].GetValue().GetStringValue()
		_, err = n.at("operator@hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: opsAtHQ, Function: "remove_override", Texts: map[string]string{"id": id}})
		n.must(err)
		r.expect(n, 10*time.Second, "alice reminder")
	})
}
