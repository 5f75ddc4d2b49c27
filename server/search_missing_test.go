package server

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/search"
	"banyan/server/internal/federation/links"
	"banyan/store/eventlog"
)

// TestSearchEndsInTime checks that a search over a silent connection returns at its timeout with the
// replicated events, and names the nodes behind that connection.
func TestSearchEndsInTime(t *testing.T) {
	needs.Time(t)
	useShortBeat(t)
	// Not parallel: it has a time limit of a second or two.
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.set("/links/berlin", links.SettingBeat, model.Duration(10*time.Second)) // else the link counts as cut before the time is over
	berlin.waits("/links/hq:detection", is("20s good"))
	hq.waits("/links/berlin:detection", is("20s good"))
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	system, _ := berlin.tree.Lookup(model.MustPath("/system"))
	if _, err := berlin.logs.All[model.LogEvent].Add(t.Context(), system.ID, []model.Event{
		{Name: "drip", Severity: model.SeverityError, Message: "copied"}, {Name: "drip", Severity: model.SeverityDebug, Message: "not copied"},
	}, nil); err != nil {
		t.Fatal(err)
	}
	hq.until("the event is copied", func() bool { return hq.messagesNamed("drip", model.LogEvent, nil) == "copied" })
	ask := func(within time.Duration) (*apiv1.SearchResponse, time.Duration) {
		t.Helper()
		began := time.Now()
		q := &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Name: "drip"}, Timeout: within.String()}
		answer, err := hq.api.Search(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), q)
		if err != nil {
			t.Fatal(err)
		}
		return answer, time.Since(began)
	}
	if answer, _ := ask(10 * time.Second); len(answer.GetEvents()) != 2 || len(answer.GetMissing()) > 0 || answer.GetEvents()[0].GetKey() == "" || answer.GetEvents()[1].GetKey() != "" {
		t.Errorf("while all is well: %v", answer)
	}
	berlin.call("/links/hq", links.FunctionRehearse, textArgument("what", "block=out"), model.Argument{Name: "for", Value: model.Duration(time.Minute)})
	const within = 3 * time.Second // less than the default timeout
	answer, took := ask(within)
	if took > within+time.Second {
		t.Errorf("an answer within %s came after %s", within, took)
	}
	if m := answer.GetMissing(); len(answer.GetEvents()) != 1 || len(m) != 1 || m[0].GetName() != "berlin" || m[0].GetPath() != "/sites/berlin" || m[0].GetReason() != "timeout" || m[0].GetKnown() != hq.newestOf(administrator, berlin) {
		t.Errorf("over a silent line: %v", answer)
	}
	s, _, _, err := hq.api.NewSearch(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), &apiv1.SearchRequest{})
	if err != nil {
		t.Fatal(err)
	}
	for _, looked := range []bool{true, false} { // at the copies
		if known := s.Dated(t.Context(), map[model.NodeID]*search.MissingNode{berlin.ID(): {}}, nil, looked)[0].Known; (known > 0) != looked {
			t.Errorf("copies were looked at: %v, and events are known until %s", looked, known)
		}
	}
}

// newestOf returns the commit time of a node's newest event that a user may read here.
func (n *linkedNode) newestOf(who access.Principal, of *linkedNode) string {
	n.t.Helper()
	page, err := n.api.Read(auth.WithCaller(context.Background(), auth.Caller{Principal: who}), &apiv1.ReadRequest{
		Filter: &apiv1.EventFilter{Where: "node == '" + of.ID().String() + "'"}, Newest: true, Limit: 1,
	})
	if err != nil || len(page.GetEvents()) != 1 {
		n.t.Fatalf("the newest event of %s: %v, %v", of.cfg.Name, page, err)
	}
	return page.GetEvents()[0].GetCommitted()
}

// TestMissingTellsOfNothingHidden checks that the time up to which a missing node's events are known
// comes from events that the caller may see, even if the node in between has newer ones.
func TestMissingTellsOfNothingHidden(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	berlin.device("/devices/a")
	berlin.device("/devices/b")
	linkUp(berlin, north, "berlin", "/berlin", "view")
	linkUp(north, hq, "north", "/north", "view")
	hq.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/eve"), Kind: controller.KindUser, Arguments: []model.Argument{
		{Name: auth.SettingPassword, Value: model.String("correct horse")}, {Name: auth.SettingRules, Value: auth.RulesValue([]access.Rule{rule("/north/berlin/devices/a", model.RightView), rule("/north/system", model.RightView)})},
	}})
	hq.waits("/north/berlin/devices/b:state", is("ok good"))
	berlin.drips("/devices/a", model.SeverityError)
	berlin.drips("/devices/b", model.SeverityError)
	hq.until("both are copied", func() bool { return hq.messagesNamed("drip", model.LogEvent, nil) == "x x" })
	berlin.stop()
	north.waits("/links/berlin:state", func(v string) bool { return v != "up good" })
	eve := auth.Principal("eve", "hq")
	answer, err := hq.api.Search(auth.WithCaller(t.Context(), auth.Caller{Principal: eve}), &apiv1.SearchRequest{})
	if err != nil {
		t.Fatal(err)
	}
	if m := answer.GetMissing(); len(m) != 1 || m[0].GetKnown() != hq.newestOf(eve, berlin) || m[0].GetKnown() == hq.newestOf(administrator, berlin) {
		t.Errorf("%v are missing, and eve may see events until %s", m, hq.newestOf(eve, berlin))
	}
}

