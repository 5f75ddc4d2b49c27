package server

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/condition"
	"banyan/internal/ruleevent"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/correlation"
	"banyan/server/internal/events/rules"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/replication"
	"banyan/store/eventlog"
)

// makeRule creates a rule; settings are NAME=TEXT, numbers and durations as what they are.
func (n *linkedNode) makeRule(name string, settings map[string]any) {
	n.t.Helper()
	q := router.Request{Op: controller.OpCreate, Path: model.MustPath("/rules/" + name), Kind: correlation.KindRule}
	for name, v := range settings {
		a := model.Argument{Name: name}
		switch v := v.(type) {
		case string:
			a.Value = model.String(v)
		case int:
			a.Value = model.Int64(int64(v))
		case time.Duration:
			a.Value = model.Duration(v)
		}
		q.Arguments = append(q.Arguments, a)
	}
	n.must(q)
	n.waits("/rules/"+name+":state", is("active good"))
}

// tells appends events to a device of this node.
func (n *linkedNode) tells(path string, messages ...string) {
	n.t.Helper()
	c, there := n.tree.Lookup(model.MustPath(path))
	if !there {
		n.t.Fatal("there is no", path)
	}
	var happened []model.Event
	for _, text := range messages {
		happened = append(happened, model.Event{Name: "message", Severity: model.SeverityInfo, Message: text, Source: strings.Fields(text)[0]})
	}
	if _, err := n.logs.All[model.LogEvent].Add(n.t.Context(), c.ID, happened, nil); err != nil {
		n.t.Fatal(err)
	}
}

// found returns the findings of this node's rules.
func (n *linkedNode) found(in model.Log) []model.KeptEvent {
	n.t.Helper()
	page, err := n.logs.All[in].Kept.Read(n.t.Context(), eventlog.Query{Limit: 100_000, Wanted: func(e *model.KeptEvent) bool { return e.Name == ruleevent.Incident }})
	if err != nil {
		n.t.Fatal(err)
	}
	return page.Events
}

// remembered returns the saved state of this node's rules.
func (n *linkedNode) remembered() (state []byte) {
	n.t.Helper()
	n.until("rules have begun", func() bool {
		var err error
		state, err = os.ReadFile(filepath.Join(n.dir, "rules.state"))
		return err == nil
	})
	return state
}

// TestFindingLeadsToItsEvents checks that many events that are not replicated become one finding at
// the node above, from which authorized users can fetch them.
func TestFindingLeadsToItsEvents(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	berlin.makeRule("guesses", map[string]any{
		"when": `name == "message"`, "pattern": `password for (?P<user>\w+) from (?P<address>\S+)`, "by": "address", "count": 3, "window": time.Minute,
		"message": "{count} wrong passwords from {address}",
	})
	berlin.tells("/devices/hall", "a wrong password for root from 10.0.0.9", "b wrong password for root from 10.0.0.8", "c hello", "a wrong password for adm from 10.0.0.9",
		"c wrong password for x from 10.0.0.9")
	hq.until("the finding is at hq", func() bool { return len(hq.found(model.LogEvent)) == 1 })
	hq.until("the rule is at hq, since its events can overtake it", func() bool { return hq.has("/sites/berlin/rules/guesses") })
	at := hq.found(model.LogEvent)[0]
	if at.Message != "3 wrong passwords from 10.0.0.9" || at.Count != 3 || at.Severity != model.SeverityWarning {
		t.Errorf("%+v", at)
	}
	behind := hq.call("/sites/berlin/rules/guesses", correlation.FunctionBehind, textArgument("position", at.Position.String()))["events"].Table()
	var texts []string
	for _, row := range behind.Rows {
		texts = append(texts, row[4].String()+" "+row[6].Text())
	}
	want := []string{"a wrong password for root from 10.0.0.9", "a wrong password for adm from 10.0.0.9", "c wrong password for x from 10.0.0.9"}
	for i := range want {
		want[i] = "/sites/berlin/devices/hall " + want[i]
	}
	if !slices.Equal(texts, want) {
		t.Errorf("behind it are %q", texts)
	}
	if _, err := hq.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/sites/berlin/rules/guesses"), Name: correlation.FunctionBehind, Arguments: []model.Argument{textArgument("position", "1-1:3")}}); err == nil {
		t.Error("a position at which nothing was found leads somewhere")
	}
}

