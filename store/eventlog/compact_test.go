package eventlog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/store"

	"github.com/google/go-cmp/cmp"
)

// compactSome compacts the sealed segments with odd ordinals, in logs that set BlockRows.
func (l *eventLog) compactSome() {
	l.node.t.Helper()
	for _, s := range l.segments {
		if l.cfg.BlockRows > 0 && s.ordinal%2 == 1 && s.awaitsCompaction() {
			if err := l.compact(context.Background(), s); err != nil {
				l.node.t.Fatal(err)
			}
		}
	}
}

func (l *eventLog) mustSeal() {
	l.node.t.Helper()
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.sealActive(context.Background()); err != nil {
		l.node.t.Fatal(err)
	}
}

func (l *eventLog) mustCompact() {
	l.node.t.Helper()
	if err := l.Compact(context.Background()); err != nil {
		l.node.t.Fatal(err)
	}
}

func (l *eventLog) mustHave(when string, want []model.KeptEvent) {
	l.node.t.Helper()
	if got := l.all(Query{}); !slices.EqualFunc(got, want, sameEvent) {
		l.node.t.Fatalf("%s: %.2000s", when, cmp.Diff(want, got, compareValues))
	}
}

func sameEvent(a, b model.KeptEvent) bool {
	return a.Key == b.Key && a.Place() == b.Place() && a.Time == b.Time && a.Context == b.Context && a.Source == b.Source && a.Name == b.Name &&
		a.Severity == b.Severity && a.Message == b.Message && string(a.Raw) == string(b.Raw) && a.Count == b.Count && a.First == b.First && a.Last == b.Last &&
		slices.EqualFunc(a.Fields, b.Fields, func(a, b model.Argument) bool { return a.Name == b.Name && a.Value.Equal(b.Value) })
}

// logLines are events as a syslog listener makes them.
func logLines(random *rand.Rand, count int, of model.ContextID) (events []model.Event) {
	formats := []string{"Failed password from 10.0.%d.%d", "LINK down on ge%d/%d", "link  Down, größe %d%d", "user u%d logged in %d times", "%d %d"}
	for range count {
		e := model.Event{
			Context: of, Name: []string{"message", "trap"}[random.IntN(8)/7], Severity: model.Severity(1 + random.IntN(6)), Source: fmt.Sprint("host", random.IntN(5)),
			Message: fmt.Sprintf(formats[random.IntN(len(formats))], random.IntN(3), random.IntN(12)), Time: arrival + model.Time(random.IntN(3)), Count: uint64(2 * random.IntN(3)),
		}
		e.Raw = fmt.Appendf(nil, "<38>1 %s %s\r\n", e.Source, e.Message)
		if random.IntN(3) > 0 {
			e.Fields = []model.Argument{{Name: "app_name", Value: model.String([]string{"sshd", "cron"}[random.IntN(2)])}}
		}
		events = append(events, e)
	}
	return events
}

// mixed is a log with a compacted segment, a sealed one and the active one.
func mixed(t *testing.T, each int) (*eventLog, []model.KeptEvent) {
	l, random := openEvents(t, Config{BlockRows: max(each/20, 10)}), rand.New(rand.NewPCG(1, 2))
	of := l.node.NewID()
	for segment := range 3 {
		l.mustSeal()
		for i := range 4 {
			r := &Recording{Arrived: arrival + model.Time((4*segment+i)*int(25*time.Minute)), Events: logLines(random, each/4, of), MarkOf: of, Mark: []byte("read")}
			if r.Events = append(r.Events, oneOfEach(of)[2*i:2*i+2]...); segment == 2 {
				r.Mark = nil
			}
			if _, err := l.Write([]*Recording{r}); err != nil {
				t.Fatal(err)
			}
		}
	}
	all := l.all(Query{})
	l.compactSome()
	return l, all
}

