package trials

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// hookCall is a request that a webhook receiver got.
type hookCall struct {
	ID, Event string
	Alerts    []struct {
		ID, Path, Definition, Message string
		Affected                      int
	}
	at time.Time
}

// hookReceiver records calls by path. answer, if set, sees each with its number on that path.
type hookReceiver struct {
	*httptest.Server
	mu    sync.Mutex // guards calls
	calls map[string][]hookCall
}

func newHookReceiver(t *testing.T, answer func(w http.ResponseWriter, r *http.Request, number int)) *hookReceiver {
	h := &hookReceiver{calls: map[string][]hookCall{}}
	h.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		call := hookCall{at: time.Now()}
		if body, err := io.ReadAll(r.Body); err != nil || json.Unmarshal(body, &call) != nil {
			http.Error(w, "incomplete", http.StatusServiceUnavailable)
			return
		}
		h.mu.Lock()
		h.calls[r.URL.Path] = append(h.calls[r.URL.Path], call)
		number := len(h.calls[r.URL.Path])
		h.mu.Unlock()
		if answer != nil {
			answer(w, r, number)
		}
	}))
	t.Cleanup(h.Close)
	return h
}

func (h *hookReceiver) at(path string) []hookCall {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.calls[path])
}

// summary has "EVENT DEFINITION COUNT" for each call to a path.
func (h *hookReceiver) summary(path string) []string {
	var lines []string
	for _, c := range h.at(path) {
		lines = append(lines, fmt.Sprint(c.Event, " ", c.Alerts[0].Definition, " ", len(c.Alerts)))
	}
	return lines
}

func (t *trial) setText(node, address, text string) {
	t.Helper()
	t.until("setting "+address, time.Minute, func() bool { // a device may still be starting
		_, err := t.at(node).Tree.Set(t.Context(), &apiv1.SetRequest{Address: address, Text: text})
		return err == nil
	})
}

// deliveryLog waits until a channel's log is as wanted, oldest first, as "EVENT OUTCOME".
func (t *trial) deliveryLog(channel string, want ...string) {
	t.Helper()
	var got []string
	defer func() { t.Logf("%s: %q", channel, got) }()
	t.until(fmt.Sprintf("the log of %s is %q", channel, want), time.Minute, func() bool {
		answer, err := t.at("hq").Tree.Call(t.Context(), &apiv1.CallRequest{Path: channel, Function: "deliveries"})
		if err != nil {
			t.Fatal(err)
		}
		got = nil
		for _, row := range slices.Backward(answer.GetResults()[0].GetValue().GetStructValue().GetFields()["rows"].GetListValue().GetValues()) {
			cells := row.GetListValue().GetValues()
			got = append(got, cells[1].GetStringValue()+" "+cells[4].GetStringValue())
		}
		return slices.Equal(got, want)
	})
}