// TestFindingsAreKeptOnce checks that the log has every finding exactly once, whenever rule state was
// last saved and wherever the node stopped.
func TestFindingsAreKeptOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	draw := seedtest.Rand(t)
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	set := map[string]map[string]any{
		"often": {"when": `name == "message"`, "by": "source", "count": 3, "window": time.Hour, "message": "{source}"},
		"loud":  {"when": `name == "message" && message.contains("!")`, "by": "message", "count": 2, "window": time.Hour, "message": "{message}", "log": "alert"},
	}
	for name, settings := range set {
		n.makeRule(name, settings)
	}
	state := filepath.Join(n.dir, "rules.state")
	older := n.remembered()
	for range 8 {
		var messages []string
		for range 200 {
			messages = append(messages, fmt.Sprintf("h%d x%d%s", draw.IntN(300), draw.IntN(200), []string{"", "!"}[draw.IntN(2)]))
		}
		n.tells("/devices/hall", messages...)
		if draw.IntN(2) == 0 {
			n.until("rules have seen it", func() bool { return len(n.found(model.LogEvent)) == len(n.oracle("often")) })
		}
		n.stop()
		if draw.IntN(3) > 0 { // as after a kill: unsaved state is lost
			if err := os.WriteFile(state, older, 0o600); err != nil {
				t.Fatal(err)
			}
		} else {
			older = n.remembered()
		}
		n.start("berlin")
	}
	for name, log := range map[string]model.Log{"often": model.LogEvent, "loud": model.LogAlert} {
		want := n.oracle(name)
		n.until("all is found that "+name+" finds", func() bool { return len(n.found(log)) >= len(want) })
		var got []string
		for _, e := range n.found(log) {
			got = append(got, e.Message)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%s has found %d, and should have %d", name, len(got), len(want))
		}
	}
}

// TestRulesEndBeforeTheyBegin checks that stopping a node while its rules replay the log leaves their
// saved state unchanged.
func TestRulesEndBeforeTheyBegin(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("each", map[string]any{"when": `name == "message"`})
	remembered := n.remembered()
	n.tells("/devices/hall", "a")
	r := n.correlation.NewRuleRunner()
	r.File = filepath.Join(t.TempDir(), "rules.state")
	if err := os.WriteFile(r.File, remembered, 0o600); err != nil {
		t.Fatal(err)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if err := r.Run(over); err != nil {
		t.Error(err)
	}
	if after, err := os.ReadFile(r.File); err != nil || !bytes.Equal(after, remembered) {
		t.Errorf("what rules remember was changed: %v", err)
	}
}

// TestRulesGoOnBehindDamage checks that rules restart after the damaged part if the log is damaged
// where they would resume.
func TestRulesGoOnBehindDamage(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("each", map[string]any{"when": `name == "message"`, "by": "source", "message": "{source}"})
	n.tells("/devices/hall", slices.Repeat([]string{"long " + strings.Repeat("water ", 20_000)}, 12)...)
	n.remembered() // a node that stops before its rules have begun saves nothing
	n.stop()
	older := n.remembered()
	n.start("berlin")
	if err := n.logs.All[model.LogEvent].Kept.Tend(t.Context(), model.TimeOf(time.Now()), eventlog.Retention{Bytes: 1}); err != nil {
		t.Fatal(err)
	}
	n.tells("/devices/hall", "behind")
	n.stop()
	first := filepath.Join(n.dir, "events", "00000001.db")
	db, err := sql.Open("sqlite3", first)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.Exec("UPDATE words SET text = x'00'"); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(db.Close(), os.WriteFile(filepath.Join(n.dir, "rules.state"), older, 0o600)); err != nil {
		t.Fatal(err)
	}
	n.start("berlin")
	from := n.logs.All[model.LogEvent].Kept.Last()
	n.until("they go on", func() bool {
		n.tells("/devices/hall", "new") // the first ones may come before they begin
		page, err := n.logs.All[model.LogEvent].Kept.Read(t.Context(), eventlog.Query{After: from, Wanted: func(e *model.KeptEvent) bool { return e.Name == ruleevent.Incident && e.Message == "new" }})
		return err == nil && len(page.Events) > 0
	})
}

// TestManyFindingsAtOnce has thousands of sources fall silent at once, as when a connection fails.
// All findings must be recorded, although they exceed one log batch.
func TestManyFindingsAtOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("silent", map[string]any{"when": "true", "unless": `message.endsWith("back")`, "by": "source", "window": time.Second, "message": strings.Repeat("long ", 800) + "{source}"})
	const sources = 3000
	var messages []string
	for i := range sources {
		messages = append(messages, fmt.Sprintf("s%d is there", i))
	}
	n.tells("/devices/hall", messages...)
	n.until("each is told", func() bool { return len(n.found(model.LogEvent)) >= sources })
}

