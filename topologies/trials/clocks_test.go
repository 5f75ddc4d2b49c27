package trials

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const clockedNetwork = `network: clocks
nodes:
  hq:
    contexts:
      /channels/ops: {kind: webhook, url: %s/ops}
      /history/storage: {kind: history-storage, recent_bytes: 0}
      /history/copy: {kind: history-copy, paths: "/sites/**", every: 1s}
      /routes/berlin: {kind: route, paths: "/sites/berlin/**", group_wait: 0s, group_interval: 0s, channel: /channels/ops}
  berlin:
    devices: {/devices/sim: {kind: simulator, points: 1, poll_interval: 500ms}}
    contexts:
      /alerts/hot: {kind: alert, watch: "/devices/*:setpoint", when: value > 80, delay: 1s}
      /history/short: {kind: history-policy, paths: "/devices/**", retention: 2h, rollup_retention: 2h}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin}
`

const (
	oneDay       = 24 * time.Hour
	siteSetpoint = "/sites/berlin/devices/sim:setpoint"
)

// clocked is a probe and its headquarters, of which one has a clock that can be set.
type clocked struct {
	*trial
	wrong, file string
	hook        *hookReceiver
}

func startClocked(t *testing.T, wrong string) *clocked {
	program := faultyProgram(t)
	n := &clocked{wrong: wrong, file: filepath.Join(t.TempDir(), "clock"), hook: newHookReceiver(t, nil)}
	n.trial = start(t, fmt.Sprintf(clockedNetwork, n.hook.URL), func(config string) []string {
		command := []string{"env", "TRIAL_RECONNECT=1s"}
		if filepath.Base(filepath.Dir(config)) == wrong {
			command = append(command, "BANYAN_FAULT_CLOCK="+n.file)
		}
		return append(command, program, "serve", config)
	})
	n.setText("hq", "/alerts/clock-skew:delay", "1s")
	return n
}

// setClock sets the clock, with a restart or while the node runs, and waits until both ends say so.
func (n *clocked) setClock(off time.Duration, restart bool) {
	n.Helper()
	if restart {
		if err := n.network.Stop(n.Context(), n.wrong); err != nil {
			n.Fatal(err)
		}
	}
	if err := os.WriteFile(n.file+".new", []byte(off.String()), 0o600); err != nil || os.Rename(n.file+".new", n.file) != nil {
		n.Fatal("the clock cannot be set: ", err)
	}
	if restart {
		n.restart(n.wrong)
	}

	for node, peer := range map[string]string{"hq": "berlin", "berlin": "hq"} {
		n.until(node+" is linked, and names the clock only if it is wrong", time.Minute, func() bool {
			state, detail := n.get(node, "/links/"+peer+":state"), n.get(node, "/links/"+peer+":detail")
			if quality(state) != "good" {
				n.forget(node) // sessions expire by the clock
			}
			named := strings.Contains(detail.GetValue().GetStringValue(), "the clock of "+peer+" is")
			return state.GetValue().GetStringValue() == "up" && quality(detail) == "good" && named == (off != 0)
		})
	}
}

// happen makes a sample and an event at the probe, and waits until both have reached headquarters.
func (n *clocked) happen(value string) {
	n.Helper()
	n.setText("hq", siteSetpoint, value)
	event := &apiv1.Event{Source: "trial", Name: "trial", Severity: "error", Message: value}
	if _, err := n.at("berlin").Events.Append(n.Context(), &apiv1.AppendRequest{Path: "/system", Events: []*apiv1.Event{event}}); err != nil {
		n.Fatal(err)
	}
	n.until("event "+value+" is at hq", time.Minute, func() bool { return slices.Contains(n.events("hq", "", ""), value) })
	n.until("sample "+value+" is in history", time.Minute, func() bool { return slices.Contains(n.allSamples(), value) })
}

func (n *clocked) events(node, from, until string) (messages []string) {
	n.Helper()
	page, err := n.at(node).Events.Read(n.Context(), &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Name: "trial"}, From: from, Until: until})
	if err != nil {
		n.Fatal(err)
	}
	for _, e := range page.GetEvents() {
		messages = append(messages, e.GetMessage())
	}
	return messages
}

