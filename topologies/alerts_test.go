package topologies

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"

	"connectrpc.com/connect"
)

const setpoint = "/devices/sim:setpoint"

func TestAlertAcrossTiers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("north", "/alerts/link-down:enabled", "false")
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		a := n.expect(time.Second, "hq", "hot")[0]
		if a.GetPath() != berlinAtHQ+"/devices/sim" || a.GetNode() != "berlin" || a.GetId() != n.alerts("berlin")[0].GetId() {
			n.Errorf("HQ has %v", a)
		}
		ack := &apiv1.ActOnAlertRequest{Id: a.GetId()[:4], Action: "acknowledge", Comment: "on my way"}
		for place, want := range map[string]connect.Code{"viewer@hq": connect.CodePermissionDenied, "stranger@hq": connect.CodeNotFound} {
			if _, err := n.act(place, ack); connect.CodeOf(err) != want {
				n.Errorf("%s acknowledges: %v", place, err)
			}
		}
		n.expect(0, "stranger@hq")

		n.Cut("berlin", "north")
		n.expect(8*time.Second, "hq", "hot [unknown]")
		if done, err := n.act("hq", ack); err != nil || !done.GetPending() {
			n.Fatalf("got %v, %v", done, err)
		}
		n.restart("hq")
		n.expect(10*time.Second, "hq", "hot [unknown] [pending]")
		n.Heal("berlin", "north")
		n.set("berlin", setpoint, "78")
		n.expect(time.Minute, "berlin", "hot [admin@hq]")
		n.expect(0, "hq", "hot [admin@hq]")
		n.set("berlin", setpoint, "70")
		n.expect(time.Second, "hq")
		if got := n.timeline("hq", a.GetId()); got != "raised; acknowledged admin@hq hq>north>berlin on my way; cleared; closed" {
			n.Errorf("the timeline of the closed alert is %s", got)
		}
		n.stopAllFor(14 * 24 * time.Hour)
		time.Sleep(3 * time.Minute)
		if there(n.Simulation, "hq", a.GetContext()) {
			n.Error("the context of a closed alert stays")
		}
	})
}

func TestOldAcknowledgementLeavesNewOccurrenceAlone(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("north", "/alerts/link-down:enabled", "false")
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		old := n.expect(time.Second, "hq", "hot")[0]
		n.Cut("berlin", "north")
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: old.GetId(), Action: "acknowledge"})
		n.must(err)
		n.set("berlin", setpoint, "0")
		n.set("berlin", setpoint, "92")
		time.Sleep(10 * time.Second)
		n.Heal("berlin", "north")
		if now := n.expect(time.Minute, "hq", "hot")[0]; now.GetId() == old.GetId() {
			n.Error("the new occurrence has the old ID")
		}
	})
}

// TestAlertsConverge cuts links and restarts nodes at random, while the input changes and users act
// on every tier. With TRIALS=full it runs 100 seeds.
func TestAlertsConverge(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	seeds := uint64(2)
	if os.Getenv("TRIALS") == "full" {
		seeds = 100
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			inAlertNetwork(t, "", func(n *alertNetwork) { converge(n, rand.New(rand.NewPCG(seed, 21))) })
		})
	}
}

