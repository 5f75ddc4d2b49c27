package eventlog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
	"banyan/store/internal/sqlite"

	"github.com/google/go-cmp/cmp"
)

// eventLog is the event log of a store, opened anew with the store as often as wanted.
type eventLog struct {
	*Log
	node *node
	cfg  Config
}

func openEvents(t testing.TB, cfg Config) *eventLog {
	t.Helper()
	return openEventsOf(t, openNode(t, store.Config{Dir: t.TempDir()}), cfg)
}

func openEventsOf(t testing.TB, n *node, cfg Config) *eventLog {
	t.Helper()
	l, err := Open(t.Context(), n.Store, cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return &eventLog{l, n, cfg}
}

func (l *eventLog) reopen() *eventLog {
	l.node.t.Helper()
	if err := l.Close(); err != nil {
		l.node.t.Fatal(err)
	}
	l.cfg.Fault = nil
	return openEventsOf(l.node.t, l.node.reopen(), l.cfg)
}

func (l *eventLog) mustWrite(events ...model.Event) model.Position {
	l.node.t.Helper()
	first, err := l.Write([]*Recording{{Arrived: arrival, Events: events}})
	if err != nil {
		l.node.t.Fatal(err)
	}
	return first[0]
}

// all reads everything, page by page.
func (l *eventLog) all(q Query) []model.KeptEvent {
	l.node.t.Helper()
	if q.Limit == 0 {
		q.Limit = 777
	}
	var events []model.KeptEvent
	for {
		page, err := l.Read(context.Background(), q)
		if err != nil {
			l.node.t.Fatal(err)
		}
		if len(page.Damaged) > 0 {
			l.node.t.Fatalf("damaged: %v", page.Damaged)
		}
		events = append(events, page.Events...)
		if len(page.Events) < q.Limit {
			return events
		}
		if q.Newest {
			q.Before = page.Reached
		} else {
			q.After = page.Reached
		}
	}
}

const arrival = model.Time(1_760_000_000_123_456_000)

// oneOfEach returns events that together use every feature of an event.
func oneOfEach(of model.ContextID) []model.Event {
	table := &model.Table{Columns: []model.Column{{Name: "a", Type: model.TypeInt64}}, Rows: [][]model.Value{{model.Int64(7)}}}
	address, _ := model.ParseAddress("/devices/x:y")
	return []model.Event{
		{Context: of, Name: "plain", Severity: model.SeverityDebug},
		{Context: of, Name: "message", Severity: model.SeverityInfo, Message: "with a text: ä", Source: "host", Time: -5},
		{Context: of, Name: "around", Severity: model.SeverityNotice, Message: "inner", Raw: []byte("<13>inner\n")},
		{Context: of, Name: "behind", Severity: model.SeverityWarning, Message: "end", Raw: []byte("<13>end end")},
		{Context: of, Name: "bytes", Severity: model.SeverityError, Message: "a\uFFFDb", Raw: []byte("a\xffb")},
		{Context: of, Name: "only-bytes", Severity: model.SeverityError, Raw: []byte{0, 1, 2}},
		{Context: of, Name: "counted", Severity: model.SeverityCritical, Message: "x", Count: 12, First: 100, Last: 90},
		{Context: of, Name: "fields", Severity: model.SeverityInfo, Message: "x", Fields: []model.Argument{
			{Name: "bool", Value: model.Bool(true)}, {Name: "int", Value: model.Int64(math.MinInt64)}, {Name: "float", Value: model.Float64(math.Inf(-1))},
			{Name: "string", Value: model.String("")}, {Name: "bytes", Value: model.Bytes([]byte{0, 255})}, {Name: "time", Value: model.Instant(arrival)},
			{Name: "duration", Value: model.Duration(-time.Second)}, {Name: "ref", Value: model.Ref(address)}, {Name: "table", Value: model.TableValue(table)},
		}},
	}
}

var compareValues = cmp.Comparer(func(a, b model.Value) bool { return a.Equal(b) })

// TestEventsComeBack checks that every part of an event reads back unchanged: from the active
// segment, from a sealed one, and after a restart.
func TestEventsComeBack(t *testing.T) {
	l := openEvents(t, Config{})
	given := oneOfEach(l.node.NewID())
	for i := range given {
		if err := given[i].Validate(); err != nil {
			t.Fatal(err)
		}
	}
	first := l.mustWrite(given...)
	epoch := l.node.Epoch()
	check := func(when string) {
		t.Helper()
		kept := l.all(Query{})
		if len(kept) != len(given) {
			t.Fatalf("%s: %d events of %d", when, len(kept), len(given))
		}
		for i, k := range kept {
			if diff := cmp.Diff(given[i], k.Event, compareValues); diff != "" {
				t.Errorf("%s: %s", when, diff)
			}
			if k.Origin != nodeA || k.Position != (model.Position{Epoch: epoch, Number: first.Number + uint64(i)}) || k.Committed != arrival || k.Key.Time() != arrival {
				t.Errorf("%s: event %d is %v of %v, committed %v, key %v", when, i, k.Position, k.Origin, k.Committed, k.Key.Time())
			}
		}
	}
	check("as written")
	l.writing.Lock()
	err := errors.Join(l.startSegment(t.Context()), l.sealOld(t.Context()))
	l.writing.Unlock()
	if err != nil {
		t.Fatal(err)
	}
	check("sealed")
	l = l.reopen()
	check("after a restart")
}

// TestEventNumbersNeverComeTwice checks that sequence numbers continue without gaps across segments
// and restarts, that each epoch records where it begins, and that keys increase even if the clock
// goes back.
func TestEventNumbersNeverComeTwice(t *testing.T) {
	needs.Time(t)
	l := openEvents(t, Config{SegmentBytes: 1})
	of := l.node.NewID()
	const lives, each = 4, 5
	for life := range lives {
		for i := range each {
			// The clock goes back with each.
			if _, err := l.Write([]*Recording{{Arrived: arrival - model.Time(life*1000+i), Events: sampleEvents(3, life*100+i, of)}}); err != nil {
				t.Fatal(err)
			}
			if err := l.Tend(t.Context(), arrival, Retention{}); err != nil {
				t.Fatal(err)
			}
		}
		l = l.reopen()
	}
	kept := l.all(Query{})
	if len(kept) != lives*each*3 {
		t.Fatalf("%d events", len(kept))
	}
	for i, k := range kept {
		if k.Position.Number != uint64(i+1) || i > 0 && k.Key <= kept[i-1].Key {
			t.Errorf("event %d has number %v and key %d behind %d", i, k.Position, k.Key, kept[max(i-1, 0)].Key)
		}
		if want := l.node.RevisionChain()[i/(each*3)].Epoch; k.Position.Epoch != want {
			t.Errorf("event %d is of epoch %v, not %v", i, k.Position.Epoch, want)
		}
	}
	if files, _ := l.files(); len(files) < lives*each {
		t.Errorf("%d segments", len(files))
	}
	backwards := l.all(Query{Newest: true, Limit: 7})
	slices.Reverse(backwards)
	if diff := cmp.Diff(kept, backwards, compareValues); diff != "" {
		t.Errorf("read from the newest on: %s", diff)
	}
}

// TestEventsOfASeverity checks that the severity index finds the same events as a full scan.
func TestEventsOfASeverity(t *testing.T) {
	l := openEvents(t, Config{})
	of := l.node.NewID()
	for i := range 30 {
		events := sampleEvents(50, i*50, of)
		for j := range events {
			events[j].Severity = model.Severity(1 + (i*50+j*7)%6)
		}
		l.mustWrite(events...)
	}
	all := l.all(Query{})
	for least := model.SeverityDebug; least <= model.SeverityCritical; least++ {
		want := slices.DeleteFunc(slices.Clone(all), func(k model.KeptEvent) bool { return k.Severity < least })
		for _, newest := range []bool{false, true} {
			got := l.all(Query{Least: least, Newest: newest})
			if newest {
				slices.Reverse(got)
			}
			if len(got) != len(want) || !slices.EqualFunc(got, want, func(a, b model.KeptEvent) bool { return a.Key == b.Key }) {
				t.Errorf("from %s on, newest first %v: %d events, there are %d", least, newest, len(got), len(want))
			}
		}
	}
}

// TestEventLogIsBounded checks that whole segments are dropped oldest first, by age and by size, and
// that dropped events are counted by severity, also after a restart.
func TestEventLogIsBounded(t *testing.T) {
	needs.Time(t)
	l := openEvents(t, Config{SegmentBytes: 128 << 10})
	of := l.node.NewID()
	written := 0
	write := func(now model.Time, keep Retention) {
		t.Helper()
		events := sampleEvents(1000, written, of)
		written += len(events)
		if _, err := l.Write([]*Recording{{Arrived: now, Events: events}}); err != nil {
			t.Fatal(err)
		}
		if err := l.Tend(t.Context(), now, keep); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string) {
		t.Helper()
		stats, err := l.Stats(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		kept := l.all(Query{})
		var numbered, dropped uint64
		counts := stats.Dropped
		for i := range stats.Numbered {
			numbered, dropped = numbered+stats.Numbered[i], dropped+stats.Dropped[i]
		}
		for i := range kept {
			counts[kept[i].Severity]++
		}
		if int(numbered) != written || int(dropped)+len(kept) != written || counts != stats.Numbered {
			t.Errorf("%s: %d written, %d numbered, %d dropped, %d kept; by severity %v of %v", when, written, numbered, dropped, len(kept), counts, stats.Numbered)
		}
	}
	hour := model.Time(time.Hour)
	for i := range 20 {
		write(arrival+model.Time(i)*hour, Retention{Age: 5 * time.Hour})
	}
	if kept := l.all(Query{}); kept[0].Key.Time() < arrival+13*hour || kept[0].Key.Time() > arrival+14*hour {
		t.Errorf("after 20 hours the oldest of 5 is %v", kept[0].Key.Time()-arrival)
	}
	check("by age")
	most := int64(minEventBytes)
	for range 100 {
		write(arrival+30*hour, Retention{Bytes: most})
		if l.Bytes() > most {
			t.Fatalf("the log takes %d bytes of %d", l.Bytes(), most)
		}
	}
	check("by size")
	l = l.reopen()
	check("after a restart")
}

// TestMarksAreKeptWithEvents checks that a mark is stored exactly when its events are, across
// restarts and segments.
func TestMarksAreKeptWithEvents(t *testing.T) {
	refuse := false
	l := openEvents(t, Config{SegmentBytes: 1, Fault: func(step string) error {
		if refuse && step == "events commit" {
			return errors.New("no")
		}
		return nil
	}})
	of, other := l.node.NewID(), l.node.NewID()
	if _, err := l.Write([]*Recording{
		{Arrived: arrival, Events: sampleEvents(1, 0, of), MarkOf: of, Mark: []byte("one")}, {Arrived: arrival, MarkOf: other, Mark: []byte("other")},
	}); err != nil {
		t.Fatal(err)
	}
	refuse = true
	if _, err := l.Write([]*Recording{{Arrived: arrival, Events: sampleEvents(1, 1, l.node.NewID()), MarkOf: of, Mark: []byte("two")}}); err == nil {
		t.Fatal("a fault was no error")
	}
	refuse = false
	for range 2 {
		if string(l.Mark(of)) != "one" || string(l.Mark(other)) != "other" || l.Mark(l.node.NewID()) != nil {
			t.Errorf("marks %q and %q", l.Mark(of), l.Mark(other))
		}
		l.mustWrite(sampleEvents(1, 2, of)...) // words that were rolled back are written again
		if err := l.Tend(t.Context(), arrival, Retention{}); err != nil {
			t.Fatal(err)
		}
		l = l.reopen()
	}
	if n := len(l.all(Query{})); n != 3 {
		t.Errorf("%d events", n)
	}
}

// TestEventStepsCanFail crashes at each step of writing, starting, sealing and dropping a segment.
// Every confirmed event must be there once, and the log must stay usable.
func TestEventStepsCanFail(t *testing.T) {
	needs.Time(t)
	steps := []string{"events write", "events commit", "events checkpoint", "events make", "events begin", "events seal", "events drop"}
	for _, step := range steps {
		for nth := 1; nth <= 3; nth++ {
			t.Run(fmt.Sprintf("%s %d", step, nth), func(t *testing.T) {
				seen := 0
				l := openEvents(t, Config{SegmentBytes: 256 << 10})
				l.Log.cfg.Fault = func(s string) error {
					if s == step {
						seen++
						if seen == nth {
							return errors.New("the machine stops here")
						}
					}
					return nil
				}
				of := l.node.NewID()
				keep := Retention{Bytes: minEventBytes}
				confirmed := 0
				for seen < nth {
					if confirmed > 1_000_000 {
						t.Fatalf("%s never came", step)
					}
					if _, err := l.Write([]*Recording{{Arrived: arrival, Events: sampleEvents(5000, confirmed, of)}}); err != nil {
						break
					}
					confirmed += 5000
					if err := l.Tend(t.Context(), arrival, keep); err != nil {
						break
					}
				}
				// Nothing is closed cleanly, so the files are as a crash leaves them.
				dir := t.TempDir()
				if err := os.CopyFS(dir, os.DirFS(l.node.cfg.Dir)); err != nil {
					t.Fatal(err)
				}
				after := openEventsOf(t, openNode(t, store.Config{Dir: dir}), Config{})
				stats, err := after.Stats(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				kept := after.all(Query{})
				dropped := 0
				for _, n := range stats.Dropped {
					dropped += int(n)
				}
				if dropped+len(kept) != confirmed || len(kept) > 0 && kept[0].Position.Number != uint64(dropped+1) {
					t.Errorf("%d confirmed, %d kept, %d dropped", confirmed, len(kept), dropped)
				}
				if first := after.mustWrite(sampleEvents(1, 0, of)...); first.Number != uint64(confirmed+1) {
					t.Errorf("the next one is %v behind %d", first, confirmed)
				}
			})
		}
	}
}

// TestBackupThatIsGivenUp checks that the log continues if a download is cancelled while a segment is
// being sealed.
func TestBackupThatIsGivenUp(t *testing.T) {
	for _, step := range []string{"events begin", "events seal"} {
		t.Run(step, func(t *testing.T) {
			l := openEvents(t, Config{})
			of := l.node.NewID()
			l.mustWrite(sampleEvents(10, 0, of)...)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			l.Log.cfg.Fault = func(s string) error {
				if s == step {
					cancel()
				}
				return nil
			}
			if err := l.LinkTo(ctx, filepath.Join(t.TempDir(), "events")); err != nil {
				t.Errorf("what was begun was not ended: %v", err)
			}
			l.mustWrite(sampleEvents(10, 10, of)...)
			if err := l.Tend(t.Context(), arrival, Retention{}); err != nil {
				t.Error(err)
			}
			if n := len(l.all(Query{})); n != 20 {
				t.Errorf("%d events", n)
			}
		})
	}
}

// TestSegmentIsEndedOnce checks that a segment is sealed once, even if it cannot be opened for
// reading at that moment.
func TestSegmentIsEndedOnce(t *testing.T) {
	l := openEvents(t, Config{})
	l.mustWrite(sampleEvents(10, 0, l.node.NewID())...)
	file := l.active.file
	l.Log.cfg.Fault = func(s string) error {
		if s == "events seal" {
			return os.Rename(file, file+".away")
		}
		return nil
	}
	if err := l.LinkTo(t.Context(), filepath.Join(t.TempDir(), "events")); err == nil {
		t.Error("the file was there")
	}
	if err := os.Rename(file+".away", file); err != nil {
		t.Fatal(err)
	}
	if err := l.Tend(t.Context(), arrival, Retention{}); err != nil {
		t.Error(err)
	}
	if n := len(l.all(Query{})); n != 10 {
		t.Errorf("%d events", n)
	}
}

// TestFlippedBitsAreNoEvents checks that a file with a flipped bit never yields an event that was not
// written.
func TestFlippedBitsAreNoEvents(t *testing.T) {
	needs.Time(t)
	l := openEvents(t, Config{})
	given := append(oneOfEach(l.node.NewID()), sampleEvents(40, 0, l.node.NewID())...)
	l.mustWrite(given...)
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	file := l.file(1)
	whole, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	flips, damaged, refused := 0, 0, 0
	for at := 100; at < len(whole); at += 397 {
		flips++
		spoilt := slices.Clone(whole)
		spoilt[at] ^= 1 << (at % 8)
		name := filepath.Join(t.TempDir(), "spoilt.db")
		if err := os.WriteFile(name, spoilt, 0o600); err != nil {
			t.Fatal(err)
		}
		s := &segment{ordinal: 1, file: name, db: sqlite.OpenCopy(name)}
		page := &Page{}
		err := s.load(t.Context())
		if err == nil {
			err = s.read(t.Context(), Query{Before: math.MaxInt64, Limit: 1000}, page)
		}
		if err != nil && !errors.Is(err, sql.ErrNoRows) {
			refused++
		}
		damaged += len(page.Damaged)
		for _, k := range page.Events {
			at := int(k.Position.Number) - 1
			if at < 0 || at >= len(given) || !cmp.Equal(given[at], k.Event, compareValues) {
				t.Errorf("a bit of byte %d makes event %d another one", at, k.Position.Number)
			}
		}
		_ = s.close()
	}
	t.Logf("%d bits flipped: %d events were known to be damaged, %d times nothing could be read", flips, damaged, refused)
	if damaged == 0 || refused == 0 {
		t.Error("the test cannot find anything")
	}
}

// TestReadersMissNothing checks that a reader that continues from each page's cursor gets every event
// once during concurrent writes.
func TestReadersMissNothing(t *testing.T) {
	needs.Time(t)
	l := openEvents(t, Config{})
	of := l.node.NewID()
	const all = 1000
	go func() {
		for i := range all {
			if _, err := l.Write([]*Recording{{Arrived: arrival, Events: sampleEvents(1, i, of)}}); err != nil {
				t.Error(err)
				return
			}
		}
	}()
	next := uint64(1)
	for after := model.EventKey(0); next <= all && !t.Failed(); {
		page, err := l.Read(t.Context(), Query{After: after})
		if err != nil {
			t.Fatal(err)
		}
		for _, k := range page.Events {
			if k.Position.Number != next {
				t.Fatalf("event %d comes where %d is to be", k.Position.Number, next)
			}
			next++
		}
		after = page.Reached
	}
}