// TestNotificationsSurviveAKill sends one alert to receivers that fail, hang, rate-limit and refuse,
// and kills the node in the middle.
func TestNotificationsSurviveAKill(t *testing.T) {
	t.Parallel()
	const pause = 4 * time.Second
	hook := newHookReceiver(t, func(w http.ResponseWriter, r *http.Request, number int) {
		switch path := r.URL.Path; {
		case path == "/fails" && number <= 2:
			w.WriteHeader(http.StatusInternalServerError)
		case path == "/hangs" && number == 1:
			<-r.Context().Done() // until the node is killed
		case path == "/limits" && number == 1:
			w.Header().Set("Retry-After", fmt.Sprint(pause.Seconds()))
			w.WriteHeader(http.StatusTooManyRequests)
		case path == "/refuses":
			w.WriteHeader(http.StatusBadRequest)
		}
	})
	file := `network: notify
nodes:
  hq:
    devices: {/devices/sim: {kind: simulator, points: 1}}
    contexts:
      /alerts/hot: {kind: alert, watch: "/devices/*:setpoint", when: value > 80, clear: value < 75, severity: critical}
`
	for _, name := range []string{"works", "fails", "hangs", "limits", "refuses", "spare"} {
		file += fmt.Sprintf("      /channels/%s: {kind: webhook, url: %s/%[1]s, timeout: 5m}\n", name, hook.URL)
	}
	tr := start(t, file+`
      /routes/all: {kind: route, definitions: /alerts/hot, group_wait: 0s, group_interval: 0s, channel: "/channels/works,/channels/fails,/channels/hangs,/channels/limits"}
      /routes/spared: {kind: route, definitions: /alerts/hot, group_wait: 0s, group_interval: 0s, channel: /channels/refuses, fallback: /channels/spare}
users:
  hq: {bob: [{pattern: "/**", right: configure}]}
`, nil)

	tr.setText("hq", "/devices/sim:setpoint", "91")
	tr.deliveryLog("/channels/works", "raised delivered")
	tr.deliveryLog("/channels/refuses", "raised failed")
	tr.deliveryLog("/channels/spare", "raised delivered")
	tr.until("the pause is stored and a request hangs", time.Minute, func() bool {
		return len(hook.at("/hangs")) == 1 && (tr.get("hq", "/channels/limits:state").GetValue().GetStringValue() == "failing" || len(hook.at("/limits")) > 1)
	})
	tr.kill(tr.pid("hq"))
	tr.restart("hq")
	tr.setText("hq", "/devices/sim:setpoint", "20")

	for _, name := range []string{"works", "fails", "hangs", "limits", "spare"} {
		tr.deliveryLog("/channels/"+name, "raised delivered", "resolved delivered")
	}
	tr.deliveryLog("/channels/refuses", "raised failed", "resolved failed")
	for path, want := range map[string]int{"/works": 2, "/fails": 4, "/hangs": 3, "/limits": 3, "/refuses": 2, "/spare": 2} {
		calls := hook.at(path)
		if len(calls) == want+1 && (path == "/fails" || path == "/limits") {
			want++ // on a slow machine the kill can hit the attempt that succeeds
		}
		if len(calls) != want || calls[want-2].ID != calls[0].ID || calls[want-1].Event != "resolved" {
			t.Errorf("%s got %+v, want %d requests: one notification until it is accepted, then the other", path, calls, want)
		}
	}
	if calls := hook.at("/limits"); calls[1].at.Sub(calls[0].at) < pause {
		t.Errorf("Retry-After was %s, and the retry came after %s", pause, calls[1].at.Sub(calls[0].at))
	}
	tr.until("the alert's timeline has its deliveries", time.Minute, func() bool {
		found, err := tr.at("hq").Alerts.GetAlert(t.Context(), &apiv1.GetAlertRequest{Id: hook.at("/works")[0].Alerts[0].ID})
		return err == nil && slices.ContainsFunc(found.GetTimeline(), func(e *apiv1.AlertEntry) bool {
			return strings.Contains(e.GetText(), "resolved notification to /channels/refuses: failed (HTTP 400")
		})
	})

	bob, err := tr.network.Client(t.Context(), "hq", "bob")
	if err != nil {
		t.Fatal(err)
	}
	defer bob.Close()
	for setting, text := range map[string]string{"url": hook.URL, "to": "x", "template": "{}", "preset": "slack", "title": "{{.Event}}"} {
		_, err := bob.Tree.Set(t.Context(), &apiv1.SetRequest{Address: "/channels/works:" + setting, Text: text})
		if denied := err != nil && strings.Contains(err.Error(), "administer is needed"); denied != (setting != "title") {
			t.Errorf("with the right to configure, setting %s: %v", setting, err)
		}
	}
}

// childStatus is the status of an entry in a listing, as "STATUS DOWN UNKNOWN ALERTS".
func (t *trial) childStatus(c apiv1connect.TreeServiceClient, parent, path string) string {
	t.Helper()
	list, err := c.List(t.Context(), &apiv1.ListRequest{Path: parent})
	if err != nil {
		return err.Error()
	}
	for _, e := range list.GetEntries() {
		if e.GetPath() == path {
			return fmt.Sprint(e.GetStatus(), " ", e.GetDown(), " ", e.GetUnknown(), " ", e.GetAlerts())
		}
	}
	return "missing"
}