func converge(n *alertNetwork, random *rand.Rand) {
	tiers := []string{"berlin", "north", "hq"}
	// The input is a setting, so that a restart does not change it.
	n.create("berlin", "/alerts/hot", "alert", "watch=/devices/sim:setpoint", "when=settings.step > 80", "message=hot")
	hot, raised := false, 0
	toggle := func() {
		if hot = !hot; hot {
			raised++
		}
		n.set("berlin", "/devices/sim:step", map[bool]string{true: "90", false: "1"}[hot])
		time.Sleep(5 * time.Second)
	}
	mine := func(tier string) []*apiv1.Alert {
		return slices.DeleteFunc(n.alerts(tier), func(a *apiv1.Alert) bool { return a.GetMessage() != "hot" })
	}
	for range 60 {
		link, tier := random.IntN(2), tiers[random.IntN(3)]
		switch step := random.IntN(14); {
		case step < 4:
			toggle()
		case step < 6:
			n.Cut(tiers[link], tiers[link+1])
		case step < 9:
			n.Heal(tiers[link], tiers[link+1])
		case step < 10:
			n.restart(tier)
		default:
			for _, a := range mine(tier) {
				action := []string{"acknowledge", "acknowledge", "unacknowledge", "assign", "comment"}[random.IntN(5)]
				_, err := n.act(tier, &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: action, Comment: "for " + a.GetId(), Assignee: tier})
				if err != nil && connect.CodeOf(err) != connect.CodeNotFound {
					n.Fatal(err)
				}
			}
		}
		time.Sleep(time.Duration(random.IntN(4000)) * time.Millisecond)
	}
	n.Heal("berlin", "north")
	n.Heal("north", "hq")
	if !hot {
		toggle()
	}
	time.Sleep(2 * time.Minute)
	state := func(tier string) (text string) {
		for _, a := range mine(tier) {
			text += fmt.Sprintln(a.GetId(), summary(a), a.GetAssignedTo(), a.GetUpdated())
		}
		return text
	}
	for _, tier := range tiers {
		if got := state(tier); got != state("berlin") || got == "" || strings.Contains(got, "[unknown]") || strings.Contains(got, "[cleared]") {
			n.Errorf("%s has %q, and the owner has %q", tier, got, state("berlin"))
		}
	}
	counts := map[string]int{}
	for _, e := range n.transitions("/alerts/hot") {
		counts[e.GetName()]++
		for _, f := range e.GetFields() {
			if _, meant, found := strings.Cut(f.GetValue().GetStringValue(), "for "); found && meant != e.GetSource() {
				n.Errorf("an action on %s was applied to %s", meant, e.GetSource())
			}
		}
	}
	if counts["alert_raised"] != raised || counts["alert_cleared"] != raised-1 || counts["alert_acknowledged"] == 0 {
		n.Errorf("the input rose %d times, and the log has %v", raised, counts)
	}
}

func TestRootCauseIsOneAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	devices := "      /devices/gateway: {kind: simulator, poll_interval: 40s}\n"
	for i := range 498 {
		devices += fmt.Sprintf("      /devices/d%d: {kind: simulator, poll_interval: 20s, parent: /devices/gateway}\n", i)
	}
	inAlertNetwork(t, devices, func(n *alertNetwork) {
		n.set("berlin", "/alerts/device-down:message", "{name} is down")
		n.create("berlin", "/alerts/hot", "alert", "watch=/devices/d1:setpoint", "when=settings.step > 80", "message=hot")
		n.create("hq", "/alerts/silent", "alert", "watch=/**/devices/*:polls", "missing_for=50s")
		n.set("berlin", "/devices/d1:step", "90")
		n.expect(21*time.Second, "hq", "hot")

		n.Cut("berlin", "north")
		dark := n.expect(70*time.Second, "hq", "the link to berlin is down [affects 500]", "hot [unknown] [root-cause]")
		if dark[1].GetCause() != dark[0].GetId() {
			n.Errorf("the cause is %q", dark[1].GetCause())
		}
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: dark[0].GetId(), Action: "acknowledge"})
		n.must(err)
		n.set("berlin", "/devices/d7:fail_ratio", "1")
		n.Heal("berlin", "north")
		n.expect(90*time.Second, "hq", "d7 is down", "hot")

		// The children notice before their parent is polled again.
		fail := func(ratio string, names ...string) {
			for _, name := range names {
				n.set("berlin", "/devices/"+name+":fail_ratio", ratio)
			}
		}
		fail("1", "d2", "d3", "gateway")
		n.expect(90*time.Second, "hq", "gateway is down [affects 498]", "d7 is down [unknown] [root-cause]", "hot [unknown] [root-cause]")
		fail("0", "d2", "gateway")
		n.expect(90*time.Second, "hq", "d3 is down", "gateway is down [cleared] [affects 498]", "d7 is down", "hot")
		raised := slices.DeleteFunc(n.transitions("/alerts/device-down"), func(e *apiv1.Event) bool { return e.GetName() != "alert_raised" })
		if len(raised) != 3 {
			n.Errorf("%d devices were reported, want 3", len(raised))
		}
	})
}

func TestAlertsOnlyExport(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		n.set("berlin", "/exports/north:except_kinds", "simulator")
		n.expect(5*time.Second, "hq") // an alert would name a hidden device
		n.set("berlin", "/exports/north:except_kinds", "")
		n.set("berlin", "/exports/north:preset", "alerts-only")
		a := n.expect(5*time.Second, "hq", "hot")[0]
		if there(n.Simulation, "hq", berlinAtHQ+"/devices/sim") || there(n.Simulation, "hq", berlinAtHQ+"/system") {
			n.Error("more than alerts is exported")
		}
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: "acknowledge"})
		n.must(err)
		n.expect(0, "berlin", "hot [admin@hq]")
		// A definition that arrives over the link reads no more than the link may.
		n.create("hq", berlinAtHQ+"/alerts/spy", "alert", "watch=/devices/*:setpoint", "when=true")
		n.expect(time.Second, "berlin", "hot [admin@hq]")
		n.Cut("berlin", "north")
		n.expect(20*time.Second, "hq", "the link to berlin is down", "hot [unknown] [root-cause] [admin@hq]")
	})
}