// TestCompactedEventsComeBack: everything that an event has survives compaction, a restart and a
// restore, whose newest segment is compacted.
func TestCompactedEventsComeBack(t *testing.T) {
	needs.Time(t)
	l, all := mixed(t, 2000)
	l.mustHave("mixed", all)
	if err := l.IndexText(t.Context()); err != nil {
		t.Fatal(err)
	}
	before, _ := l.Stats(t.Context())
	l.mustCompact()
	l.mustHave("compacted", all)
	stats, err := l.Stats(t.Context())
	if err != nil || before.Backlog == 0 || stats.Backlog != 0 || stats.Compacted != int64(len(all)) || stats.CompactedBytes > 3*before.Backlog*2/3 || l.Unindexed(arrival*2) != 0 {
		t.Errorf("from %+v to %+v: %v", before, stats, err)
	}
	if left, _ := filepath.Glob(filepath.Join(l.dir, "*.t*")); len(left) > 0 {
		t.Errorf("%v are left", left)
	}
	l = l.reopen()
	l.mustHave("after a restart", all)

	member := t.TempDir()
	if err := l.CopyTo(t.Context(), filepath.Join(member, "events")); err != nil {
		t.Fatal(err)
	}
	openEventsOf(t, openNode(t, store.Config{Dir: member}), Config{}).mustHave("in a cluster's snapshot", all)

	saved := filepath.Join(t.TempDir(), "events")
	if err := errors.Join(l.LinkTo(t.Context(), saved), l.Close(), os.RemoveAll(l.dir), os.Rename(saved, l.dir)); err != nil {
		t.Fatal(err)
	}
	l = l.reopen()
	l.mustHave("after a restore", all)
	if next := l.mustWrite(oneOfEach(all[0].Context)[0]); next.Number != uint64(len(all)+1) || string(l.Mark(all[0].Context)) != "read" {
		t.Errorf("the next event is %v, and the mark %q", next, l.Mark(all[0].Context))
	}
	counted, err := l.Counted(t.Context(), model.EventRange{EventSource: all[0].Place().EventSource, First: 1500, Last: 4500})
	if err != nil || counted.Before.Sum() != 1499 || counted.Through.Sum() != 4500 || l.active.own.Sum() != uint64(len(all)+1) {
		t.Errorf("counted %+v: %v", counted, err)
	}
}

// randomSearch is a search with a pushdown, and the same as a plain function.
func randomSearch(t *testing.T, random *rand.Rand, all []model.KeptEvent) (Search, func(*model.KeptEvent) bool) {
	q := Search{Newest: random.IntN(2) == 0, Least: model.Severity(random.IntN(2) * random.IntN(7)), Limit: 1 + random.IntN(300)}
	if random.IntN(3) == 0 {
		q.From, q.Until = all[random.IntN(len(all))].Committed, all[len(all)-1-random.IntN(len(all)/2)].Committed
	}
	texts := []string{"", "", "", "", "link", `"link down"`, "10.0.1.1", "10.0.1.1*", "u1 7", "GRÖSSE", "größe 11", "ge*", "inner", "absent", "sshd link", "host1"}
	var err error
	if q.Words, err = ParseWords(texts[random.IntN(len(texts))]); err != nil {
		t.Fatal(err)
	}
	if random.IntN(3) == 0 {
		q.Words = q.Words.Anywhere()
	}
	p := &q.Pushdown
	if random.IntN(4) == 0 {
		p.Source, p.Name = "host2", []string{"", "trap"}[random.IntN(2)]
	}
	source, name := p.Source, p.Name
	q.Wanted = func(e *model.KeptEvent) bool {
		return (source == "" || e.Source == source) && (name == "" || e.Name == name)
	}
	switch needle := []string{"own", ".1.1", "1 1", "text"}[random.IntN(4)]; random.IntN(6) {
	case 0:
		q.Where, p.Contains, p.Message = func(e *model.KeptEvent) bool { return strings.Contains(e.Message, needle) }, []string{needle}, true
		p.AnyDigits = !strings.Contains(needle, "1")
	case 1:
		q.Where, p.Fields = func(e *model.KeptEvent) bool { return len(e.Fields) == 1 && e.Fields[0].Value.Text() == "cron" }, true
	case 2:
		q.Where, p.Count, p.Time = func(e *model.KeptEvent) bool { return e.Count > 2 && e.Time == arrival }, true, true
	}
	if random.IntN(3) > 0 {
		p.Test, p.Exact = q.Where, random.IntN(2) == 0
	}
	return q, func(e *model.KeptEvent) bool { return q.Meant(e) && q.Wanted(e) && (q.Where == nil || q.Where(e)) }
}

// compareWithOracle runs a random search as Search, Read and Scan.
func compareWithOracle(t *testing.T, random *rand.Rand, l *eventLog, all []model.KeptEvent) {
	q, meant := randomSearch(t, random, all)
	want := slices.DeleteFunc(slices.Clone(all), func(e model.KeptEvent) bool { return !meant(&e) })
	if q.Newest {
		slices.Reverse(want)
	}
	found, err := l.Search(t.Context(), q)
	if err != nil || found.Damaged > 0 || !slices.EqualFunc(found.Events, want[:min(q.Limit, len(want))], sameEvent) {
		t.Fatalf("%+v finds %d events of %d: %v", q, len(found.Events), len(want), err)
	}
	if q.From == 0 {
		read := l.all(Query{Newest: q.Newest, Least: q.Least, Words: q.Words, Wanted: q.Wanted, Where: q.Where, Pushdown: q.Pushdown, Limit: 20 + q.Limit})
		if !slices.EqualFunc(read, want, sameEvent) {
			t.Fatalf("%+v reads %d events of %d", q, len(read), len(want))
		}
	}
	below := []uint64{AllNumbers, random.Uint64N(uint64(len(all)))}[random.IntN(2)]
	scan := Scan{Search: q, Alike: random.IntN(3) > 0, Period: time.Duration(1+random.IntN(2)) * 30 * time.Minute, Numbers: func(model.EventSource) uint64 { return below }}
	class := func(e *model.KeptEvent) string {
		return fmt.Sprint(e.Context.Number, e.Source, e.Name, e.Severity, int64(e.Committed)/int64(scan.Period))
	}
	expected, got := map[string]uint64{}, map[string]uint64{}
	for i := range want {
		if want[i].Position.Number < below {
			expected[class(&want[i])]++
		}
	}
	if err := l.Scan(t.Context(), scan, func(e *model.KeptEvent, count uint64) { got[class(e)] += count }); err != nil || !maps.Equal(got, expected) {
		t.Fatalf("%+v counts %v, not %v: %v", scan, got, expected, err)
	}
}

