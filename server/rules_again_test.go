package server

import (
	"context"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/condition"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/correlation"
	"banyan/store/eventlog"
)

// idleRules drives the rules of a stopped node step by step, on the test's clock.
type idleRules struct {
	*correlation.RuleRunner
	t     testing.TB
	node  *Node
	later time.Duration // offset from the real clock
	taken chan struct{} // signals that an event "closed" has arrived and is blocked
	disk  chan struct{} // until this is closed
}

// idle stops the node, and opens it again without running it.
func (n *linkedNode) idle(name string) *idleRules {
	n.t.Helper()
	n.stop()
	node := n.openedAt(name, "127.0.0.1:0")
	n.t.Cleanup(func() { _ = node.Close() })
	r := &idleRules{node.correlation.NewRuleRunner(), n.t, node, 0, make(chan struct{}), make(chan struct{})}
	r.Now = func() time.Time { return time.Now().Add(r.later) }
	for _, log := range node.logs.All {
		log.To = r
	}
	return r
}

// Record writes at once.
func (r *idleRules) Record(_ context.Context, recording eventlog.Recording) (model.Position, error) {
	if e := recording.Events; len(e) == 1 && strings.HasSuffix(e[0].Message, "closed") {
		close(r.taken)
		<-r.disk
	}
	first, err := r.node.logs.All[recording.Log].Kept.Write([]*eventlog.Recording{&recording})
	if err != nil {
		return model.Position{}, err
	}
	return first[0], nil
}

func (r *idleRules) tells(path, text string) {
	c, _ := r.node.tree.Lookup(model.MustPath(path))
	event := model.Event{Name: "message", Severity: model.SeverityInfo, Message: text, Source: strings.Fields(text)[0]}
	if _, err := r.node.logs.All[model.LogEvent].Add(r.t.Context(), c.ID, []model.Event{event}, nil); err != nil {
		r.t.Error(err)
	}
}