func (n *clocked) samples(from, until string) (values []string) {
	n.Helper()
	answer, err := n.at("hq").History.History(n.Context(), &apiv1.HistoryRequest{Address: siteSetpoint, From: from, Until: until})
	if err != nil {
		n.Fatal(err)
	}
	for _, s := range answer.GetSamples() {
		if s.GetQuality() == "good" {
			values = append(values, fmt.Sprint(s.GetValue().GetNumberValue()))
		}
	}
	return values
}

func (n *clocked) allSamples() []string {
	return n.samples("1970-01-01T00:00:00.001Z", time.Now().Add(400*oneDay).Format(time.RFC3339))
}

func (n *clocked) paged(event, definition string) {
	n.Helper()
	n.until("the site's route has sent "+event+" "+definition, time.Minute, func() bool {
		return slices.ContainsFunc(n.hook.at("/ops"), func(c hookCall) bool {
			for _, a := range c.Alerts {
				if c.Event == event && strings.HasSuffix(a.Definition, definition) {
					return true
				}
			}
			return false
		})
	})
}

func (n *clocked) query() *apiv1.QueryResponse {
	n.Helper()
	answer, err := n.at("hq").Queries.Query(n.Context(), &apiv1.QueryRequest{Query: `setpoint{node="berlin"}`})
	if err != nil {
		n.Fatal(err)
	}
	return answer
}

// TestWrongClocks makes the clock of a probe or of headquarters wrong, and corrects it. One of the two
// steps is a restart, and the other happens while the node runs.
func TestWrongClocks(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	offsets := []struct {
		name string
		by   time.Duration
	}{
		{"1970", time.Until(time.Unix(1, 0))}, {"30 days behind", -30 * oneDay}, {"two hours behind", -2 * time.Hour},
		{"a day ahead", oneDay}, {"a year ahead", 365 * oneDay},
	}
	for _, node := range []string{"berlin", "hq"} {
		for _, off := range offsets {
			for how, atBoot := range map[string]bool{"at boot": true, "while running": false} {
				t.Run(node+"/"+off.name+"/"+how, func(t *testing.T) {
					t.Parallel()
					startClocked(t, node).wrongAndCorrected(off.by, atBoot)
				})
			}
		}
	}
}

func (n *clocked) wrongAndCorrected(off time.Duration, atBoot bool) {
	n.happen("11")

	n.setClock(off, atBoot)
	n.happen("91")
	n.paged("raised", "/alerts/hot")
	n.paged("raised", "/alerts/clock-skew")
	if warnings := n.query().GetWarnings(); !said(strings.Join(warnings, " "), "the clock of berlin is") {
		n.Errorf("a query warns only of %q", warnings)
	}
	if n.wrong == "berlin" && off > oneDay {
		n.sweepHistory()
	}

	n.setClock(0, !atBoot)
	from := time.Now().Format(time.RFC3339Nano)
	time.Sleep(10 * time.Millisecond)
	n.happen("12")
	until := time.Now().Add(time.Second).Format(time.RFC3339Nano)
	n.paged("resolved", "/alerts/hot")
	n.paged("resolved", "/alerts/clock-skew")
	if n.wrong == "berlin" && off < -oneYear {
		n.sweepHistory()
	}
	n.checkFound(from, until)
	if n.wrong == "berlin" && off < 0 {
		n.checkCopied(time.Now().Add(off + time.Hour))
	}
}

// checkCopied checks that headquarters has the sample from before a time without the probe.
func (n *clocked) checkCopied(before time.Time) {
	n.until("the copy has the sample", time.Minute, func() bool {
		time.Sleep(12 * time.Second) // for a flush, which tells the copy
		if err := n.network.Stop(n.Context(), "berlin"); err != nil {
			n.Fatal(err)
		}
		n.until("the link is down", time.Minute, func() bool { return n.get("hq", "/links/berlin:state").GetValue().GetStringValue() != "up" })
		if slices.Contains(n.samples("1970-01-01T00:00:00.001Z", before.Format(time.RFC3339)), "91") {
			return true
		}

		n.restart("berlin")
		return false
	})
}

