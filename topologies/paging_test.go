package topologies

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// toldReceiver is a webhook that notes "EVENT MESSAGE CURRENT" for each alert. It runs in real time.
type toldReceiver struct {
	*httptest.Server
	mu     sync.Mutex // guards the rest
	lines  []string
	bodies strings.Builder
}

func newTold(t *testing.T) *toldReceiver {
	r := &toldReceiver{}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		var body struct {
			Event  string
			Alerts []struct{ Message, Current string }
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if err := json.NewDecoder(io.TeeReader(request.Body, &r.bodies)).Decode(&body); err != nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
		for _, a := range body.Alerts {
			r.lines = append(r.lines, strings.TrimSpace(body.Event+" "+a.Message+" "+a.Current))
		}
	}))
	t.Cleanup(r.Close)
	return r
}

// all returns every request's body.
func (r *toldReceiver) all() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.bodies.String()
}

// expect lets time pass, and compares what was received since the last call.
func (r *toldReceiver) expect(n *alertNetwork, after time.Duration, want string) {
	n.Helper()
	time.Sleep(after)
	r.mu.Lock()
	defer r.mu.Unlock()
	if got := strings.Join(r.lines, "; "); got != want {
		n.Fatalf("the receiver got %q, want %q", got, want)
	}
	r.lines = nil
}

// paging runs f with a receiver behind a route at HQ.
func paging(t *testing.T, devices string, route []string, f func(*alertNetwork, *toldReceiver)) {
	t.Parallel()
	r := newTold(t)
	inAlertNetwork(t, devices, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+r.URL)
		n.create("hq", "/routes/ops", "route", append(route, "channel=/channels/ops")...)
		f(n, r)
	})
}

func TestWindowThatEndsWhileTheNodeIsDown(t *testing.T) {
	needs.Time(t)
	paging(t, "", []string{"definitions=/**/hot"}, func(n *alertNetwork, r *toldReceiver) {
		n.create("berlin", "/maintenance/oven", "maintenance", "paths=/devices", "until="+time.Now().Add(20*time.Second).Format(time.RFC3339))
		n.create("berlin", "/alerts/hot", "alert", "watch="+setpoint, "when=settings.step > 80", "message=hot")
		n.set("berlin", "/devices/sim:step", "90")
		r.expect(n, 5*time.Second, "")
		n.must(n.Kill("berlin"))
		r.expect(n, 30*time.Second, "")
		n.restart("berlin")
		r.expect(n, 50*time.Second, "raised hot 0")
	})
}

func TestRouteOfADeviceHearsOfItsParent(t *testing.T) {
	needs.Time(t)
	const devices = "      /devices/gateway: {kind: simulator, poll_interval: 2s}\n      /devices/pump: {kind: simulator, parent: /devices/gateway}"
	paging(t, devices, []string{"paths=" + berlinAtHQ + "/devices/pump"}, func(n *alertNetwork, r *toldReceiver) {
		n.set("berlin", "/alerts/device-down:message", "{name} is down")
		n.set("berlin", "/devices/sim:fail_ratio", "1")
		n.set("berlin", "/devices/gateway:fail_ratio", "1")
		r.expect(n, time.Minute, "raised gateway is down no-response")
	})
}

func TestChannelThatIsCreatedAgainCatchesUp(t *testing.T) {
	needs.Time(t)
	paging(t, "", []string{"definitions=/**/hot"}, func(n *alertNetwork, r *toldReceiver) {
		_, err := n.at("hq").Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: "/channels/ops"})
		n.must(err)
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		r.expect(n, 20*time.Second, "")
		n.create("hq", "/channels/ops", "webhook", "url="+r.URL)
		r.expect(n, 10*time.Second, "raised hot 91")
	})
}

func TestTaggingRoutesAnOpenAlert(t *testing.T) {
	needs.Time(t)
	paging(t, "", []string{"tags=env=prod"}, func(n *alertNetwork, r *toldReceiver) {
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		r.expect(n, 20*time.Second, "")
		edit := &apiv1.Edit{Path: "/devices/sim", Operation: &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Tags: map[string]string{"env": "prod"}}}}
		_, err := n.at("berlin").Tree.Apply(n.Context(), &apiv1.ApplyRequest{Edits: []*apiv1.Edit{edit}})
		n.must(err)
		r.expect(n, 10*time.Second, "raised hot 91")
	})
}

func TestQueryAlertHasItsCurrentValue(t *testing.T) {
	needs.Time(t)
	paging(t, "", []string{"definitions=/**/hot", "repeat=2m"}, func(n *alertNetwork, r *toldReceiver) {
		n.create("berlin", "/alerts/hot", "alert", "query=setpoint > 80", "every=2s", "message=hot")
		n.set("berlin", setpoint, "91")
		r.expect(n, 10*time.Second, "raised hot")
		n.set("berlin", setpoint, "99")
		r.expect(n, 2*time.Minute, "reminder hot 99")
		n.set("berlin", setpoint, "9")
		r.expect(n, 10*time.Second, "resolved hot 9")
	})
}

// A push device that forgets its variables stands for one that learns them anew from each start on.
func TestAlertWaitsForItsVariableAfterARestart(t *testing.T) {
	needs.Time(t)
	paging(t, "", []string{"definitions=/**/hot", "unknown_after=0s"}, func(n *alertNetwork, r *toldReceiver) {
		n.create("berlin", "/devices/tank", "push")
		n.create("berlin", "/alerts/hot", "alert", "watch=/devices/tank/values:t", "when=value > 80", "message=hot")
		n.push("/devices/tank", `{"t": 95}`)
		r.expect(n, 2*time.Minute, "raised hot 95")
		n.restart("berlin")
		time.Sleep(time.Second)
		_, err := n.at("berlin").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/devices/tank", Function: "forget"})
		n.must(err)
		r.expect(n, 5*time.Minute, "")
		n.push("/devices/tank", `{"t": 20}`)
		r.expect(n, 10*time.Second, "resolved hot 20")
	})
}

func TestWindowEndsAtASiteThatIsUnreachable(t *testing.T) {
	needs.Time(t)
	paging(t, "", []string{"definitions=/**/hot"}, func(n *alertNetwork, r *toldReceiver) {
		n.create("berlin", "/maintenance/oven", "maintenance", "paths=/devices", "until="+time.Now().Add(2*time.Minute).Format(time.RFC3339))
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		r.expect(n, 5*time.Second, "")
		n.Cut("berlin", "north")
		r.expect(n, 110*time.Second, "")
		r.expect(n, 20*time.Second, "raised hot")
	})
}