// finds returns all findings, once the rules have processed every event.
func (r *idleRules) finds(when string, want ...string) []model.KeptEvent {
	r.t.Helper()
	if _, err := r.ReadOn(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
	found := (&linkedNode{t: r.t, Node: r.node}).found(model.LogEvent)
	var got []string
	for i := range found {
		got = append(got, found[i].Message)
	}
	if strings.Join(got, ", ") != strings.Join(want, ", ") {
		r.t.Errorf("%s: told are %q, not %q", when, got, want)
	}
	return found
}

func (r *idleRules) begins() {
	r.t.Helper()
	if err := r.Restore(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
}

// TestNobodyFellSilentWhileTheNodeWasAway checks that absence timers restart after the node was down,
// and that the resulting findings are marked as doubtful.
func TestNobodyFellSilentWhileTheNodeWasAway(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("silent", map[string]any{"when": `message.endsWith("beats")`, "unless": `message.endsWith("beats")`, "by": "source", "window": time.Minute, "message": "{source} is silent"})
	n.tells("/devices/hall", "pump beats", "fan beats")
	n.waits("/rules/silent:matched", is("2 good"))
	r := n.idle("berlin")
	r.later = 10 * time.Hour
	r.Away.Until = model.TimeOf(r.Now())
	r.begins()
	r.finds("when the node is back")
	r.later += 30 * time.Second
	r.finds("half a minute later")
	r.later += time.Minute
	for _, f := range r.finds("after a whole window", "fan is silent", "pump is silent") {
		if why := besides(&f); len(why) != 1 || why[0].Name != correlation.FieldProvisional || !strings.HasPrefix(why[0].Value.Text(), "this node was not running from ") {
			t.Errorf("%s is told with %v", f.Message, why)
		}
	}
}

// TestQuietHoursAreNoTimeAway checks that a node that crashes after hours without events counts as
// running until its last save of rule state.
func TestQuietHoursAreNoTimeAway(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.makeRule("open", map[string]any{"when": `message.endsWith("opened")`, "unless": `message.endsWith("shut")`, "window": time.Minute})
	r := n.idle("berlin")
	r.begins()
	r.later = 10 * time.Hour
	r.finds("while nothing happens")
	r.Save()
	now := r.Now
	r.RuleRunner = r.node.correlation.NewRuleRunner() // as after a crash
	r.Now, r.later = now, r.later+time.Minute
	r.Away.Until = model.TimeOf(r.Now())
	r.begins()
	r.finds("when the node is back")
	if away := time.Duration(r.Away.Until - r.Away.From); away < time.Minute || away > 2*time.Minute {
		t.Errorf("it was away for %s", away)
	}
}

// TestAbsenceWaitsForTheDisk: an event that came in time and waits for a slow disk has happened.
func TestAbsenceWaitsForTheDisk(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("open", map[string]any{"when": `message.endsWith("opened")`, "unless": `message.endsWith("closed")`, "by": "source", "window": time.Minute, "message": "{source} stays open"})
	r := n.idle("berlin")
	r.begins()
	r.tells("/devices/hall", "gate opened")
	r.finds("opened")
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.tells("/devices/hall", "gate closed")
	}()
	<-r.taken
	r.later = time.Hour
	r.finds("while it waits for the disk")
	close(r.disk)
	<-done
	r.finds("when it is there")
}

// TestFindingsAreKnownByWhatTheySay checks that findings are deduplicated by content. After a crash,
// rules repeat earlier findings, with different numbers if a device was removed since. Only new
// findings may be recorded.
func TestFindingsAreKnownByWhatTheySay(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	for _, name := range []string{"gone", "hall"} {
		n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/" + name), Kind: controller.KindFolder})
	}
	n.makeRule("each", map[string]any{"when": `name == "message" && path.below("/devices")`, "by": "source", "window": time.Hour, "message": "{source}"})
	n.remembered() // a node that stops before its rules have begun saves nothing
	n.stop()
	older := n.remembered()
	n.start("berlin")
	n.tells("/devices/gone", "a x", "b x")
	n.tells("/devices/hall", "c x")
	n.until("all are found", func() bool { return len(n.found(model.LogEvent)) == 3 })
	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/devices/gone")})
	r := n.idle("berlin")
	if err := os.WriteFile(r.File, older, 0o600); err != nil {
		t.Fatal(err)
	}
	r.begins()
	r.finds("after the crash", "a", "b", "c")
	r.tells("/devices/hall", "d x")
	r.tells("/devices/hall", "e x")
	found := r.finds("something new", "a", "b", "c", "d", "e")
	if last := correlation.NumberOf(&found[len(found)-1].Event); last != 5 {
		t.Errorf("the last one has the number %d", last)
	}
}

// TestRulesGoOnAfterACorrection: windows close on time again once a clock that was ahead is set back.
func TestRulesGoOnAfterACorrection(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	beats := `message.endsWith("beats")`
	n.makeRule("silent", map[string]any{"when": beats, "unless": beats, "by": "source", "window": time.Minute, "message": "{source} is silent"})
	r := n.idle("berlin")
	r.node.logs.All[model.LogEvent].Now = r.Now
	r.begins()

	r.later = 365 * 24 * time.Hour
	r.tells("/devices/hall", "pump beats")
	r.finds("a year ahead")

	r.later = 0
	r.tells("/devices/hall", "fan beats")
	r.finds("after the correction")
	r.later = 2 * time.Minute
	r.finds("after a whole window", "fan is silent")
}

// TestClockWasAhead checks that the doctor reports events with future timestamps, and that a search
// up to now still finds newer events.
func TestClockWasAhead(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("each", map[string]any{"when": `name == "message"`, "by": "source", "window": time.Hour, "message": "{source}"})
	r := n.idle("berlin")
	r.begins()
	log, ahead := r.node.logs.All[model.LogEvent], time.Hour
	log.Now = func() time.Time { return time.Now().Add(ahead) }
	r.tells("/devices/hall", "a x")
	ahead = 0
	r.tells("/devices/hall", "b x")
	if found := r.node.system.LogsFound(); len(found) != 1 || !strings.Contains(found[0].Detail, "ahead") {
		t.Errorf("the doctor says %v", found)
	}
	ask := auth.WithCaller(t.Context(), auth.Caller{Principal: administrator})
	answer, err := r.node.api.Search(ask, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Name: "message"}})
	if err != nil || len(answer.GetEvents()) != 2 {
		t.Errorf("%d of 2 events are found: %v", len(answer.GetEvents()), err)
	}
	tried := 0
	if _, err := r.node.correlation.TryOn(t.Context(), r.node.correlation.TriedOn(controller.Arguments{}), func(s *condition.Subject) {
		if s.Name == "message" {
			tried++
		}
	}); err != nil || tried != 2 {
		t.Errorf("a rule is tried on %d of 2 events: %v", tried, err)
	}
}

// TestRulesAdvanceAfterTheClockWasSetBack: rules see an event with the time of its arrival, but must
// resume from its stored key, which is later. Otherwise a pause makes them read the same events again.
func TestRulesAdvanceAfterTheClockWasSetBack(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("none", map[string]any{"when": `name == "other"`, "by": "source", "window": time.Hour, "message": "{source}"})
	r := n.idle("berlin")
	r.begins()
	r.finds("at the start")

	log, ahead := r.node.logs.All[model.LogEvent], time.Hour
	log.Now = func() time.Time { return time.Now().Add(ahead) }
	r.tells("/devices/hall", "a x")
	ahead = 0
	r.tells("/devices/hall", "b x")

	// A read that has taken more than a second pauses after its first event.
	for read, wantMore := range []bool{true, true, false} {
		delay := sync.OnceFunc(func() { time.Sleep(1100 * time.Millisecond) })
		r.Now = func() time.Time {
			delay()
			return time.Now()
		}
		if more, err := r.ReadOn(t.Context()); err != nil || more != wantMore {
			t.Fatalf("read %d of two events: more is %v, with the error %v", read+1, more, err)
		}
	}
}
