package server

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/replication"
	"banyan/store/eventlog"
)

// TestEventWaitsForItsContext checks that a remote event whose context has not arrived keeps its
// sequence number pending, but only for as long as the context may still arrive.
func TestEventWaitsForItsContext(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	probe := model.NodeID{7}
	piece := &eventlog.Piece{}
	piece.EventRange = model.EventRange{EventSource: model.EventSource{Origin: probe, Epoch: model.Epoch{Ordinal: 1, Random: 1}}, First: 1, Last: 9}
	add := func(number uint64, arrived time.Time, of model.ContextID) {
		e := model.KeptEvent{Key: model.EventKeyAt(model.TimeOf(arrived)), Origin: probe}
		e.Position.Number, e.Context, e.Severity = number, of, model.SeverityError
		piece.Events = append(piece.Events, e)
	}
	unknown := model.ContextID{Node: probe, Number: 3}
	add(2, time.Now(), model.ContextID{})
	add(5, time.Now(), unknown)
	add(7, time.Now().Add(-2*eventrecorder.ContextWithin), unknown)
	add(9, time.Now(), unknown)
	x := n.peers.ExportsOfEvents
	var settled []uint64
	for _, p := range x.Telling(&replication.EventExport{}).Told(t.Context(), piece) {
		if len(p.Events) > 0 {
			t.Fatal(p)
		}
		for number := p.First; number <= p.Last; number++ {
			settled = append(settled, number)
		}
	}
	if want := []uint64{1, 2, 3, 4, 6, 7, 8}; !slices.Equal(settled, want) {
		t.Errorf("settled are %d, not %d", settled, want)
	}
}