const oneYear = 365 * oneDay

// sweepHistory lets the probe apply its retention, which follows a change of policy within 10 s.
func (n *clocked) sweepHistory() {
	n.setText("berlin", "/history/short:retention", "1h")
	time.Sleep(12 * time.Second)
}

// checkFound checks that nothing is lost, and that the last step is found at its true time.
func (n *clocked) checkFound(from, until string) {
	all := []string{"11", "91", "12"}
	for _, node := range []string{"berlin", "hq"} {
		if got := n.events(node, "", ""); !slices.Equal(got, all) {
			n.Errorf("%s has the events %q", node, got)
		}
		if got := n.events(node, from, until); !slices.Equal(got, all[2:]) {
			n.Errorf("since the correction, %s has the events %q", node, got)
		}
		found, err := n.at(node).Events.Search(n.Context(), &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Name: "trial"}, From: from, Until: until})
		if events := found.GetEvents(); err != nil || len(events) != 1 || events[0].GetMessage() != "12" {
			n.Errorf("since the correction, a search at %s finds %v, %v", node, events, err)
		}
	}

	stored := n.allSamples()
	if slices.ContainsFunc(all, func(value string) bool { return !slices.Contains(stored, value) }) {
		n.Errorf("history has only %q", slices.Compact(stored))
	}
	if got := n.samples(from, until); !slices.Contains(got, "12") {
		n.Errorf("since the correction, history has %q", got)
	}
	answer := n.query()
	if series := answer.GetSeries(); len(series) != 1 || !slices.Equal(series[0].GetValues(), []float64{12}) || len(answer.GetWarnings()) > 0 {
		n.Errorf("a query for now gives %v", answer)
	}
}

// TestDeviceWithAWrongClockRaisesAnAlert takes half a minute, after which a clock counts as wrong.
func TestDeviceWithAWrongClockRaisesAnAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	tr := start(t, "network: clocks\nnodes: {solo: {}}\n", nil)
	create := func(path, kind, setting, text string) {
		if _, err := tr.at("solo").Tree.Create(t.Context(), &apiv1.CreateRequest{Path: path, Kind: kind, Texts: map[string]string{setting: text}}); err != nil {
			t.Fatal(err)
		}
	}
	create("/profiles/timed", "device-profile", "source", "kind: push\noptions: {time: $.ts}\npoints:\n  v: {path: $.v}\n")
	offsets := map[string][]time.Duration{ // of the first reading, and of the others
		"right": {0, 0}, "slow": {-6 * time.Minute, -6 * time.Minute}, "fast": {time.Hour, time.Hour},
		"reset": {-299 * time.Second, -400 * oneDay},
	}
	for name := range offsets {
		create("/devices/"+name, "push", "profile", "timed")
	}

	var alerted []string
	defer func() { t.Logf("alerts for %q", alerted) }()
	sent := map[string]int{}
	tr.until("each wrong clock is named", 2*time.Minute, func() bool {
		time.Sleep(time.Second)
		for name, off := range offsets {
			message := fmt.Sprintf(`{"ts":%d,"v":5}`, time.Now().Add(off[min(sent[name], 1)]).Unix())
			if tr.at("solo").Push(t.Context(), "/devices/"+name, message) == nil {
				sent[name]++
			}
		}
		open, _ := tr.at("solo").Alerts.ListAlerts(t.Context(), &apiv1.ListAlertsRequest{})
		alerted = nil
		for _, a := range open.GetAlerts() {
			if strings.Contains(a.GetMessage(), "check the clocks") {
				alerted = append(alerted, a.GetPath())
			}
		}
		slices.Sort(alerted)
		return slices.Equal(alerted, []string{"/devices/fast", "/devices/reset", "/devices/slow"})
	})
}