// TestSearchOutlivesRetention checks that events that their owner has dropped are found in remaining
// copies, and are counted once together with the owner's.
func TestSearchOutlivesRetention(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	system, _ := berlin.tree.Lookup(model.MustPath("/system"))
	log := berlin.logs.All[model.LogEvent]
	drip := func(severity model.Severity) {
		t.Helper()
		var events []model.Event
		for range 12 {
			events = append(events, model.Event{Name: "drip", Severity: severity, Message: strings.Repeat("water ", 20_000)})
		}
		if _, err := log.Add(t.Context(), system.ID, events, nil); err != nil {
			t.Fatal(err)
		}
	}
	ask := auth.WithCaller(t.Context(), auth.Caller{Principal: administrator})
	count := func() uint64 {
		t.Helper()
		counted, err := hq.api.Count(ask, &apiv1.CountRequest{Filter: &apiv1.EventFilter{Name: "drip"}})
		if err != nil || len(counted.GetMissing()) > 0 {
			t.Fatal(counted, err)
		}
		return counted.GetTotal()
	}
	drip(model.SeverityError)
	hq.until("all are copied", func() bool {
		page, err := hq.logs.All[model.LogEvent].Kept.Read(t.Context(), eventlog.Query{Wanted: func(e *model.KeptEvent) bool { return e.Name == "drip" }})
		return err == nil && len(page.Events) == 12
	})
	for range 2 { // the first begins the next file, the second drops the one before
		time.Sleep(10 * time.Millisecond) // age counts only time that has really passed
		if err := log.Kept.Tend(t.Context(), model.TimeOf(time.Now()), eventlog.Retention{Age: time.Millisecond, Bytes: 1}); err != nil {
			t.Fatal(err)
		}
	}
	if page, err := log.Kept.Read(t.Context(), eventlog.Query{Wanted: func(e *model.KeptEvent) bool { return e.Name == "drip" }}); err != nil || len(page.Events) != 0 {
		t.Fatalf("berlin has %d events still, %v", len(page.Events), err)
	}
	if got := count(); got != 12 {
		t.Errorf("%d events count where 12 were copied", got)
	}
	drip(model.SeverityDebug)
	drip(model.SeverityError)
	if got := count(); got != 36 {
		t.Errorf("%d events count, and not 12 that are copied and 24 that are there", got)
	}
	found, q := 0, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Name: "drip"}, Newest: true}
	for page := 0; page == 0 || q.GetAfter() != ""; page++ {
		answer, err := hq.api.Search(ask, q)
		if err != nil {
			t.Fatal(err)
		}
		found += len(answer.GetEvents())
		q.After = answer.GetCursor()
	}
	if found != 36 {
		t.Errorf("%d events are found, and not 36", found)
	}
}

// TestSearchAsksForWhatIsSeen checks that a node is queried only for the subtree that the caller may
// see, if there is a single one.
func TestSearchAsksForWhatIsSeen(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "configure")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	for i, c := range []struct {
		rules []access.Rule
		want  string
	}{
		{[]access.Rule{rule("/**", model.RightView)}, "/"},
		{[]access.Rule{rule("/sites/berlin/devices/**", model.RightView)}, "/devices"},
		{[]access.Rule{rule("/sites/*/events/alerts", model.RightView)}, "/events/alerts"},
		{[]access.Rule{rule("/sites/berlin/devices/**", model.RightView), rule("/sites/berlin/system", model.RightView)}, "/"},
		{[]access.Rule{rule("/system", model.RightView)}, "nobody is asked"},
	} {
		name := "user-" + strconv.Itoa(i)
		hq.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/users/" + name), Kind: controller.KindUser, Arguments: []model.Argument{
			{Name: auth.SettingPassword, Value: model.String("correct horse")}, {Name: auth.SettingRules, Value: auth.RulesValue(c.rules)},
		}})
		s, _, _, err := hq.api.NewSearch(auth.WithCaller(t.Context(), auth.Caller{Principal: auth.Principal(name, "hq")}), &apiv1.SearchRequest{})
		if err != nil {
			t.Fatal(err)
		}
		got := "nobody is asked"
		for _, m := range hq.peers.Search(s) {
			got = m.Request().GetPath()
		}
		if got != c.want {
			t.Errorf("%v: berlin is asked for %s, not %s", c.rules, got, c.want)
		}
	}
}

// TestOnePersonLeavesRoom checks that a user over the per-user limit of concurrent searches waits for
// their own searches, while other users do not wait.
func TestOnePersonLeavesRoom(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	of := func(person string) *search.Query {
		t.Helper()
		s, _, _, err := n.api.NewSearch(auth.WithCaller(t.Context(), auth.Caller{Principal: auth.Principal(person, "berlin")}), &apiv1.SearchRequest{})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	for range search.MostOfPerson {
		if err := of("eve").Reading.Enter(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if err := of("eve").Reading.Enter(over); err == nil {
		t.Error("one person searches without end")
	}
	bob := of("bob").Reading
	if err := bob.Enter(t.Context()); err != nil {
		t.Fatal(err)
	}
	bob.Leave()
	if len(n.searcher.Searching) != search.MostOfPerson {
		t.Errorf("%d search, and not %d", len(n.searcher.Searching), search.MostOfPerson)
	}
}
