package eventlog

import (
	"math/rand/v2"
	"slices"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/store"
)

// fetch copies everything that from offers into to, in pieces of random length and order and with
// some repeats, as over an unreliable link.
func fetch(t *testing.T, random *rand.Rand, from, to *eventLog, least model.Severity, most int) {
	t.Helper()
	fetchWished(t, random, from, to, Wish{Least: least}, most)
}

// fulfils evaluates the tests' conditions on events, as a provider does.
func fulfils(where string, e *model.KeptEvent) bool {
	switch where {
	case "even":
		return e.Position.Number%2 == 0
	case "third":
		return e.Position.Number%3 == 0
	}
	return true
}

func fetchWished(t *testing.T, random *rand.Rand, from, to *eventLog, wish Wish, most int) {
	t.Helper()
	least := wish.Least
	for round := 0; ; round++ {
		from.compactSome()
		offers, _, err := from.Offers(t.Context(), least, 0)
		if err != nil {
			t.Fatal(err)
		}
		missing := to.Missing(offers, wish, nil)
		if len(missing) == 0 {
			return
		}
		if round > 10_000 {
			t.Fatalf("still missing are %v", missing)
		}
		m := missing[random.IntN(len(missing))]
		piece := &Piece{CountedRange: m}
		if !m.Lost {
			if m.Last > m.First && random.IntN(2) == 0 {
				m.First += random.Uint64N(m.Last - m.First)
			}
			if piece, err = from.Range(t.Context(), m.EventRange, most); err != nil {
				t.Fatal(err)
			}
			if piece == nil {
				continue // it was dropped, as the next offers will say
			}
			piece.Events = slices.DeleteFunc(piece.Events, func(e model.KeptEvent) bool { return !fulfils(wish.Where, &e) })
		}
		for range 1 + random.IntN(2) {
			r := &Recording{Arrived: arrival, Pieces: []Piece{*piece}}
			if _, err := r.Validate(); err != nil {
				t.Fatal(err)
			}
			if _, err := to.Write([]*Recording{r}); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// TestEventsThroughTiers checks that the events of three nodes reach a fourth exactly once over two
// routes, across restarts and dropped segments, first for one severity and then for all. Received,
// skipped and lost events must add up to those accepted.
func TestEventsThroughTiers(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	open := func(node byte) *eventLog {
		return openEventsOf(t, openNode(t, store.Config{Dir: t.TempDir(), Node: model.NodeID{node}}), Config{SegmentBytes: 64 << 10, BlockRows: 100})
	}
	site, left, right, top := open(1), open(2), open(3), open(4)
	accepted, severities := 0, []model.Severity{0}
	append := func() {
		for range 1 + random.IntN(5) {
			events := sampleEvents(1+random.IntN(300), accepted, site.node.NewID())
			for i := range events {
				events[i].Severity = model.Severity(1 + random.IntN(6))
				severities = slices.Insert(severities, len(severities), events[i].Severity)
			}
			accepted += len(events)
			site.mustWrite(events...)
			if err := site.Tend(t.Context(), arrival, Retention{}); err != nil {
				t.Fatal(err)
			}
		}
	}
	for round := range 8 {
		append()
		least := model.SeverityError
		if round > 3 {
			least = model.SeverityDebug // everything, past and future
		}
		fetch(t, random, site, left, least, 20_000)
		if round%2 == 0 {
			fetch(t, random, site, right, model.SeverityDebug, 5_000)
		}
		fetch(t, random, left, top, least, 30_000)
		fetch(t, random, right, top, least, 30_000)
		switch random.IntN(3) {
		case 0:
			site = reopenAs(site)
		case 1:
			top = reopenAs(top)
		}
	}
	check := func(l *eventLog, lost int) {
		t.Helper()
		seen := map[uint64]bool{}
		for _, k := range l.all(Query{}) {
			if k.Origin != (model.NodeID{1}) || seen[k.Position.Number] {
				t.Fatalf("event %v of %v is there twice", k.Position, k.Origin)
			}
			seen[k.Position.Number] = true
		}
		if len(seen)+lost != accepted {
			t.Errorf("%d events and %d lost ones of %d", len(seen), lost, accepted)
		}
	}
	fetch(t, random, site, right, model.SeverityDebug, 5_000)
	fetch(t, random, right, top, model.SeverityDebug, 5_000)
	check(left, 0)
	check(top, 0)

	// The site forgets what nobody has fetched.
	before := accepted
	for range 40 {
		append()
	}
	site.writing.Lock()
	for len(site.segments) > 2 {
		if err := site.drop(site.segments[0]); err != nil {
			t.Fatal(err)
		}
	}
	site.writing.Unlock()
	fetch(t, random, site, left, model.SeverityDebug, 20_000)
	fetch(t, random, left, top, model.SeverityDebug, 20_000)
	for name, l := range map[string]*eventLog{"left": left, "top": top} {
		lost := 0
		gaps, err := l.Gaps(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, gap := range gaps {
			lost += int(gap.Last - gap.First + 1)
			var were model.SeverityCounts
			for _, severity := range severities[gap.First : gap.Last+1] {
				were[severity]++
			}
			if gap.Severities != were {
				t.Errorf("%s: events %d to %d were lost, of the severities %v, not %v", name, gap.First, gap.Last, were, gap.Severities)
			}
			if gap.After == 0 || gap.Before < gap.After {
				t.Errorf("%s: events %d to %d were lost between %s and %s", name, gap.First, gap.Last, gap.After, gap.Before)
			}
		}
		if l.Lost(nil) != uint64(lost) {
			t.Errorf("%s: %d are lost, not %d", name, lost, l.Lost(nil))
		}
		if lost == 0 || lost > accepted-before {
			t.Errorf("%s knows of %d lost events", name, lost)
		}
		check(l, lost)
	}
}

func reopenAs(l *eventLog) *eventLog {
	l.node.t.Helper()
	id := l.Log.node
	if err := l.Close(); err != nil {
		l.node.t.Fatal(err)
	}
	if err := l.node.Close(); err != nil {
		l.node.t.Fatal(err)
	}
	return openEventsOf(l.node.t, openNode(l.node.t, store.Config{Dir: l.node.cfg.Dir, Node: id}), l.cfg)
}

// TestNextNodeHasLess checks that a node that wants more than the node below has copied gets what is
// available, and the rest once that node has it.
func TestNextNodeHasLess(t *testing.T) {
	needs.Time(t)
	random := rand.New(rand.NewPCG(1, 0))
	open := func(node byte) *eventLog {
		return openEventsOf(t, openNode(t, store.Config{Dir: t.TempDir(), Node: model.NodeID{node}}), Config{SegmentBytes: 64 << 10})
	}
	probe, site, top := open(1), open(2), open(3)
	events := sampleEvents(600, 0, probe.node.NewID())
	for i := range events {
		events[i].Severity = model.Severity(1 + i%6)
	}
	probe.mustWrite(events...)
	for _, step := range []struct {
		least model.Severity // that the site copies
		want  int
	}{{model.SeverityError, 200}, {model.SeverityWarning, 300}, {model.SeverityCritical, 300}, {model.SeverityDebug, 600}} {
		fetch(t, random, probe, site, step.least, 5_000)
		fetch(t, random, site, top, model.SeverityDebug, 5_000)
		seen := map[uint64]bool{}
		for _, e := range top.all(Query{}) {
			seen[e.Position.Number] = true
		}
		if all := len(top.all(Query{})); all != step.want || len(seen) != all {
			t.Errorf("with %s and above at the site there are %d of %d events at the top, %d different ones", step.least, all, step.want, len(seen))
		}
	}
}

// TestWishesThatChange has two tiers repeatedly change their event filters, by severity and by
// condition. Each time they must have every matching event of the tier below exactly once, across
// restarts too.
func TestWishesThatChange(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	open := func(node byte) *eventLog {
		return openEventsOf(t, openNode(t, store.Config{Dir: t.TempDir(), Node: model.NodeID{node}}), Config{SegmentBytes: 64 << 10})
	}
	probe, site, top := open(1), open(2), open(3)
	numbered := 0
	draw := func() Wish {
		return Wish{Least: model.Severity(1 + random.IntN(6)), Where: []string{"", "even", "third"}[random.IntN(3)]}
	}
	has := func(l *eventLog) map[uint64]model.KeptEvent {
		t.Helper()
		here := map[uint64]model.KeptEvent{}
		for _, e := range l.all(Query{}) {
			if _, twice := here[e.Position.Number]; twice {
				t.Fatalf("event %d is there twice", e.Position.Number)
			}
			here[e.Position.Number] = e
		}
		return here
	}
	for round := range 14 {
		events := sampleEvents(1+random.IntN(200), numbered, probe.node.NewID())
		for i := range events {
			events[i].Severity = model.Severity(1 + random.IntN(6))
		}
		numbered += len(events)
		probe.mustWrite(events...)
		wishes := [2]Wish{draw(), draw()}
		if round > 11 { // in the end all of them
			wishes = [2]Wish{}
		}
		t.Logf("%d events, wishes %v", numbered, wishes)
		tiers := []*eventLog{probe, site, top}
		for i, wish := range wishes {
			fetchWished(t, random, tiers[i], tiers[i+1], wish, 5_000)
			above := has(tiers[i+1])
			for number, e := range has(tiers[i]) {
				if _, there := above[number]; !there && e.Severity >= wish.Least && fulfils(wish.Where, &e) {
					t.Fatalf("tier %d lacks event %d", i+1, number)
				}
			}
		}
		if random.IntN(3) == 0 {
			site = reopenAs(site)
		}
	}
	if n := len(has(top)); n != numbered {
		t.Errorf("in the end there are %d of %d", n, numbered)
	}
}
