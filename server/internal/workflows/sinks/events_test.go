package sinks

import (
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"
)

// TestEveryEventIsReadOrCounted lets a reader fall behind retention, again and again.
func TestEveryEventIsReadOrCounted(t *testing.T) {
	needs.Time(t)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s, err := store.Open(t.Context(), store.Config{Dir: t.TempDir(), Node: model.NodeID{1}, Name: "test"})
	check(err)
	defer s.Close()
	log, err := eventlog.Open(t.Context(), s, eventlog.Config{})
	check(err)
	defer log.Close()
	now := model.TimeOf(time.Now())
	written := 0
	write := func(batches int) {
		for range batches {
			events := make([]model.Event, 50)
			for i := range events {
				events[i] = model.Event{Context: s.NewID(), Name: "message", Severity: model.SeverityInfo, Message: strings.Repeat("x", 10_000)}
			}
			_, err := log.Write([]*eventlog.Recording{{Arrived: now, Events: events}})
			check(err)
			check(log.Tend(t.Context(), now, eventlog.Retention{Bytes: 8 << 20}))
			written += len(events)
		}
	}
	var p position
	var read, skipped, last uint64
	step := func() {
		events, err := p.advance(t.Context(), log, now)
		check(err)
		for _, e := range events {
			if e.Position.Number <= last {
				t.Fatalf("event %d comes after %d", e.Position.Number, last)
			}
			read, skipped, last = read+1, skipped+e.Position.Number-last-1, e.Position.Number
		}
		if len(events) > 0 && uint64(p.Dropped) != skipped {
			t.Fatalf("%d events were skipped, and %d counted as dropped", skipped, p.Dropped)
		}
	}
	for _, batches := range []int{2, 30, 1, 30} {
		write(batches)
		step()
		step()
	}
	for p.Key < log.Last() {
		step()
	}
	if p.Dropped == 0 || int(read)+int(p.Dropped) != written || !strings.Contains(p.LastDrop, "expired") {
		t.Errorf("of %d events, %d were read and %d dropped: %s", written, read, p.Dropped, p.LastDrop)
	}

	// A count that began too high is corrected at the end of the log, and is no loss.
	p.Count += 7
	write(1)
	step()
	if int(p.Count) != written {
		t.Errorf("the count is %d, want %d", p.Count, written)
	}
}