// TestListOfRulesShowsNoMoreThanReading checks that the list of rules does not reveal what an export
// hides of a rule.
func TestListOfRulesShowsNoMoreThanReading(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	berlin.makeRule("secret", map[string]any{"when": `message.contains("canary")`})
	list := func() string { // nothing while the link is not up
		answer, err := hq.execute(router.Request{Op: controller.OpCall, Path: model.MustPath("/sites/berlin/rules"), Name: correlation.FunctionRules})
		if err != nil {
			return ""
		}
		return fmt.Sprint(answer.Results[0].Value.Table().Rows)
	}
	hq.until("it is shown", func() bool { return strings.Contains(list(), "canary") })
	berlin.set("/exports/hq", links.SettingShows, model.String("functions"))
	hq.until("it is hidden", func() bool {
		return strings.Contains(list(), "secret") && !strings.Contains(list(), "canary") && !strings.Contains(list(), correlation.RuleActive)
	})
}

// TestLateEventsAreUnderstood checks that events arriving after an outage are evaluated as if they
// had been on time. New findings are recorded once, and earlier ones are not repeated.
func TestLateEventsAreUnderstood(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	n := makeNode(t, "hq")
	settings := map[string]any{"when": `name == "fail"`, "by": "source", "count": 3, "window": time.Minute, "message": "{source}"}
	n.makeRule("late", settings)
	settings["late"] = correlation.LateIgnore
	n.makeRule("deaf", settings)
	probe := model.EventSource{Origin: model.NodeID{7}, Epoch: model.Epoch{Ordinal: 1, Random: 1}}
	before := model.TimeOf(time.Now().Add(-time.Hour))
	number := uint64(0)
	comes := func(seconds ...int) { // the newest piece first, as after an outage
		piece := eventlog.Piece{}
		piece.EventSource, piece.First = probe, number+1
		for _, second := range seconds {
			number++
			e := model.KeptEvent{Origin: probe.Origin, Position: model.Position{Epoch: probe.Epoch, Number: number}, Committed: before + model.Time(second)*1e9}
			e.Name, e.Severity, e.Source = "fail", model.SeverityInfo, fmt.Sprint("s", second/1000)
			piece.Events = append(piece.Events, e)
		}
		piece.Last = number
		if err := n.logs.All[model.LogEvent].Copy(t.Context(), []eventlog.Piece{piece}); err != nil {
			t.Fatal(err)
		}
	}
	comes(1010, 1020, 1130, 1140)
	comes(40, 1030, 90, 65)
	n.until("both are found", func() bool { return len(n.found(model.LogEvent)) == 2 })
	comes(1015, 2001, 2002, 2003)
	n.until("the third one is, too", func() bool { return len(n.found(model.LogEvent)) == 3 })
	var all []string
	for _, e := range n.found(model.LogEvent) {
		all = append(all, fmt.Sprintf("%s %d %d-%d %v", e.Message, e.Count, int64(e.First-before)/1e9, int64(e.Last-before)/1e9, besides(&e)))
		behind := n.call("/rules/late", correlation.FunctionBehind, textArgument("position", e.Position.String()))["events"].Table()
		if want := map[string]int{"s0": 3, "s1": 4, "s2": 3}[e.Message]; len(behind.Rows) != want { // s1 got one more event after its finding was recorded
			t.Errorf("%s leads to %d events, not %d", e.Message, len(behind.Rows), want)
		}
	}
	if want := "s0 3 40-90 [{late true}] s1 3 1010-1030 [{late true}] s2 3 2001-2003 [{late true}]"; strings.Join(all, " ") != want {
		t.Errorf("found are %s", strings.Join(all, " "))
	}
}

