package server

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/peering"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/search"
	"banyan/server/internal/federation/links"
)

// drips appends errors, which are copied, and others, which are not, to a device.
func (n *linkedNode) drips(device string, severities ...model.Severity) {
	n.t.Helper()
	c, there := n.tree.Lookup(model.MustPath(device))
	if !there {
		n.t.Fatalf("there is no %s", device)
	}
	var events []model.Event
	for _, severity := range severities {
		events = append(events, model.Event{Name: "drip", Severity: severity, Message: "x"})
	}
	if _, err := n.logs.All[model.LogEvent].Add(context.Background(), c.ID, events, nil); err != nil {
		n.t.Fatal(err)
	}
}

// dripping searches and counts all drip events, and returns both totals and the nodes missing from
// each.
func (n *linkedNode) dripping(q *apiv1.EventFilter, timeout string) (found, counted int, missing []string) {
	n.t.Helper()
	q.Name = "drip"
	ask := auth.WithCaller(context.Background(), auth.Caller{Principal: administrator})
	answer, err := n.api.Search(ask, &apiv1.SearchRequest{Filter: q, Timeout: timeout})
	if err != nil {
		n.t.Fatal(err)
	}
	count, err := n.api.Count(ask, &apiv1.CountRequest{Filter: q, Timeout: timeout})
	if err != nil {
		n.t.Fatal(err)
	}
	for _, m := range answer.GetMissing() {
		missing = append(missing, m.GetName()+" "+m.GetPath())
	}
	if len(count.GetMissing()) != len(missing) {
		missing = append(missing, fmt.Sprintf("and to a count %v", count.GetMissing()))
	}
	return len(answer.GetEvents()), int(count.GetTotal()), missing
}

func (n *linkedNode) device(path string) {
	n.t.Helper()
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath(path), Kind: "simulator", Arguments: []model.Argument{{Name: "poll_interval", Value: model.Duration(time.Hour)}}})
}

// TestExportSpeaksForItself checks that a node that answers for one export but is too busy for
// another counts as missing for what only the latter shows.
func TestExportSpeaksForItself(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	berlin.device("/devices/a")
	berlin.device("/devices/b")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	hq.waits("/berlin/devices/b:state", is("ok good"))
	berlin.drips("/devices/b", model.SeverityError, model.SeverityError, model.SeverityDebug)
	hq.until("errors are copied", func() bool { return hq.messagesNamed("drip", model.LogEvent, nil) == "x x" })
	berlin.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/exports/hq"), Name: links.SettingPaths, Value: model.String("/devices/a")})
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/exports/second"), Kind: controller.KindExport, Arguments: []model.Argument{textArgument("links", "hq"), textArgument("paths", "/devices/b")}})
	hq.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/mounts/second"), Kind: controller.KindMount, Arguments: []model.Argument{
		textArgument("link", "berlin"), textArgument("export", "second"), textArgument("path", "/second"),
	}})
	hq.until("both are mounted", func() bool {
		return hq.has("/berlin/devices/a") && hq.has("/second/devices/b") && !hq.has("/berlin/devices/b")
	})
	hq.until("both feeds are up", func() bool { // a mount that came before its export is withdrawn until then
		status, _ := hq.peers.Hub.Status("berlin")
		return len(status.Feeds) == 2 && status.State == peering.StateUp
	})
	if found, counted, missing := hq.dripping(&apiv1.EventFilter{}, ""); found != 3 || counted != 3 || len(missing) > 0 {
		t.Errorf("while all is well %d are found and %d counted, missing are %v", found, counted, missing)
	}
	e, err := berlin.peers.ExportsOfEvents.Of("hq", "second")
	if err != nil {
		t.Fatal(err)
	}
	for range search.MostOfConsumer {
		e.SearchesOf("hq").Reading[0] <- struct{}{}
	}
	if found, counted, missing := hq.dripping(&apiv1.EventFilter{}, "1s"); found != 2 || counted != 2 || len(missing) != 1 || missing[0] != "berlin /second/devices/b" {
		t.Errorf("of 3 events, 2 of them copied, %d are found and %d counted, missing are %v", found, counted, missing)
	}
}

