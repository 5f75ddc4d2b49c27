package trials

import (
	"fmt"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const alertTiers = `network: trial
nodes:
  hq: {}
  north: {}
  berlin: {devices: {/devices/sim: {kind: simulator, poll_interval: 200ms}}}
links:
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"], right: operate}, mount: /regions/north, events: none}
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/**"], right: operate}, mount: /sites/berlin, events: none}
`

const alertDeadline = 90 * time.Second

// hotAlert is a network in which berlin has one definition.
type hotAlert struct{ *trial }

func startHotAlert(t *testing.T, when, clears string) hotAlert {
	t.Helper()
	n := hotAlert{start(t, alertTiers, nil)}
	texts := map[string]string{"watch": "/devices/*:setpoint", "when": when, "clear": clears, "severity": "critical", "message": "hot"}
	if _, err := n.at("berlin").Tree.Create(t.Context(), &apiv1.CreateRequest{Path: "/alerts/hot", Kind: "alert", Texts: texts}); err != nil {
		t.Fatal(err)
	}
	return n
}

func (n hotAlert) write(name, text string) {
	n.Helper()
	if _, err := n.at("berlin").Tree.Set(n.Context(), &apiv1.SetRequest{Address: "/devices/sim:" + name, Text: text}); err != nil {
		n.Fatal(err)
	}
}

// open is the alert as a node sees it, nil if it is not open.
func (n hotAlert) open(node string) *apiv1.Alert {
	n.Helper()
	page, err := n.at(node).Alerts.ListAlerts(n.Context(), &apiv1.ListAlertsRequest{})
	if err != nil {
		n.Fatal(err)
	}
	if i := slices.IndexFunc(page.GetAlerts(), func(a *apiv1.Alert) bool { return a.GetMessage() == "hot" }); i >= 0 {
		return page.GetAlerts()[i]
	}
	return nil
}

func (n hotAlert) everywhere(what string, holds func(*apiv1.Alert) bool) {
	n.Helper()
	for _, node := range []string{"berlin", "north", "hq"} {
		n.until(what+" at "+node, alertDeadline, func() bool { return holds(n.open(node)) })
	}
}

// cycle takes the alert through its life. disturb is called with each step, which it has to run.
func (n hotAlert) cycle(input string, disturb func(step func())) (id string, raised time.Duration) {
	n.Helper()
	var began time.Time
	disturb(func() {
		began = time.Now()
		n.write(input, "91")
	})
	// After a kill, a mirror can still show the previous occurrence as active.
	n.until("raised at HQ", alertDeadline, func() bool {
		a := n.open("hq")
		id = a.GetId()
		return a.GetActive() && id == n.open("berlin").GetId()
	})
	raised = time.Since(began)
	disturb(func() {
		if _, err := n.at("hq").Alerts.ActOnAlert(n.Context(), &apiv1.ActOnAlertRequest{Id: id, Action: "acknowledge"}); err != nil {
			n.Fatal(err)
		}
	})
	n.everywhere("acknowledged", func(a *apiv1.Alert) bool {
		return a.GetId() == id && a.GetActive() && !a.GetUnknown() && a.GetAcknowledgedBy() == "admin@hq" && len(a.GetPending()) == 0
	})
	disturb(func() { n.write(input, "20") })
	n.everywhere("closed", func(a *apiv1.Alert) bool { return a == nil })
	return id, raised
}

// TestAlertThroughThreeProcesses logs how long an alert takes from the site to HQ.
func TestAlertThroughThreeProcesses(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startHotAlert(t, "value > 80", "value < 75")
	var took []time.Duration
	for range 15 {
		_, raised := n.cycle("setpoint", func(step func()) { step() })
		took = append(took, raised)
	}
	slices.Sort(took)
	t.Logf("from berlin to HQ: median %s, maximum %s", took[len(took)/2], took[len(took)-1])
}

// TestAlertSurvivesKillsAndCuts kills each node right after each step, and takes each step while
// the middle tier does not answer. Every transition must be in the owner's log exactly once.
func TestAlertSurvivesKillsAndCuts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	// The input is a setting, because a simulator that is killed forgets its setpoint.
	n := startHotAlert(t, "settings.step > 80", "settings.step < 75")
	disturbances := []func(step func()){func(step func()) {
		north := n.pid("north")
		n.signal(north, syscall.SIGSTOP)
		defer n.signal(north, syscall.SIGCONT)
		n.until("HQ notices the cut", alertDeadline, func() bool { return n.get("hq", "/links/north:state").GetValue().GetStringValue() != "up" })
		step()
	}}
	for _, node := range []string{"berlin", "north", "hq"} {
		disturbances = append(disturbances, func(step func()) {
			pid := n.pid(node)
			step()
			n.kill(pid)
			n.restart(node)
		})
	}
	for i, disturb := range disturbances {
		id, _ := n.cycle("step", disturb)
		var names []string
		n.until("the transitions are logged", alertDeadline, func() bool {
			filter := &apiv1.EventFilter{Source: id, Where: `!name.endsWith("known")`}
			page, err := n.at("berlin").Events.Read(t.Context(), &apiv1.ReadRequest{Filter: filter})
			if names = nil; err != nil {
				t.Fatal(err)
			}
			for _, e := range page.GetEvents() {
				names = append(names, e.GetName())
			}
			return slices.Contains(names, "alert_closed")
		})
		if fmt.Sprint(names) != "[alert_raised alert_acknowledged alert_cleared alert_closed]" {
			t.Errorf("disturbance %d: berlin has logged %v", i, names)
		}
	}
}

func TestAlertTimersSkipAPauseOfTheirNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := hotAlert{start(t, alertTiers, nil)}
	const polls = "/sites/berlin/devices/sim:polls"
	define := func(path string, texts map[string]string) {
		if _, err := n.at("north").Tree.Create(t.Context(), &apiv1.CreateRequest{Path: path, Kind: "alert", Texts: texts}); err != nil {
			t.Fatal(err)
		}
	}
	count := func(node, address string) int {
		polls, _ := strconv.Atoi(n.get(node, address).GetValue().GetStringValue())
		return polls
	}
	awaitPolls := func() {
		until := count("berlin", "/devices/sim:polls") + 15
		n.until("north follows", alertDeadline, func() bool { return count("north", polls) > until })
	}
	n.until("north has berlin", alertDeadline, func() bool { return n.get("north", "/links/berlin:state").GetValue().GetStringValue() == "up" })
	awaitPolls()
	define("/alerts/silent", map[string]string{"watch": polls, "missing_for": "15s", "message": "hot"})
	define("/alerts/slow", map[string]string{"watch": "/sites/berlin/devices/sim:setpoint", "when": "value > 80", "delay": "30s", "message": "hot"})
	n.write("setpoint", "91")
	awaitPolls()

	north := n.pid("north")
	n.signal(north, syscall.SIGSTOP)
	n.write("setpoint", "20")
	time.Sleep(35 * time.Second) // until berlin has given up the link, and no sample waits in a socket
	n.signal(north, syscall.SIGCONT)
	awaitPolls()
	if a := n.open("north"); a != nil {
		t.Fatalf("the pause raised %v", a)
	}

	n.write("poll_interval", "1h")
	n.until("a real silence is noticed", alertDeadline, func() bool { return n.open("north").GetActive() })
}