// TestLookAtLateEventsEndsWithTheNode checks that stopping the node cancels a rule's scan of its
// earlier findings.
func TestLookAtLateEventsEndsWithTheNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "hq")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.tells("/devices/hall", "a x")
	stopping, stop := context.WithCancel(t.Context())
	stop()
	past := correlation.RulePast{Findings: n.logs.All[model.LogEvent].Kept, Rule: &rules.Rule{}}
	if err := past.Told(stopping, 0, func(*model.KeptEvent) bool { return true }); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// TestAbsenceIsDoubted checks that an absence finding is marked as doubtful while a node that may
// have the event is offline, and is revoked if the event turns up.
func TestAbsenceIsDoubted(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	useShortBeat(t)
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	hq.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	hq.makeRule("open", map[string]any{"when": `message.endsWith("opened")`, "unless": `message.endsWith("closed")`, "by": "source", "window": time.Second, "message": "{source} stays open"})
	hq.waits("/links/berlin:state", is("up good"))
	hq.tells("/devices/hall", "gate opened", "door opened", "door closed")
	hq.until("it is told", func() bool { return len(hq.found(model.LogEvent)) == 1 })
	berlin.stop()
	hq.until("the link is down", func() bool { return !strings.HasPrefix(hq.read("/links/berlin:state"), "up") })
	hq.tells("/devices/hall", "gate opened")
	hq.until("it is told again", func() bool { return len(hq.found(model.LogEvent)) == 2 })
	var all []string
	for _, e := range hq.found(model.LogEvent) {
		all = append(all, fmt.Sprint(e.Message, besides(&e)))
	}
	if want := "gate stays open[] gate stays open[{provisional missing berlin}]"; strings.Join(all, " ") != want {
		t.Errorf("told are %s", strings.Join(all, " "))
	}
	closed := hq.found(model.LogEvent)[1]
	closed.Origin, closed.Position, closed.Committed = model.NodeID{7}, model.Position{Epoch: model.Epoch{Ordinal: 1, Random: 1}, Number: 1}, closed.First+1e6
	closed.Event = model.Event{Name: "message", Severity: model.SeverityInfo, Source: "gate", Message: "gate closed"}
	piece := eventlog.Piece{Events: []model.KeptEvent{closed}}
	piece.EventSource, piece.First, piece.Last = model.EventSource{Origin: closed.Origin, Epoch: closed.Position.Epoch}, 1, 1
	if err := hq.logs.All[model.LogEvent].Copy(t.Context(), []eventlog.Piece{piece}); err != nil {
		t.Fatal(err)
	}
	hq.until("it is revoked", func() bool {
		page, err := hq.logs.All[model.LogEvent].Kept.Read(t.Context(), eventlog.Query{Wanted: func(e *model.KeptEvent) bool { return e.Name == ruleevent.Revoked }})
		return err == nil && len(page.Events) == 1 && rules.Corrects(&page.Events[0].Event, hq.found(model.LogEvent)[1].Position)
	})
}