func TestHiddenDevicesHaveHiddenAlerts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "      /devices/hidden: {kind: simulator}", func(n *alertNetwork) {
		n.defineHot("berlin", "message={name}")
		n.set("berlin", setpoint, "91")
		time.Sleep(time.Second)
		n.set("berlin", "/devices/hidden:setpoint", "91")
		secret := n.expect(time.Second, "viewer@hq", "hidden", "sim")[0]
		n.expect(0, "partial@hq", "sim")
		for place, wanted := range map[string]bool{"viewer@hq": true, "partial@hq": false} {
			c, ctx := n.at(place), context.Background()
			shown, _ := c.Alerts.GetAlert(ctx, &apiv1.GetAlertRequest{Id: secret.GetId()})
			stats, _ := c.Alerts.GetAlertStats(ctx, &apiv1.GetAlertStatsRequest{})
			events, _ := c.Events.Search(ctx, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Name: "alert_raised"}})
			listed, _ := c.Tree.List(ctx, &apiv1.ListRequest{Path: berlinAtHQ + "/alerts/hot/devices"})
			state, _ := c.Tree.Get(ctx, &apiv1.GetRequest{Address: secret.GetContext() + ":state"})
			stream, err := c.Alerts.WatchAlerts(ctx, &apiv1.WatchAlertsRequest{})
			n.must(err)
			stream.Receive()
			for i, answer := range []any{shown, stats, events, listed, state, stream.Msg()} {
				if strings.Contains(fmt.Sprint(answer), "hidden") != wanted {
					n.Errorf("answer %d for %s: %v", i, place, answer)
				}
			}
			n.must(stream.Close())
		}
	})
}

func TestAlertsOnEvents(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/alerts/door", "alert", "log=event", `when=message == "open"`, `clear=message == "shut"`, "message={source} is open", "close_after=0s")
		for _, e := range [][2]string{{"a", "open"}, {"b", "open"}, {"a", "open"}, {"b", "shut"}, {"c", "shut"}} {
			n.emit("event", "/devices/sim", e[0], e[1])
		}
		n.emit("alert", "/devices/sim", "boiler", "pressure")
		n.expect(2*time.Second, "hq", "pressure", "a is open [2 times]")
		n.restart("berlin") // which reads these events again
		door := n.expect(9*time.Second, "berlin", "pressure", "a is open [2 times]")[1]
		_, err := n.act("berlin", &apiv1.ActOnAlertRequest{Id: door.GetId(), Action: "clear"})
		n.must(err)
		n.set("berlin", "/alerts/alert-log:clear_after", "10s")
		n.emit("alert", "/devices/sim", "boiler", "pressure")
		n.expect(11*time.Second, "berlin", "pressure [cleared] [2 times]")
		if page, err := n.at("berlin").Events.Read(context.Background(), &apiv1.ReadRequest{Log: "alert"}); err != nil || len(page.GetEvents()) != 2 {
			n.Errorf("the alert log has %v, %v; want only the two entries", page, err)
		}
	})
}

func TestAlertsOnMountedAndMissingData(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("hq", "/alerts/hot", "alert", "watch=/**/devices/*:set*", "when=value > 80", "message={node} is hot", "delay=3s")
		n.create("berlin", "/alerts/silent", "alert", "watch="+setpoint, "missing_for=10s", "close_after=0s")
		n.set("berlin", setpoint, "91")
		n.expect(2*time.Second, "hq")
		n.expect(2*time.Second, "hq", "berlin is hot")
		n.Cut("north", "hq")
		n.set("berlin", setpoint, "0")
		n.expect(20*time.Second, "hq", "the link to north is down [affects 1]", "berlin is hot [unknown] [root-cause]")
		n.Heal("north", "hq")
		n.expect(time.Minute, "hq", "the link to north is down [cleared] [affects 1]", "berlin is hot [cleared]")
		n.set("berlin", "/devices/sim:poll_interval", "1h")
		n.expect(15*time.Second, "berlin", "no data from /devices/sim:setpoint")
		n.set("berlin", "/devices/sim:poll_interval", "1s")
		n.expect(3*time.Second, "berlin")
	})
}

