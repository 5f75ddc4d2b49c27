package eventlog

import (
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// dropAllButNewest begins a segment and drops all before it.
func (l *eventLog) dropAllButNewest() {
	l.node.t.Helper()
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.startSegment(l.node.t.Context()); err != nil {
		l.node.t.Fatal(err)
	}
	for len(l.segments) > 1 {
		if err := l.drop(l.segments[0]); err != nil {
			l.node.t.Fatal(err)
		}
	}
}

// TestIsolatedEventsAreDroppedAsOne checks that rare selected events among many unselected ones are
// dropped as a single range, however many there are, and even if an earlier drop left many ranges.
func TestIsolatedEventsAreDroppedAsOne(t *testing.T) {
	l := openEvents(t, Config{})
	of := model.EventSource{Origin: model.NodeID{9}, Epoch: model.Epoch{Ordinal: 1, Random: 1}}
	next := uint64(1)
	hear := func(events int) {
		t.Helper()
		r := &Recording{Arrived: arrival}
		for range events {
			e := model.KeptEvent{Event: sampleEvents(1, 0, model.ContextID{})[0], Committed: arrival}
			e.Severity, e.Position.Number = model.SeverityWarning, next+4
			p := Piece{Events: []model.KeptEvent{e}}
			p.EventSource, p.First, p.Last, p.Least = of, next, next+9, model.SeverityWarning
			r.Pieces, next = append(r.Pieces, p), next+10
		}
		if _, err := l.Write([]*Recording{r}); err != nil {
			t.Fatal(err)
		}
	}
	told := func() (ranges []model.EventRange) {
		offers, _, err := l.Offers(t.Context(), model.SeverityWarning, 0)
		if err != nil {
			t.Fatal(err)
		}
		for i := range offers {
			if offers[i].EventSource == of {
				ranges = append(ranges, offers[i].EventRange)
			}
		}
		return ranges
	}
	for range 2 {
		hear(3000)
		l.dropAllButNewest()
		ranges := told()
		if len(ranges) != 2 || !ranges[0].Lost || ranges[0].First != 1 || ranges[0].Last != next-6 || ranges[1].Lost {
			t.Fatalf("%d ranges are told: %v", len(ranges), ranges[:min(len(ranges), 5)])
		}
		l = l.reopen()
	}
}

// TestMoreThatCameLaterStays copies the severe events first and the others later. After the segment
// with the severe ones is dropped, a node above gets all the others and learns of each dropped one.
func TestMoreThatCameLaterStays(t *testing.T) {
	needs.Time(t)
	for _, wish := range []Wish{{Least: model.SeverityError}, {Where: "third"}} {
		random, probe, site, top := tiers(t, 60) // every third is an error or worse
		fetchWished(t, random, probe, site, wish, 20_000)
		first := len(site.all(Query{}))
		site.writing.Lock()
		if err := site.startSegment(t.Context()); err != nil {
			t.Fatal(err)
		}
		site.writing.Unlock()
		fetch(t, random, probe, site, model.SeverityDebug, 20_000)
		site.writing.Lock()
		if err := site.drop(site.segments[0]); err != nil {
			t.Fatal(err)
		}
		site.writing.Unlock()
		fetch(t, random, site, top, model.SeverityDebug, 20_000)
		if n := len(top.all(Query{})); first != 20 || n != 40 || top.Lost(nil) != 20 {
			t.Errorf("%v: of 60 events %d came first, of which the node above has lost %d; it has %d", wish, first, top.Lost(nil), n)
		}
	}
}

// TestMoreThatCameLaterStaysOverDrops does the same with the severe events copied newest first, so
// that the remaining events lie between an earlier drop and this one.
func TestMoreThatCameLaterStaysOverDrops(t *testing.T) {
	random, probe, site, top := tiers(t, 60) // every third is an error or worse
	for _, least := range []model.Severity{model.SeverityError, model.SeverityDebug} {
		for _, first := range []uint64{31, 1} {
			of := model.EventRange{EventSource: model.EventSource{Origin: probe.Log.node, Epoch: probe.epoch}, First: first, Last: first + 29, Least: least}
			piece, err := probe.Range(t.Context(), of, 1<<20)
			if err != nil || piece == nil || piece.First != of.First || piece.Last != of.Last {
				t.Fatalf("%v of %v: %v", piece, of, err)
			}
			if _, err := site.Write([]*Recording{{Arrived: arrival, Pieces: []Piece{*piece}}}); err != nil {
				t.Fatal(err)
			}
			site.writing.Lock()
			if err := site.startSegment(t.Context()); err != nil {
				t.Fatal(err)
			}
			site.writing.Unlock()
		}
	}
	site.writing.Lock()
	for range 2 {
		if err := site.drop(site.segments[0]); err != nil {
			t.Fatal(err)
		}
	}
	site.writing.Unlock()
	fetch(t, random, site, top, model.SeverityDebug, 20_000)
	if n := len(top.all(Query{})); n != 40 || top.Lost(nil) != 20 {
		t.Errorf("of 60 events, of which 20 were dropped, the node above has %d, and has lost %d", n, top.Lost(nil))
	}
}

// TestDroppedInFewPieces checks that events dropped between remaining ones are reported exactly,
// without the number of pieces growing without bound.
func TestDroppedInFewPieces(t *testing.T) {
	var gone, here numberSet
	for i := range uint64(3 * maxDropped) {
		gone, here = append(gone, span{3*i + 1, 3*i + 1}), append(here, span{3*i + 2, 3*i + 2})
	}
	whole := gone.mergeAcross(numberSet{{1, 10 * maxDropped}}, here)
	if last := whole[len(whole)-1]; len(whole) != maxDropped || whole[0] != (span{1, 6*maxDropped + 1}) || last != gone[len(gone)-1] {
		t.Errorf("%d pieces, from %v to %v", len(whole), whole[0], last)
	}
	if random := seedtest.Rand(t).Uint64N(3*maxDropped - 1); len(gone[random:random+2].mergeAcross(numberSet{{1, 10 * maxDropped}}, nil)) != 1 || len(gone[random:random+2].mergeAcross(nil, nil)) != 2 {
		t.Error("it is taken together where something is not known, or left apart where all is")
	}
}