// TestNumbersAreSettledInTheEnd checks that events hidden from a consumer trigger no offer, but that
// their sequence numbers are still reported once the poll times out. Otherwise the consumer would
// count them as lost when they are dropped.
func TestNumbersAreSettledInTheEnd(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/links/berlin:state", is("up good"))
	if _, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/mounts/berlin"), Name: replication.SettingCopyEvents, Value: model.String(links.NothingShown)}); err != nil {
		t.Fatal(err)
	}
	x, q := berlin.peers.ExportsOfEvents, &linkv1.OfferEventsRequest{Logs: []*linkv1.LogWish{{Severity: uint32(model.SeverityWarning)}}}
	ask := func() *linkv1.LogOffer {
		t.Helper()
		answer, err := x.Offer(t.Context(), "hq", q)
		if err != nil {
			t.Fatal(err)
		}
		q.Epoch, q.Logs[0].At = answer.GetEpoch(), answer.GetLogs()[0].GetAt()
		return answer.GetLogs()[0]
	}
	for len(ask().GetRanges()) > 0 { // until the startup events are consumed
	}
	kept, err := berlin.logs.All[model.LogEvent].Add(t.Context(), model.ContextID{}, []model.Event{{Name: "quiet", Severity: model.SeverityDebug, Message: "nobody asked"}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	q.WaitNanoseconds = int64(100 * time.Millisecond)
	ranges := ask().GetRanges()
	if len(ranges) == 0 || ranges[len(ranges)-1].GetLast() < kept.First.Number {
		t.Errorf("event %d is not settled by %v", kept.First.Number, ranges)
	}
}

// TestProviderHearsWhatIsLost checks that the node that dropped events records once how many a
// consumer lost, and records further losses only after a delay.
func TestProviderHearsWhatIsLost(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/links/berlin:state", is("up good"))
	hq.set("/mounts/berlin", replication.SettingCopyEvents, model.String(links.NothingShown))
	x, log := berlin.peers.ExportsOfEvents, berlin.logs.All[model.LogEvent].Kept
	from := log.Last()
	for _, lost := range []uint64{0, 12, 12, 19} {
		if _, err := x.Offer(t.Context(), "hq", &linkv1.OfferEventsRequest{Logs: []*linkv1.LogWish{{Lost: lost}}}); err != nil {
			t.Fatal(err)
		}
	}
	page, err := log.Read(t.Context(), eventlog.Query{After: from, Wanted: func(e *model.KeptEvent) bool { return e.Name == replication.EventGap }})
	if err != nil || len(page.Events) != 1 {
		t.Fatalf("%v, %v", page.Events, err)
	}
	link, _ := berlin.tree.Lookup(model.MustPath("/links/hq"))
	if e := page.Events[0]; e.Context != link.ID || !strings.Contains(e.Message, "hq missed 12 events") {
		t.Errorf("%+v", e)
	}
}

// messagesNamed returns, in order, the messages of the events in a log that have the given name and
// words.
func (n *linkedNode) messagesNamed(name string, of model.Log, words eventlog.Words) string {
	n.t.Helper()
	page, err := n.logs.All[of].Kept.Read(context.Background(), eventlog.Query{Words: words, Wanted: func(e *model.KeptEvent) bool { return e.Name == name }})
	if err != nil {
		n.t.Fatal(err)
	}
	var all []string
	for i := range page.Events {
		all = append(all, page.Events[i].Message)
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// TestMountChoosesEvents checks that a mount's condition selects the events to copy, based on the
// fields that the provider exposes. Removing the condition copies the skipped events, without
// duplicates.
func TestMountChoosesEvents(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/pump"), Kind: "simulator"})
	hq.waits("/sites/berlin/devices/pump:state", is("ok good"))
	if _, err := hq.execute(router.Request{Op: controller.OpSet, Path: model.MustPath("/mounts/berlin"), Name: replication.SettingCopyWhere, Value: model.String("severty > 1")}); model.KindOf(err) != model.KindInvalid {
		t.Errorf("a wrong condition: %v", err)
	}
	wishes := func(where string) {
		t.Helper()
		hq.set("/mounts/berlin", replication.SettingCopyWhere, model.String(where))
	}
	seen := func(want string) {
		t.Helper()
		var got string
		hq.until("events come: "+want, func() bool {
			got = hq.messagesNamed("drip", model.LogEvent, nil)
			return len(got) >= len(want)
		})
		if got != want {
			t.Fatalf("hq has %q, not %q", got, want)
		}
	}
	wishes(`path.below("/devices") && fields.liters > 2`)
	pump, _ := berlin.tree.Lookup(model.MustPath("/devices/pump"))
	for i, text := range []string{"a", "b", "c", "d", "e"} {
		drip := model.Event{Name: "drip", Severity: model.SeverityError, Message: text, Fields: []model.Argument{{Name: "liters", Value: model.Int64(int64(i))}}}
		if _, err := berlin.logs.All[model.LogEvent].Add(t.Context(), pump.ID, []model.Event{drip}, nil); err != nil {
			t.Fatal(err)
		}
	}
	seen("d e")
	wishes(`fields.liters in [0, 4]`)
	seen("a d e")
	wishes("")
	seen("a b c d e")
}

// TestEventsOfTwoExports checks that events hidden by one export arrive through the other, whichever
// is asked first, as do events that an export exposes later.
func TestEventsOfTwoExports(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	berlin.set("/exports/hq", links.SettingPaths, model.String("/devices/a"))
	for _, name := range []string{"a", "b", "c"} {
		berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/" + name), Kind: "simulator"})
	}
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/exports/second"), Kind: controller.KindExport, Arguments: []model.Argument{
		textArgument("links", "hq"), textArgument("paths", "/devices/b"), textArgument("right", "view"),
	}})
	hq.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/mounts/second"), Kind: controller.KindMount, Arguments: []model.Argument{
		textArgument("link", "berlin"), textArgument("export", "second"), textArgument("path", "/second"),
	}})
	hq.waits("/second/devices/b:state", is("ok good"))
	comes := func(want string) {
		t.Helper()
		hq.until("events come: "+want, func() bool { return hq.messagesNamed("drip", model.LogEvent, nil) == want })
	}
	for _, name := range []string{"a", "b", "c"} {
		c, _ := berlin.tree.Lookup(model.MustPath("/devices/" + name))
		if _, err := berlin.logs.All[model.LogEvent].Add(t.Context(), c.ID, []model.Event{{Name: "drip", Severity: model.SeverityError, Message: name + "1"}, {Name: "drip", Severity: model.SeverityError, Message: name + "2"}}, nil); err != nil {
			t.Fatal(err)
		}
	}
	comes("a1 a2 b1 b2")
	berlin.set("/exports/second", links.SettingPaths, model.String("/devices/b,/devices/c"))
	comes("a1 a2 b1 b2 c1 c2")
}