// TestAbsentNodes checks that exactly the nodes whose events may be missing count as absent,
// including distant and lagging ones.
func TestAbsentNodes(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	useShortBeat(t)
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	linkUp(berlin, north, "berlin", "/berlin", "view")
	linkUp(north, hq, "north", "/north", "view")
	hq.waits("/north/berlin/system:name", is("berlin good"))
	var events *replication.CopiedLog
	for _, r := range hq.peers.Copies.Running {
		events = r.Logs[model.LogEvent]
	}
	absent := func(why string, behind time.Time, want ...string) {
		t.Helper()
		hq.until(why, func() bool {
			events.SetBehindSince(behind)
			return slices.Equal(hq.peers.Absent(), want)
		})
	}
	absent("all are there", time.Time{})
	absent("the newest events of north are on their way", time.Now())
	absent("north is behind", time.Now().Add(-2*rules.Slack), "north")
	berlin.stop()
	absent("berlin is down", time.Time{}, "north")
}

// TestLagOfEvents checks that events count as lagging while any older than the newest are missing.
func TestLagOfEvents(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	useShortBeat(t)
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	var log *replication.CopiedLog
	for _, r := range hq.peers.Copies.Running {
		log = &replication.CopiedLog{Copying: r, To: r.Logs[model.LogEvent].To, Wish: eventlog.Wish{Least: model.SeverityDebug}}
	}
	source := model.EventSource{Origin: berlin.ID(), Epoch: model.Epoch{Ordinal: 99, Random: 1}}
	for _, c := range []struct {
		offered [][2]uint64
		behind  bool
	}{{nil, false}, {[][2]uint64{{1, 10}}, false}, {[][2]uint64{{1, 10}, {20, 30}}, true}, {[][2]uint64{{1, 2 * replication.CopiesAtOnce}}, true}, {nil, false}} {
		log.Offers = map[model.EventSource][]model.CountedRange{}
		for _, n := range c.offered {
			log.Offers[source] = append(log.Offers[source], model.CountedRange{EventRange: model.EventRange{EventSource: source, First: n[0], Last: n[1]}})
		}
		if _, _, err := log.Missing(t.Context(), nil); err != nil || (log.Lag() > 0) != c.behind {
			t.Errorf("%v: behind for %s, %v", c.offered, log.Lag(), err)
		}
	}
	look := func(when string, behind bool) {
		t.Helper()
		if _, _, err := log.Missing(t.Context(), nil); err != nil || (log.Lag() > 0) != behind {
			t.Errorf("%s: behind for %s, %v", when, log.Lag(), err)
		}
	}
	log.Lose()
	look("nobody knows what there is", true)
	if err := log.Hear(&linkv1.LogOffer{}, true); err != nil {
		t.Fatal(err)
	}
	look("there is nothing", false)
	log.Offers[source] = []model.CountedRange{{EventRange: model.EventRange{EventSource: source, First: 8, Last: 10}}}
	look("one has just come", false)
	log.Owed[source] = 8
	look("one came before it was heard again", true)
	log.Owed[source] = 0
	look("it may have been on its way", false)
	log.Passed.By([]model.EventRange{{EventSource: source, First: 8, Last: 10}}, model.Errorf(model.KindCorrupt, "it cannot be read"))
	look("it cannot be read", true)
	log.Passed.Ranges = nil
	look("it is asked for again", true)
	log.Offers[source] = nil
	look("it is offered no more", false)
}

// TestSlowRuleIsStopped checks that a rule whose pattern takes milliseconds per event is stopped with
// a reason. The others continue, and it runs again once it is changed.
func TestSlowRuleIsStopped(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("slow", map[string]any{"when": "true", "pattern": "(?:x?){900}$"})
	n.makeRule("quick", map[string]any{"when": `message.endsWith("!")`, "message": "quick"})
	long := "x " + strings.Repeat("x", 8000)
	n.until("it is stopped", func() bool {
		n.tells("/devices/hall", slices.Repeat([]string{long}, 100)...)
		return strings.HasPrefix(n.read("/rules/slow:state"), correlation.RuleStopped)
	})
	if detail := n.read("/rules/slow:detail"); !strings.Contains(detail, "for each event, which is too long") {
		t.Error(detail)
	}
	n.tells("/devices/hall", "now!")
	n.until("the other one goes on", func() bool { // the slow one may have found something before
		return slices.ContainsFunc(n.found(model.LogEvent), func(e model.KeptEvent) bool { return e.Message == "quick" })
	})
	n.set("/rules/slow", correlation.SettingPattern, model.String("^x"))
	n.waits("/rules/slow:state", is("active good"))
}

