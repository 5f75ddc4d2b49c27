package eventlog

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/store/internal/sqlite"
)

// scattered builds a log with local and remote events: some on time, some hours late and newest
// first, and some from a node whose clock is ahead. It returns all events as written.
func scattered(t testing.TB, random *rand.Rand, l *eventLog, total int) (all []model.KeptEvent) {
	t.Helper()
	var numbers [4]uint64
	now := arrival
	for len(all) < total {
		now += model.Time(random.Int64N(int64(10 * time.Second)))
		of := random.IntN(len(numbers))
		var events []model.Event
		for range 1 + random.IntN(40) {
			severity := model.SeverityDebug + model.Severity(random.IntN(6))
			events = append(events, model.Event{Name: "m", Severity: severity, Message: fmt.Sprintf("drop %d of %d", random.IntN(20), of), Context: model.ContextID{Number: uint64(of)}})
		}
		if of == 0 {
			if _, err := l.Write([]*Recording{{Arrived: now, Events: events}}); err != nil {
				t.Fatal(err)
			}
			all = append(all, make([]model.KeptEvent, len(events))...) // read back below: a log numbers its own
			continue
		}
		late := []time.Duration{0, time.Minute, 3 * time.Hour, -time.Hour}[of]
		piece := Piece{CountedRange: model.CountedRange{EventRange: model.EventRange{EventSource: model.EventSource{Origin: model.NodeID{byte(of)}, Epoch: model.Epoch{Ordinal: 1, Random: 1}}}}}
		piece.First = numbers[of] + 1
		for i := range events {
			numbers[of]++
			committed := (now-model.Time(late))/1000*1000 + model.Time(i/3)*1000
			piece.Events = append(piece.Events, model.KeptEvent{Event: events[i], Origin: piece.Origin, Position: model.Position{Epoch: piece.Epoch, Number: numbers[of]}, Committed: committed})
		}
		piece.Last = numbers[of]
		if _, err := l.Write([]*Recording{{Arrived: now, Pieces: []Piece{piece}}}); err != nil {
			t.Fatal(err)
		}
		all = append(all, piece.Events...)
		if err := l.Tend(t.Context(), now, Retention{}); err != nil {
			t.Fatal(err)
		}
		l.compactSome()
	}
	all = slices.DeleteFunc(all, func(e model.KeptEvent) bool { return e.Name == "" })
	return append(all, l.all(Query{Wanted: func(e *model.KeptEvent) bool { return e.Origin == l.Log.node }})...)
}