// TestRemovedDeviceIsTold checks that a removed device's events still reach the node above, but only
// those that the export exposed.
func TestRemovedDeviceIsTold(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.set("/mounts/berlin", replication.SettingCopyEvents, model.String(links.NothingShown))
	berlin.set("/exports/hq", links.SettingPaths, model.String("/devices/pump,/devices/valve"))
	for _, name := range []string{"pump", "valve", "hidden"} {
		path := model.MustPath("/devices/" + name)
		berlin.must(router.Request{Op: controller.OpCreate, Path: path, Kind: controller.KindFolder})
		berlin.tells(path.String(), name)
		if name != "valve" {
			berlin.must(router.Request{Op: controller.OpRemove, Path: path})
		}
	}
	hq.set("/mounts/berlin", replication.SettingCopyEvents, model.String("info"))
	hq.until("all has come", func() bool { return strings.Contains(hq.messagesNamed("message", model.LogEvent, nil), "valve") })
	if came := hq.messagesNamed("message", model.LogEvent, nil); came != "pump valve" {
		t.Errorf("there are %q", came)
	}
}

// TestContextsMayComeAfterAnOutage checks that a mirror counts as incomplete while its link is down
// or catching up, and shortly after. Until then an event without a context is not classed as hidden,
// however old it is.
func TestContextsMayComeAfterAnOutage(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	in := hq.peers
	mount, _ := hq.tree.Lookup(model.MustPath("/mounts/berlin"))
	hq.until("the mount has caught up", func() bool {
		_, caught := in.Listed.Since(berlin.ID())
		return caught
	})
	telling := in.ExportsOfEvents.Telling(&replication.EventExport{})
	e := &model.KeptEvent{Key: model.EventKeyAt(model.TimeOf(time.Now().Add(-time.Hour))), Origin: berlin.ID()}
	e.Context = model.ContextID{Node: berlin.ID(), Number: 1 << 40}
	for _, c := range []struct {
		caught time.Duration // how long ago; 0 for not yet
		want   bool
	}{{0, true}, {time.Second, true}, {eventrecorder.ContextWithin + time.Second, false}} {
		var since time.Time
		if c.caught > 0 {
			since = time.Now().Add(-c.caught)
		}
		in.Listed.SetCaughtUp(mount.ID, since)
		if telling.Undecided(e) != c.want {
			t.Errorf("the mount had caught up %s ago: still open is %v", c.caught, !c.want)
		}
	}
	e.Key = model.EventKeyAt(model.TimeOf(time.Now().Add(time.Hour)))
	if telling.Undecided(e) {
		t.Error("an event from before a clock went back is waited for until it is as late again")
	}
}

// TestLinksOfOneExportAreTold checks that a link is notified of an event even if another link with
// the same export has already skipped it as not severe enough.
func TestLinksOfOneExportAreTold(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.set("/mounts/berlin", replication.SettingCopyEvents, model.String(links.NothingShown))
	x := berlin.peers.ExportsOfEvents
	e, err := x.Of("hq", "")
	if err != nil {
		t.Fatal(err)
	}
	at := uint64(0) // both get the same offer while no event arrives
	hears := func(link string, least model.Severity) bool {
		t.Helper()
		offer, _, err := x.OfferOf(t.Context(), e, link, &linkv1.LogWish{Severity: uint32(least), At: at}, false, false)
		if err != nil {
			t.Fatal(err)
		}
		at = offer.GetAt()
		return len(offer.GetRanges()) > 0
	}
	hq.until("what happens at the start is over", func() bool { return !hears("one", model.SeverityCritical) && !hears("other", model.SeverityError) })
	system, _ := berlin.tree.Lookup(controller.SystemPath)
	if _, err := berlin.logs.All[model.LogEvent].Add(t.Context(), system.ID, []model.Event{{Name: "loud", Severity: model.SeverityError}}, nil); err != nil {
		t.Fatal(err)
	}
	if hears("one", model.SeverityCritical) || !hears("other", model.SeverityError) {
		t.Error("the one that wants errors does not hear of one, or the other one does")
	}
}