// TestHeavyOutageIsOneNotification: a site of 500 devices goes dark, and then their parent fails.
func TestHeavyOutageIsOneNotification(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hook := newHookReceiver(t, nil)
	file := `network: outage
links:
  - {provider: north, consumer: hq, export: {right: configure}, mount: /north}
  - {provider: berlin, consumer: north, export: {right: configure}, mount: /berlin}
users:
  hq: {carol: [{pattern: "/north/berlin/devices/d1", right: view}]}
nodes:
  north: {}
  hq:
    contexts:
      /channels/ops: {kind: webhook, url: ` + hook.URL + `/ops}
      /routes/all: {kind: route, channel: /channels/ops, definitions: "/**/link-down,/**/uplink-down,/**/device-down,/**/hot"}
  berlin:
    contexts:
      /alerts/hot: {kind: alert, watch: "/devices/*:setpoint", when: value > 80}
    devices:
      /devices/switch: {kind: simulator, points: 0, poll_interval: 1s, timeout: 1s}
`
	for i := range 500 {
		file += fmt.Sprintf("      /devices/d%d: {kind: simulator, points: 0, poll_interval: 5s, parent: /devices/switch}\n", i)
	}
	tr := start(t, file, nil)
	var want []string
	var steps [][2]int
	expect := func(status string, notifications ...string) {
		t.Helper()
		steps = append(steps, [2]int{len(want), len(want) + len(notifications)})
		want = append(want, notifications...)
		got := ""
		defer func() { t.Logf("status %s, notifications %q", got, hook.summary("/ops")) }()
		tr.until(fmt.Sprintf("status %s and %q", status, want), 2*time.Minute, func() bool {
			got = tr.childStatus(tr.at("hq").Tree, "/", "/north")
			return got == status && len(hook.at("/ops")) >= len(want)
		})
		// The notifications of one step are about different alerts, and may come in any order.
		sent := hook.summary("/ops")
		for _, step := range steps {
			slices.Sort(sent[step[0]:step[1]])
		}
		if !slices.Equal(sent, want) {
			t.Fatalf("got %q, want %q", sent, want)
		}
	}
	expect("ok 0 0 0")
	tr.setText("berlin", "/devices/d7:setpoint", "91")
	expect("warning 0 0 1", "raised /north/berlin/alerts/hot 1")

	tr.deliveryLog("/channels/ops", "raised delivered")
	tr.kill(tr.pid("hq")) // what was sent about another node's alert is not sent again
	tr.restart("hq")
	expect("warning 0 0 1")

	carol, err := tr.network.Client(t.Context(), "hq", "carol")
	if err != nil {
		t.Fatal(err)
	}
	defer carol.Close()
	if got := tr.childStatus(carol.Tree, "/", "/north"); got != "ok 0 0 0" {
		t.Errorf("a user who may see one healthy device is told %s", got)
	}

	berlin := tr.pid("berlin")
	tr.signal(berlin, syscall.SIGSTOP)
	defer func() { _ = syscall.Kill(berlin, syscall.SIGCONT) }()
	expect("down 1 501 2", "raised /north/alerts/link-down 1")
	if got := tr.childStatus(carol.Tree, "/", "/north"); got != "unknown 0 1 0" {
		t.Errorf("a user who may see one device of the site is told %s", got)
	}
	tr.signal(berlin, syscall.SIGCONT)
	expect("warning 0 0 1", "resolved /north/alerts/link-down 1") // a link that returns repeats nothing

	tr.setText("berlin", "/devices/switch:hang", "true")
	expect("down 1 500 2", "raised /north/berlin/alerts/device-down 1")
	tr.setText("berlin", "/devices/switch:hang", "false")
	expect("warning 0 0 1", "reminder /north/berlin/alerts/hot 1", "resolved /north/berlin/alerts/device-down 1")
}
