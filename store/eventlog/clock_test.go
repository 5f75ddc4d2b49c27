package eventlog

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/store"
)

const (
	oneDay  = 24 * time.Hour
	oneYear = 365 * oneDay
)

var today = time.Date(2026, 7, 1, 12, 0, 0, 0, time.UTC)

// Without the file, as after an upgrade, the newest event says when the node ran last.
func TestClockAheadDropsNoEvents(t *testing.T) { synctest.Test(t, clockAheadDropsNoEvents) }

func clockAheadDropsNoEvents(t *testing.T) {
	now, dir := today, t.TempDir()
	var l *eventLog
	start := func() {
		cfg := store.Config{Dir: dir, WatchClock: true, Now: func() model.Time { return model.TimeOf(now) }}
		l = openEventsOf(t, openNode(t, cfg), Config{SegmentBytes: 64 << 10})
	}
	tend := func(want int, when string) {
		t.Helper()
		if err := l.Tend(t.Context(), model.TimeOf(now), Retention{Age: 30 * oneDay}); err != nil || len(l.segments) != want {
			t.Fatalf("%s: %d segments, not %d: %v", when, len(l.segments), want, err)
		}
	}
	start()
	for i := range 3 {
		l.writeAt(now, sampleEvents(500, i*500, model.ContextID{})...)
		tend(i+2, "as written")
	}
	now = today.Add(oneYear)
	tend(4, "a year ahead")

	for _, when := range []string{"ahead at the start", "without the file"} {
		if l.Close() != nil || l.node.Close() != nil || when == "without the file" && os.Remove(filepath.Join(dir, "clock.json")) != nil {
			t.Fatal("cannot stop")
		}
		start()
		tend(4, when)
	}
	now = now.Add(31 * oneDay)
	time.Sleep(31 * oneDay)
	tend(1, "after it has run for the retention")
}

func (l *eventLog) writeAt(at time.Time, events ...model.Event) {
	l.node.t.Helper()
	if _, err := l.Write([]*Recording{{Arrived: model.TimeOf(at), Events: events}}); err != nil {
		l.node.t.Fatal(err)
	}
}

func TestEventsAfterACorrectionAreFoundAtTheirTime(t *testing.T) {
	l := openEvents(t, Config{SegmentBytes: 64 << 10})
	hours := func(n int) model.Time { return model.TimeOf(today.Add(time.Duration(n) * time.Hour)) }
	counts := map[int]int{0: 1, 24: 2, 1: 300, 2: 400, 30: 5}
	for _, hour := range []int{0, 24, 1, 2, 30} {
		l.writeAt(hours(hour).Std(), sampleEvents(counts[hour], 0, model.ContextID{})...)
	}
	check := func(when string) {
		t.Helper()
		for hour, want := range counts {
			var q Query
			l.Arrived(&q, hours(hour), hours(hour+1))
			found, err := l.Search(t.Context(), Search{From: hours(hour), Until: hours(hour + 1)})
			if read := len(l.all(q)); err != nil || read != want || len(found.Events) != want {
				t.Errorf("%s, hour %d: %d read and %d found of %d: %v", when, hour, read, len(found.Events), want, err)
			}
		}
	}
	check("as written")

	if err := l.Tend(t.Context(), hours(30), Retention{}); err != nil {
		t.Fatal(err)
	}
	l.mustCompact()
	l = l.reopen()
	check("compacted and reopened")
}
