package topologies

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// withHeartbeat is withRota with a heartbeat at berlin. expect waits for it, and checks why it has stopped, or with "" that it has not.
func withHeartbeat(t *testing.T, route []string, names string, f func(n *alertNetwork, r *toldReceiver, expect func(detail string))) {
	watchdog := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Connection", "close") }))
	t.Cleanup(watchdog.Close)
	withRota(t, route, func(n *alertNetwork, r *toldReceiver) {
		n.defineHot("berlin")
		n.create("berlin", "/channels/watchdog", "heartbeat", "url="+watchdog.URL, "interval=2s", names)
		f(n, r, func(detail string) {
			n.Helper()
			time.Sleep(12 * time.Second)
			state := "ok"
			if detail != "" {
				state, detail = "failing", "stopped: "+detail
			}
			n.same("the heartbeat's detail", n.get("berlin", "/channels/watchdog:detail"), detail)
			n.same("its state", n.get("berlin", "/channels/watchdog:state"), state)
		})
	})
}

func TestHeartbeatOfAChannelNeedsARouteThatWorks(t *testing.T) {
	needs.Time(t)
	withHeartbeat(t, []string{"channel=/channels/push", "escalate=1h /users/bob"}, "channel=/channels/push", func(n *alertNetwork, _ *toldReceiver, expect func(string)) {
		expect("")
		n.set("berlin", "/users/bob:enabled", "false")
		expect("")
		n.wantRoute("berlin", "ops", "failing", "bob is disabled")

		n.set("berlin", "/routes/ops:paths", "/devices/gone")
		expect("the route /routes/ops is failing")
		n.set("berlin", "/routes/ops:enabled", "false")
		expect("the route /routes/ops is disabled")

		n.create("berlin", "/routes/spare", "route", "channel=/rotas/ops")
		expect("")
		n.set("berlin", "/users/alice:enabled", "false")
		n.remove("berlin", "/routes/ops")
		expect("the route /routes/spare reaches nobody")
		n.remove("berlin", "/routes/spare")
		expect("")
	})
}

func TestHeartbeatStopsOnlyForRefusalsThatLeaveNobody(t *testing.T) {
	needs.Time(t)
	for _, names := range []string{"channel=/channels/push", "route=/routes/ops"} {
		t.Run(names, func(t *testing.T) {
			withHeartbeat(t, []string{"channel=/users/alice,/users/bob"}, names, func(n *alertNetwork, _ *toldReceiver, expect func(string)) {
				n.set("berlin", "/users/alice:ntfy", "private-gone")
				n.set("berlin", setpoint, "91")
				expect("")
				n.same("the channel", n.get("berlin", "/channels/push:state"), "failing")
				n.contains("its detail", fmt.Sprint(n.get("berlin", "/channels/push:detail")), "it reaches only some recipients: to alice: ")

				n.set("berlin", "/routes/ops:escalate", "1h /users/alice")
				expect("the route /routes/ops reaches nobody at /users/alice")
				n.set("berlin", "/routes/ops:escalate", "1h /users/alice, 1h /users/bob")
				expect("")

				n.set("berlin", "/routes/ops:channel", "/rotas/ops,/users/bob")
				expect("messages to alice, who is on call for /rotas/ops, are failing")
				sleepUntilPastThree(6, 0)
				expect("")
			})
		})
	}
}

func TestAlertAboutAChannelFollowsItsReach(t *testing.T) {
	needs.Time(t)
	hook := newTold(t)
	withRota(t, []string{"channel=/users/alice,/users/bob", "repeat=1m"}, func(n *alertNetwork, _ *toldReceiver) {
		n.create("berlin", "/channels/hook", "webhook", "url="+hook.URL)
		n.create("berlin", "/routes/own", "route", "channel=/channels/hook", "definitions=/alerts/channel-failing", "repeat=2m")
		n.set("berlin", "/users/alice:ntfy", "private-gone")
		n.raiseHot()
		time.Sleep(40 * time.Second)
		const cannot = "the channel /channels/push cannot deliver notifications: "
		n.same("pages that say that some are reached", hook.count("raised "+cannot+"it reaches only some"), 1)

		n.set("berlin", "/users/bob:ntfy", "private-gone")
		time.Sleep(2 * time.Minute)
		n.same("reminders that do not", hook.count("reminder "+cannot+"to alice"), 1)
	})
}
