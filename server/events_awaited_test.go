package server

import (
	"context"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
)

// TestReadersWaitForContexts checks that an event that arrives before its context is delivered, and
// processed by rules, as an event of that context, with later events following it.
func TestReadersWaitForContexts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	berlin.device("/devices/pump")
	pump, _ := berlin.tree.Lookup(model.MustPath("/devices/pump"))
	hq.makeRule("pumps", map[string]any{"when": `name == "fail" && path.below("/sites/berlin")`, "message": "a pump has failed"})
	ctx, cancel := context.WithCancel(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}))
	told := make(chan *apiv1.TailResponse, 9)
	var tailing sync.WaitGroup
	tailing.Go(func() {
		_ = hq.api.TailTo(ctx, &apiv1.TailRequest{Filter: &apiv1.EventFilter{Name: "fail"}}, func(m *apiv1.TailResponse) error {
			told <- m
			return nil
		})
	})
	defer tailing.Wait()
	defer cancel()
	<-told // it has begun
	e := model.KeptEvent{Event: model.Event{Name: "fail", Source: "pump", Severity: model.SeverityInfo, Context: pump.ID}, Origin: berlin.ID(), Committed: 5}
	e.Position = model.Position{Epoch: model.Epoch{Ordinal: 1, Random: 1}, Number: 1}
	piece := eventlog.Piece{Events: []model.KeptEvent{e}}
	piece.EventSource, piece.First, piece.Last = e.Place().EventSource, 1, 1
	if err := hq.logs.All[model.LogEvent].Copy(t.Context(), []eventlog.Piece{piece}); err != nil {
		t.Fatal(err)
	}
	system, _ := hq.tree.Lookup(controller.SystemPath)
	if _, err := hq.logs.All[model.LogEvent].Add(t.Context(), system.ID, []model.Event{{Name: "fail", Severity: model.SeverityInfo}}, nil); err != nil {
		t.Fatal(err)
	}
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	var came []*apiv1.Event
	for _, want := range []string{"/sites/berlin/devices/pump", "/system"} {
		if len(came) == 0 {
			came = (<-told).GetEvents()
		}
		if came[0].GetPath() != want {
			t.Fatalf("in place of an event of %s: %v", want, came[0])
		}
		came = came[1:]
	}
	hq.until("the rule has found it", func() bool { return len(hq.found(model.LogEvent)) == 1 })
}

// TestContextsAreAwaitedOnce checks that readers wait for a context only as long as an event may
// precede it, by either clock, and do not wait again for one that never arrived.
func TestContextsAreAwaitedOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "hq")
	now := time.Now()
	a := eventrecorder.NewAwaited(n.env())
	a.Now = func() time.Time { return now }
	probe := model.NodeID{7}
	system, _ := n.tree.Lookup(controller.SystemPath)
	for _, c := range []struct {
		what    string
		event   model.Event
		origin  model.NodeID
		arrived time.Duration
		holds   bool
	}{
		{"of a context that is there", model.Event{Context: system.ID}, probe, 0, false},
		{"of none", model.Event{}, probe, 0, false},
		{"of a context of this node that is gone", model.Event{Context: model.ContextID{Node: n.ID(), Number: 999}}, n.ID(), 0, false},
		{"just now", model.Event{Context: model.ContextID{Node: probe, Number: 1}}, probe, -time.Second, true},
		{"long ago", model.Event{Context: model.ContextID{Node: probe, Number: 1}}, probe, -2 * eventrecorder.ContextWithin, false},
		{"again", model.Event{Context: model.ContextID{Node: probe, Number: 1}}, probe, -time.Second, false},
		{"before the clock went back", model.Event{Context: model.ContextID{Node: probe, Number: 2}}, probe, time.Hour, false},
	} {
		e := &model.KeptEvent{Event: c.event, Origin: c.origin, Key: model.EventKeyAt(model.TimeOf(now.Add(c.arrived)))}
		if a.Holds(e) != c.holds {
			t.Errorf("an event %s is waited for: %v", c.what, !c.holds)
		}
	}
}
