package eventlog

import (
	"context"
	"testing"

	"banyan/model"
)

// TestFewRowsAtOnce checks that without a usable index, no statement scans more than a few thousand
// rows, from either end.
func TestFewRowsAtOnce(t *testing.T) {
	l := openEvents(t, Config{})
	const total = 4 * maxMarkers * markerEvery
	events := make([]model.Event, total)
	for i := range events {
		events[i] = model.Event{Context: model.ContextID{Number: 1}, Name: "m", Severity: model.SeverityInfo}
	}
	events[total/2].Severity = model.SeverityNotice
	l.mustWrite(events...)
	first := l.segments[0].runs.newest.from
	for _, newest := range []bool{false, true} {
		page, chunks := &Page{}, 0
		q := Query{After: first - 1, Before: first + total, Newest: newest, Least: model.SeverityNotice, Limit: 10}
		for ; q.After+1 < q.Before; chunks++ {
			left := q.Before - q.After
			if err := l.segments[0].chunk(t.Context(), &q, page); err != nil {
				t.Fatal(err)
			}
			if n := left - (q.Before - q.After); n > maxMarkers*markerEvery {
				t.Errorf("newest %v: %d rows were looked at at once", newest, n)
			}
		}
		if len(page.Events) != 1 || chunks < 4 {
			t.Errorf("newest %v: %d events in %d chunks", newest, len(page.Events), chunks)
		}
	}
}

// TestSearchCutShort checks that a search that times out does not return events that it had read but
// not yet tested against its condition.
func TestSearchCutShort(t *testing.T) {
	l := openEvents(t, Config{})
	l.mustWrite(sampleEvents(900, 0, l.node.NewID())...)
	ctx, cancel := context.WithCancel(t.Context())
	found, err := l.Search(ctx, Search{
		Wanted: func(*model.KeptEvent) bool { cancel(); return true },
		Where:  func(*model.KeptEvent) bool { return false },
	})
	if err == nil || len(found.Events) > 0 {
		t.Errorf("%d events: %v", len(found.Events), err)
	}
}