// TestConsumersSearchByThemselves checks that a consumer that has used up its concurrency or capacity
// does not affect another consumer of the same export.
func TestConsumersSearchByThemselves(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	north, south, berlin := makeNode(t, "north"), makeNode(t, "south"), makeNode(t, "berlin")
	berlin.device("/devices/a")
	berlin.drips("/devices/a", model.SeverityDebug, model.SeverityDebug, model.SeverityDebug)
	linkUp(berlin, north, "berlin", "/berlin", "view")
	linkUp(berlin, south, "berlin", "/berlin", "view")
	berlin.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/exports/both"), Kind: controller.KindExport, Arguments: []model.Argument{textArgument("links", "north,south"), textArgument("paths", "/devices/a")}})
	x := berlin.peers.ExportsOfEvents
	e, err := x.Of("north", "both")
	if err != nil {
		t.Fatal(err)
	}
	finds := func(link string, within time.Duration, want int) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), within)
		defer cancel()
		answer, err := x.Search(ctx, link, &linkv1.SearchRequest{
			Export: "both", Path: "/", Called: "/", Name: "drip", Limit: 10, Principal: &linkv1.Principal{Person: "alice"}, TimeoutNanoseconds: int64(within),
		})
		if found, _ := proto.ToFound(answer.GetFound()); len(found) != want {
			t.Errorf("%s finds %d, not %d: %v", link, len(found), want, err)
		}
	}
	busy := e.SearchesOf("north")
	busy.Gathered.Add(search.MostGatheredForConsumer)
	finds("north", time.Minute, 1)
	if left := busy.Gathered.Load() - search.MostGatheredForConsumer; left != 0 {
		t.Errorf("%d bytes are held after the search", left)
	}
	for range search.MostAsked {
		busy.Asked.Turn[0] <- struct{}{}
	}
	finds("north", 50*time.Millisecond, 0)
	busy.Asked.Waiting.Add(search.MostAsked)
	if _, err := x.Search(t.Context(), "north", &linkv1.SearchRequest{Export: "both"}); model.KindOf(err) != model.KindExhausted {
		t.Errorf("one more than may wait: %v", err)
	}
	finds("south", time.Minute, 3)
}

// TestWayShowsPart has two routes to a node. The one that shows all of it is down, and the other
// answers for the part that it shows.
func TestWayShowsPart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, south, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "south"), makeNode(t, "berlin")
	berlin.device("/devices/a")
	berlin.device("/devices/b")
	linkUp(berlin, north, "berlin", "/berlin", "view")
	linkUp(north, hq, "north", "/north", "view")
	hq.waits("/north/berlin/devices/b:state", is("ok good"))
	berlin.drips("/devices/b", model.SeverityError, model.SeverityError, model.SeverityDebug, model.SeverityDebug, model.SeverityDebug)
	berlin.drips("/devices/a", model.SeverityDebug)
	hq.until("errors are copied", func() bool { return hq.messagesNamed("drip", model.LogEvent, nil) == "x x" })
	linkUp(berlin, south, "berlin", "/berlin", "view")
	berlin.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/exports/south"), Name: links.SettingPaths, Value: model.String("/devices/a")})
	linkUp(south, hq, "south", "/south", "view")
	hq.until("all is mounted", func() bool {
		return hq.has("/north/berlin/devices/b") && hq.has("/south/berlin/devices/a") && !hq.has("/south/berlin/devices/b")
	})
	if found, counted, missing := hq.dripping(&apiv1.EventFilter{}, ""); found != 6 || counted != 6 || len(missing) > 0 {
		t.Errorf("while all is well %d are found and %d counted, missing are %v", found, counted, missing)
	}
	for where, want := range map[string]int{`path.below("/south")`: 1, `path.below("/north")`: 6, `path == "/north/berlin/devices/b"`: 5} {
		if found, counted, _ := hq.dripping(&apiv1.EventFilter{Where: where}, ""); found != want || counted != want {
			t.Errorf("%s: %d are found and %d counted, not %d", where, found, counted, want)
		}
	}
	north.stop()
	hq.waits("/links/north:state", func(v string) bool { return v != "up good" })
	if found, counted, missing := hq.dripping(&apiv1.EventFilter{}, ""); found != 3 || counted != 3 || len(missing) != 2 || missing[0] != "north /north" || missing[1] != "berlin /north/berlin" {
		t.Errorf("of 2 copies, 1 event that south shows and 3 others %d are found and %d counted, missing are %v", found, counted, missing)
	}
}

// TestWhoHasCopiesIsMissingToo checks that nodes with copies answer for an offline node. Those that
// had no time to search their copies are listed as missing, although their own events were not
// requested.
func TestWhoHasCopiesIsMissingToo(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	berlin.device("/devices/a")
	linkUp(berlin, north, "berlin", "/berlin", "view")
	linkUp(north, hq, "north", "/north", "view")
	hq.waits("/north/berlin/devices/a:state", is("ok good"))
	berlin.stop()
	north.waits("/links/berlin:state", func(v string) bool { return v != "up good" })
	look := func(want ...string) {
		t.Helper()
		if _, _, missing := hq.dripping(&apiv1.EventFilter{Path: "/north/berlin/devices"}, "500ms"); !slices.Equal(missing, want) {
			t.Errorf("%q are missing, and not %q", missing, want)
		}
	}
	look("berlin /north/berlin/devices")
	e, err := north.peers.ExportsOfEvents.Of("hq", "hq")
	if err != nil {
		t.Fatal(err)
	}
	for range search.MostOfConsumer {
		e.SearchesOf("hq").Reading[0] <- struct{}{}
	}
	look("berlin /north/berlin/devices", "north /north/berlin/devices")
	for range search.MostSearches {
		hq.searcher.Searching <- struct{}{}
	}
	look("berlin /north/berlin/devices", "hq /north/berlin/devices", "north /north/berlin/devices")
}