// TestSearchInOrderOfCommit compares pages in the order of commits with all events, sorted.
func TestSearchInOrderOfCommit(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	l := openEvents(t, Config{SegmentBytes: 100_000, BlockRows: 50})
	all := scattered(t, random, l, 4000)
	slices.SortFunc(all, func(a, b model.KeptEvent) int { return a.Place().Compare(b.Place()) })
	if n := len(l.segments); n < 4 {
		t.Errorf("%d segments", n)
	}
	for i := range 90 {
		if i == 30 {
			if err := l.IndexText(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if i == 60 {
			l = l.reopen()
		}
		q := Search{Newest: random.IntN(2) == 0, Limit: 1 + random.IntN(150)}
		if random.IntN(2) == 0 {
			q.From = all[random.IntN(len(all))].Committed
		}
		if random.IntN(2) == 0 {
			q.Until = all[random.IntN(len(all))].Committed
		}
		if random.IntN(2) == 0 {
			q.Least = model.Severity(random.IntN(7))
		}
		word := ""
		if random.IntN(3) == 0 {
			word = fmt.Sprint(random.IntN(20))
			q.Words = Words{word, "drop"}
		}
		if random.IntN(3) == 0 {
			q.Where = func(e *model.KeptEvent) bool { return e.Position.Number%3 == 0 }
		}
		want := slices.DeleteFunc(slices.Clone(all), func(e model.KeptEvent) bool {
			return e.Committed < q.From || q.Until != 0 && e.Committed >= q.Until || e.Severity < q.Least || q.Where != nil && !q.Where(&e) ||
				word != "" && !slices.Contains(strings.Fields(e.Message), word)
		})
		if q.Newest {
			slices.Reverse(want)
		}
		for page := 0; ; page++ {
			found, err := l.Search(context.Background(), q)
			if err != nil {
				t.Fatal(err)
			}
			got, expected := places(found.Events), places(want[:min(q.Limit, len(want))])
			if !slices.Equal(got, expected) {
				t.Fatalf("question %d, page %d, %+v:\n%v\nand not\n%v", i, page, q, got, expected)
			}
			if found.More != (len(got) == q.Limit) {
				t.Fatalf("question %d, page %d: %d events of %d, and others: %v", i, page, len(got), q.Limit, found.More)
			}
			if want = want[len(got):]; !found.More || page == 3 {
				break
			}
			q.After = found.Events[len(got)-1].Place()
		}
	}
}

// TestSearchForLongEvents checks that a page of long events stays within its memory limit, and
// reports that more follow until the last one.
func TestSearchForLongEvents(t *testing.T) {
	needs.Time(t)
	l := openEvents(t, Config{})
	events := sampleEvents(100, 0, l.node.NewID())
	for i := range events {
		events[i].Message = strings.Repeat("long ", 20_000)
	}
	l.mustWrite(events...)
	for _, newest := range []bool{false, true} {
		q, pages, count := Search{Newest: newest, Limit: 1000}, 0, 0
		for more := true; more; pages++ {
			found, err := l.Search(t.Context(), q)
			if err != nil || len(found.Events) == 0 {
				t.Fatalf("newest %v: nothing on page %d: %v", newest, pages+1, err)
			}
			if n := len(found.Events); n > maxRanked/100_000+1 {
				t.Errorf("newest %v: %d events at once", newest, n)
			}
			count, more = count+len(found.Events), found.More
			q.After = found.Events[len(found.Events)-1].Place()
		}
		if count != len(events) || pages != 5 {
			t.Errorf("newest %v: %d events of %d on %d pages", newest, count, len(events), pages)
		}
	}
}

func places(events []model.KeptEvent) (list []model.EventPlace) {
	for i := range events {
		list = append(list, events[i].Place())
	}
	return list
}

// TestScanCountsEachOnce compares the counts of a scan with all events, for ranges of only some
// sources, both per event and in aggregate.
func TestScanCountsEachOnce(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	l := openEvents(t, Config{SegmentBytes: 100_000, BlockRows: 50})
	all := scattered(t, random, l, 4000)
	type class struct {
		context  model.ContextID
		severity model.Severity
		period   int64
	}
	for i := range 60 {
		below := map[model.NodeID]uint64{l.Log.node: random.Uint64N(2) * AllNumbers, {1}: AllNumbers, {2}: random.Uint64N(1500), {3}: random.Uint64N(1500)}
		q := Scan{Numbers: func(of model.EventSource) uint64 { return below[of.Origin] }, Alike: i%2 == 0, Period: time.Duration(random.IntN(3)) * time.Hour}
		q.From, q.Least = all[random.IntN(len(all))].Committed-model.Time(random.IntN(1000)), model.Severity(random.IntN(7))
		if random.IntN(2) == 0 {
			q.Until = all[random.IntN(len(all))].Committed + model.Time(random.IntN(1000))
		}
		of := func(e *model.KeptEvent) class {
			c := class{e.Context, e.Severity, 0}
			if q.Period > 0 {
				c.period = int64(e.Committed) / int64(q.Period)
			}
			return c
		}
		want, got := map[class]uint64{}, map[class]uint64{}
		for i := range all {
			if e := &all[i]; e.Committed >= q.From && (q.Until == 0 || e.Committed < q.Until) && e.Severity >= q.Least && e.Position.Number < below[e.Origin] {
				want[of(e)]++
			}
		}
		if err := l.Scan(t.Context(), q, func(e *model.KeptEvent, count uint64) { got[of(e)] += count }); err != nil {
			t.Fatal(err)
		}
		if !maps.Equal(got, want) {
			t.Fatalf("scan %d, from %s until %s, %v, alike %v: %v, and not %v", i, q.From, q.Until, below, q.Alike, got, want)
		}
	}
}

// TestSearchNamesDamage checks that a search reports a damaged file as a read does, with an error
// that is not worth retrying.
func TestSearchNamesDamage(t *testing.T) {
	l := openEvents(t, Config{})
	l.mustWrite(sampleEvents(3000, 0, l.node.NewID())...)
	l.writing.Lock()
	err := l.startSegment(t.Context())
	l.writing.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	file := l.file(1)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for page := len(raw) / 3 / sqlite.PageBytes * sqlite.PageBytes; page < len(raw)*2/3; page += sqlite.PageBytes {
		clear(raw[page : page+sqlite.PageBytes])
	}
	if err := os.WriteFile(file, raw, 0o600); err != nil {
		t.Fatal(err)
	}
	l = reopenAs(l)
	_, reading := l.Read(t.Context(), Query{Limit: 3000})
	_, searching := l.Search(t.Context(), Search{Limit: 3000})
	scanning := l.Scan(t.Context(), Scan{Numbers: func(model.EventSource) uint64 { return AllNumbers }}, func(*model.KeptEvent, uint64) {})
	for what, err := range map[string]error{"reading": reading, "searching": searching, "counting": scanning} {
		if model.KindOf(err) != model.KindCorrupt {
			t.Errorf("%s ends with %v", what, err)
		}
	}
}