// TestSearchOracleOverCompactedSegments compares every way of reading with a filter over all events:
// in a mix of segments, and while they are compacted.
func TestSearchOracleOverCompactedSegments(t *testing.T) {
	needs.Time(t)
	random := seedtest.Rand(t)
	l, all := mixed(t, 600)
	var compacting sync.WaitGroup
	defer compacting.Wait()
	for i := range 150 {
		if i == 70 {
			compacting.Go(func() {
				if err := errors.Join(l.Maintain(t.Context()), l.Compact(t.Context())); err != nil {
					t.Error(err)
				}
			})
		}
		if i == 100 {
			compacting.Wait()
		}
		compareWithOracle(t, random, l, all)
	}
}

// TestCountSurvivesCompactionUnderWay: a count that began on rows ends on blocks.
func TestCountSurvivesCompactionUnderWay(t *testing.T) {
	l := openEvents(t, Config{})
	const total = 4 * countedAtOnce
	l.mustWrite(sampleEvents(total, 0, l.node.NewID())...)
	seen, sum := map[model.EventKey]bool{}, uint64(0)
	err := l.Scan(t.Context(), Scan{Numbers: allNumbers}, func(e *model.KeptEvent, n uint64) {
		if sum == 0 {
			l.mustCompact()
		}
		seen[e.Key], sum = true, sum+n
	})
	if err != nil || sum != total || len(seen) != total {
		t.Errorf("%d events, %d distinct: %v", sum, len(seen), err)
	}
}

// TestCopiesOnceOverCompactedSegments checks that copies stay free of duplicates after compaction.
// Only the stored rows record which events a condition selected, and which are dropped with a segment
// when less severe events arrived later.
func TestCopiesOnceOverCompactedSegments(t *testing.T) {
	needs.Time(t)
	random, probe, site, top := tiers(t, 3000)
	probe.mustCompact()
	for _, wish := range []Wish{{Least: model.SeverityError}, {Where: "even"}, {Where: "third"}, {}} {
		fetchWished(t, random, probe, site, wish, 200_000)
		site.mustCompact()
	}
	numbersOf := func(l *eventLog) (numbers []uint64) {
		for _, e := range l.all(Query{}) {
			numbers = append(numbers, e.Position.Number)
		}
		slices.Sort(numbers)
		return numbers
	}
	if got := numbersOf(site); !slices.Equal(got, numbersOf(probe)) {
		t.Fatalf("%d events of 3000 were copied", len(got))
	}
	run := segmentRun{site.segments[0], site.segments[0].runs.newest}
	var inRun []span
	for _, e := range site.all(Query{After: run.from - 1, Before: run.to + 1}) {
		inRun = append(inRun, span{e.Position.Number, e.Position.Number})
	}
	if spans, err := run.spans(t.Context()); err != nil || !slices.Equal(union(inRun), spans) {
		t.Errorf("a run has the numbers %v, not %v: %v", spans, inRun, err)
	}
	fetch(t, random, site, top, model.SeverityDebug, 200_000)
	if got := numbersOf(top); !slices.Equal(got, numbersOf(probe)) {
		t.Errorf("%d events of 3000 were copied further", len(got))
	}
}

// TestOutsideReaderLeavesNoLogForCompactedFile: SQLite would apply the write-ahead log of the rows to
// the file that replaces them.
func TestOutsideReaderLeavesNoLogForCompactedFile(t *testing.T) {
	l := openEvents(t, Config{})
	l.mustWrite(sampleEvents(100, 0, l.node.NewID())...)
	all := l.all(Query{})
	outside, err := sql.Open("sqlite3", "file:"+l.file(1)+"?mode=ro")
	if err == nil {
		_, err = outside.ExecContext(t.Context(), "SELECT count(*) FROM events")
	}
	if err != nil {
		t.Fatal(err)
	}
	defer outside.Close()
	l.mustCompact()
	if left, _ := filepath.Glob(l.file(1) + "-*"); len(left) > 0 {
		t.Errorf("%v are left", left)
	}
	l.reopen().mustHave("after a restart", all)
}