// besides returns the fields of a finding that follow its single grouping field, without its number.
func besides(f *model.KeptEvent) []model.Argument {
	return slices.DeleteFunc(slices.Clone(f.Fields[1:]), func(a model.Argument) bool {
		return rules.IsAbout(a.Name) && a.Name != rules.FieldLate && a.Name != rules.FieldCorrects
	})
}

// oracle is what a rule finds in the whole log, read at once.
func (n *linkedNode) oracle(name string) (messages []string) {
	n.t.Helper()
	c, _ := n.tree.Lookup(model.MustPath("/rules/" + name))
	rule, _, err := correlation.RuleOf(c.ID, c.SettingNamed)
	if err != nil {
		n.t.Fatal(err)
	}
	var engine rules.Engine
	if err := engine.Set([]rules.Rule{rule}); err != nil {
		n.t.Fatal(err)
	}
	page, err := n.logs.All[model.LogEvent].Kept.Read(n.t.Context(), eventlog.Query{Limit: 100_000})
	if err != nil {
		n.t.Fatal(err)
	}
	for i := range page.Events {
		engine.Observe(&condition.Subject{KeptEvent: &page.Events[i]})
	}
	for _, f := range engine.Findings() {
		messages = append(messages, f.Message)
	}
	slices.Sort(messages)
	return messages
}

func TestFindingsThatLateEventsCannotCorrectAreAGap(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	n := makeNode(t, "hq")
	n.makeRule("late", map[string]any{"when": `name == "fail"`, "by": "source", "count": 3, "window": 10 * time.Minute, "message": "{source}"})
	log := n.logs.All[model.LogEvent]
	probe := model.EventSource{Origin: model.NodeID{7}, Epoch: model.Epoch{Ordinal: 1, Random: 1}}
	before := model.TimeOf(time.Now().Add(-24 * time.Hour))
	number := uint64(0)
	comes := func(from, until time.Duration) {
		piece := eventlog.Piece{}
		piece.EventSource, piece.First = probe, number+1
		for at := from; at < until; at += time.Minute {
			number++
			e := model.KeptEvent{Origin: probe.Origin, Position: model.Position{Epoch: probe.Epoch, Number: number}, Committed: before + model.Time(at)}
			e.Name, e.Severity, e.Source = "fail", model.SeverityInfo, "door"
			piece.Events = append(piece.Events, e)
		}
		piece.Last = number
		if err := log.Copy(t.Context(), []eventlog.Piece{piece}); err != nil {
			t.Fatal(err)
		}
	}

	comes(0, 20*time.Hour)
	n.until("it is found", func() bool { return len(n.found(model.LogEvent)) == 1 })
	if gaps := log.Outages(); len(gaps) > 0 {
		t.Fatalf("a finding that was counted in full has the gaps %v", gaps)
	}
	var sent time.Time
	n.until("the gap is marked", func() bool {
		if time.Since(sent) > 5*time.Second { // one that comes before the first review has ended is reviewed with all the others
			comes(19*time.Hour+time.Second, 19*time.Hour+time.Minute)
			sent = time.Now()
		}
		return len(log.Outages()) == 1
	})
	if gap := log.Outages()[0]; gap.Reason != "late" || !gap.Overlaps(before+model.Time(19*time.Hour), 0) || gap.From < before+model.Time(18*time.Hour) {
		t.Errorf("the gap is %+v", gap)
	}
}