// TestNodeSpeaksForItsMount checks that a node's report about other nodes counts only if they are
// mounted below it.
func TestNodeSpeaksForItsMount(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin, munich := makeNode(t, "hq"), makeNode(t, "berlin"), makeNode(t, "munich")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	linkUp(munich, hq, "munich", "/munich", "view")
	hq.waits("/berlin/system:name", is("berlin good"))
	hq.waits("/munich/system:name", is("munich good"))
	munich.drips("/system", model.SeverityError)
	hq.until("it is copied", func() bool { return hq.messagesNamed("drip", model.LogEvent, nil) == "x" })
	s, _, _, err := hq.api.NewSearch(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), &apiv1.SearchRequest{})
	if err != nil {
		t.Fatal(err)
	}
	of := model.EventSource{Origin: munich.ID()}
	for source := range hq.logs.All[model.LogEvent].Kept.Sources() {
		if source.Origin == munich.ID() {
			of = source
		}
	}
	r, parts := search.Responses{Here: search.SearchAnswered, Mounts: hq.peers.Search(s)}, make([]search.CountedPart, 2)
	for i, m := range r.Mounts {
		if m.Outcome = linkv1.SearchOutcome_SEARCH_OUTCOME_DOWN; m.Point.Link == "berlin" {
			m.Outcome, m.Nodes = search.SearchAnswered, map[model.NodeID]linkv1.SearchOutcome{berlin.ID(): search.SearchAnswered, munich.ID(): search.SearchAnswered}
			parts[i].Sources = map[model.EventSource]uint64{of: 0}
		}
	}
	if missing, _ := s.Missing(t.Context(), &r, nil); len(missing) != 1 || missing[0].Node != munich.ID() {
		t.Errorf("berlin says that munich has answered, and missing are %v", missing)
	}
	if told := r.Answered((*search.Mount).Owns); !told[berlin.ID()] || told[munich.ID()] {
		t.Errorf("what berlin says of munich is told on: %v", told)
	}
	var all search.Tally
	left := (&search.Census{Query: s}).Leftover(r.Mounts, parts)
	if _, err := left.Count(t.Context(), &all); err != nil || len(all.Counts) == 0 {
		t.Errorf("berlin says to have counted munich's events, and of the copies %v are counted, %v", all.Counts, err)
	}
	if _, told := left.Sources(false, false)[of]; told {
		t.Error("what berlin says to have counted of munich is told on")
	}
	for i, m := range r.Mounts {
		if parts[i].Sources = nil; m.Point.Link == "munich" {
			parts[i].Sources = map[model.EventSource]uint64{of: 5}
		}
	}
	if got := (&search.Census{Query: s}).Leftover(r.Mounts, parts).ShareOf(of); got != (search.Share{Below: 5}) {
		t.Errorf("munich has counted from number 5 on, and what is left is looked at one by one: %+v", got)
	}
}

// TestConditionOnPathsGoesDown checks that a condition on paths applies to the paths as the caller
// sees them, even if the node in between exports only part of a mount.
func TestConditionOnPathsGoesDown(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	berlin.device("/devices/a")
	berlin.device("/devices/b")
	linkUp(berlin, north, "berlin", "/sites/berlin", "view")
	linkUp(north, hq, "north", "/north", "view")
	north.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/exports/hq"), Name: links.SettingRoot, Value: model.String("/sites/berlin/devices")})
	hq.waits("/north/a:state", is("ok good"))
	hq.waits("/north/b:state", is("ok good"))
	berlin.drips("/devices/a", model.SeverityDebug, model.SeverityDebug)
	berlin.drips("/devices/b", model.SeverityDebug)
	for where, want := range map[string]int{`path.below("/north/a")`: 2, `path.below("/north/b")`: 1, `path.below("/north")`: 3, `path.below("/sites")`: 0, `message != "path"`: 3} {
		if found, counted, missing := hq.dripping(&apiv1.EventFilter{Where: where}, ""); found != want || counted != want || len(missing) > 0 {
			t.Errorf("%s: %d are found and %d counted, not %d, missing are %v", where, found, counted, want, missing)
		}
	}
}

// TestNarrowedExportCountsCopies checks that copied events still count after the provider stops
// exporting them.
func TestNarrowedExportCountsCopies(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	berlin.device("/devices/a")
	linkUp(berlin, hq, "berlin", "/berlin", "view")
	hq.waits("/berlin/devices/a:state", is("ok good"))
	berlin.drips("/devices/a", model.SeverityError, model.SeverityError, model.SeverityCritical, model.SeverityDebug)
	hq.until("errors are copied", func() bool { return hq.messagesNamed("drip", model.LogEvent, nil) == "x x x" })
	for _, least := range []string{"critical", links.NothingShown} {
		berlin.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/exports/hq"), Name: links.SettingEvents, Value: model.String(least)})
		hq.until("berlin answers with events="+least, func() bool { // a link can begin anew when an export changes
			found, counted, missing := hq.dripping(&apiv1.EventFilter{}, "")
			return len(missing) == 0 && found == 3 && counted == 3
		})
		if found, counted, _ := hq.dripping(&apiv1.EventFilter{Severity: "critical"}, ""); found != 1 || counted != 1 {
			t.Errorf("of 1 critical copy %d are found and %d counted while events=%s are shown", found, counted, least)
		}
	}
}