func TestShelvingAndMaintenance(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.defineHot("berlin", "on_raise=set {path}:setpoint 0")
		until := "until=" + time.Now().Add(20*time.Second).Format(time.RFC3339)
		n.create("berlin", "/maintenance/oven", "maintenance", "paths=/devices", until)
		n.create("carol@berlin", "/alerts/window", "maintenance", "paths=/links", until)
		n.set("berlin", setpoint, "91")
		a := n.expect(time.Second, "hq", "hot [maintenance]")[0]
		n.expect(21*time.Second, "hq", "hot")
		n.create("hq", "/maintenance/site", "maintenance", "paths="+berlinAtHQ, "at=00:00", "duration=24h")
		n.expect(time.Second, "hq", "hot [maintenance]")
		n.expect(0, "berlin", "hot")
		_, err := n.act("north", &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: "shelve", Until: "30s"})
		n.must(err)
		n.set("berlin", setpoint, "0")
		n.set("berlin", setpoint, "91")
		n.expect(time.Second, "hq", "hot [shelved]")
		n.expect(30*time.Second, "berlin", "hot")
		if got := n.get("berlin", setpoint); got != 91.0 {
			n.Errorf("a corrective action ran for a suppressed alert: the setpoint is %v", got)
		}
	})
}

func TestDefinitionsHaveTheRightsOfTheirAuthor(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "      /devices/hidden: {kind: simulator}", func(n *alertNetwork) {
		n.defineHot("carol@berlin", "on_raise=set {path}:setpoint 78")
		n.set("berlin", "/devices/hidden:setpoint", "91")
		n.set("berlin", setpoint, "91")
		a := n.expect(time.Second, "berlin", "hot")[0]
		if got := n.timeline("berlin", a.GetId()); !strings.Contains(got, "failed") || !strings.Contains(got, "operate is needed") {
			n.Errorf("the timeline is %s", got)
		}
		if _, err := n.at("carol@berlin").Tree.Set(context.Background(), &apiv1.SetRequest{Address: "/alerts/hot:principal"}); err == nil {
			n.Error("an author can be erased")
		}
		n.set("berlin", "/alerts/definition-failing:message", "{name} fails")
		n.set("berlin", "/alerts/author-left:enabled", "false")
		n.set("berlin", "/users/carol:enabled", "false")
		n.set("berlin", setpoint, "0")
		time.Sleep(time.Second)
		n.set("berlin", setpoint, "91")
		a = n.expect(62*time.Second, "berlin", "hot")[0]
		n.contains("the timeline without the author", n.timeline("berlin", a.GetId()), "skipped: the definition's author has left")
		n.authored("berlin", "stop", "carol")
		n.expect(62*time.Second, "berlin", "hot fails", "hot [unknown]")

		n.set("berlin", "/devices/hidden:setpoint", "0")
		n.set("berlin", "/alerts/hot:action_limit", "3") // the administrator takes it over
		var outcomes []any
		for range 2 {
			n.set("berlin", setpoint, "0")
			time.Sleep(time.Second)
			n.set("berlin", setpoint, "91")
			time.Sleep(time.Second)
			outcomes = append(outcomes, n.get("berlin", setpoint))
		}
		got := n.timeline("berlin", n.expect(0, "berlin", "hot")[0].GetId())
		if fmt.Sprint(outcomes) != "[78 91]" || !strings.Contains(got, "skipped: the limit of 3") {
			n.Errorf("the setpoints were %v, and the timeline is %s", outcomes, got)
		}
	})
}

func TestAlertStream(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		id := n.expect(time.Second, "hq", "hot")[0].GetId()
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		stream, err := n.at("viewer@hq").Alerts.WatchAlerts(ctx, &apiv1.WatchAlertsRequest{})
		n.must(err)
		defer stream.Close()
		if !stream.Receive() || !stream.Msg().GetSynced() || len(stream.Msg().GetAlerts()) != 1 {
			n.Fatalf("the stream begins with %v, %v", stream.Msg(), stream.Err())
		}
		_, err = n.at("berlin").Tree.Remove(ctx, &apiv1.RemoveRequest{Path: "/alerts/hot"})
		n.must(err)
		if !stream.Receive() || !slices.Equal(stream.Msg().GetClosed(), []string{id}) {
			n.Errorf("after the definition was removed it sends %v, %v", stream.Msg(), stream.Err())
		}
		if _, err = n.at("berlin").Tree.Remove(ctx, &apiv1.RemoveRequest{Path: "/alerts/link-down"}); err == nil {
			n.Error("a built-in definition can be removed")
		}
	})
}