// TestLongEventWithReference checks that a maximum-size event with a reference does not become too
// large when the mount path is prefixed.
func TestLongEventWithReference(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	r := &replication.Copying{Links: n.peers.Replication, Point: router.MountPoint{Path: model.MustPath("/sites/berlin")}}
	e := model.KeptEvent{Event: model.Event{Name: "message", Severity: model.SeverityError, Fields: []model.Argument{{Name: "at", Value: model.Ref(model.Address{Path: controller.SystemPath})}}}}
	for _, room := range []int{100, 0} {
		e := e
		e.Fields = slices.Clone(e.Fields)
		e.Raw = make([]byte, model.MaxEventBytes-e.Size()-room)
		r.Place(&e)
		to, inside := e.Fields[0].Value.Ref()
		if err := e.Validate(); err != nil || inside != (room > 0) || inside && to.Path != model.MustPath("/sites/berlin/system") {
			t.Errorf("with %d bytes of room it refers to %v: %v", room, to, err)
		}
	}
}

// TestLostAtOneMountOnly: what a provider has lost does not count as lost while another mount still brings it.
func TestLostAtOneMountOnly(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	in, of := n.peers, model.EventSource{Origin: model.NodeID{7}, Epoch: model.Epoch{Ordinal: 1, Random: 1}}
	offers := func(first, last uint64, lost bool) *replication.Copying {
		r := &replication.Copying{Links: in.Replication}
		for log, to := range n.logs.All {
			r.Logs[log] = &replication.CopiedLog{Copying: r, To: to, Wish: eventlog.Wish{Least: model.SeverityWarning}}
		}
		r.Logs[model.LogEvent].Offers = map[model.EventSource][]model.CountedRange{of: {{EventRange: model.EventRange{EventSource: of, First: first, Last: last, Lost: lost}}}}
		return r
	}
	one, other := offers(1, 100, true), offers(41, 100, false)
	in.Copies.Shown.Store(&[]*replication.Copying{one, other})
	log := one.Logs[model.LogEvent]
	if left := log.Nowhere(log.Offered()); len(left) != 1 || left[0].First != 1 || left[0].Last != 40 {
		t.Errorf("lost are %v", left)
	}
	other.Logs[model.LogEvent].Wish.Least = model.SeverityCritical
	if left := log.Nowhere(log.Offered()); len(left) != 1 || left[0].Last != 100 {
		t.Errorf("where the other mount brings the worst only, lost are %v", left)
	}
}

// TestConsumerTakesTurnsAtALog: while the event log is read for a consumer, its further questions for events wait, and those for alerts do not.
func TestConsumerTakesTurnsAtALog(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	hq.until("it is mounted", func() bool { return hq.has("/berlin/system") })
	x := berlin.peers.ExportsOfEvents
	e, err := x.Of("hq", "")
	if err != nil {
		t.Fatal(err)
	}
	for _, fetches := range []bool{false, true} {
		if _, err := e.EnterLog(t.Context(), replication.LogReader{Link: "hq", Log: linkv1.EventLog(model.LogEvent), Fetches: fetches}); err != nil {
			t.Fatal(err)
		}
	}
	ask := func(of model.Log, within time.Duration) (offer, fetch error) {
		ctx, cancel := context.WithTimeout(t.Context(), within)
		defer cancel()
		_, fetch = x.Fetch(ctx, "hq", &linkv1.FetchEventsRequest{Log: linkv1.EventLog(of)})
		_, _, offer = x.OfferOf(ctx, e, "hq", &linkv1.LogWish{Log: linkv1.EventLog(of)}, true, true)
		return offer, fetch
	}
	if offer, fetch := ask(model.LogEvent, 50*time.Millisecond); !errors.Is(offer, context.DeadlineExceeded) || !errors.Is(fetch, context.DeadlineExceeded) {
		t.Errorf("events: %v and %v", offer, fetch)
	}
	if err := errors.Join(ask(model.LogAlert, time.Minute)); err != nil {
		t.Errorf("alerts: %v", err)
	}
}

// TestRemovedExportsAreForgotten checks that removed exports leave no state behind about their
// offers.
func TestRemovedExportsAreForgotten(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	x, path := berlin.peers.ExportsOfEvents, model.MustPath("/exports/brief")
	for range 5 {
		berlin.must(router.Request{Op: controller.OpCreate, Path: path, Kind: controller.KindExport, Arguments: []model.Argument{textArgument("links", "hq"), textArgument("paths", "/system")}})
		if _, err := x.Of("hq", "brief"); err != nil {
			t.Fatal(err)
		}
		berlin.must(router.Request{Op: controller.OpRemove, Path: path})
	}
	if x.Cached() > 2 {
		t.Errorf("%d exports are known, where one is left and one was the last to go", x.Cached())
	}
}
