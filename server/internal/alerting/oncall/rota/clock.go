package rota

import (
	"sort"
	"time"
)

// wall is a reading of the clock in a rota's time zone, in seconds since it showed 1970-01-01 00:00.
// Every day has the same length in it, so a handover keeps its time of day all year.
type wall int64

const (
	minute wall = 60
	day         = 24 * 60 * minute
)

// calendar has the reading's date and time of day. It is not an instant.
func (w wall) calendar() time.Time { return time.Unix(int64(w), 0).UTC() }

func reading(at time.Time, zone *time.Location) wall {
	_, offset := at.In(zone).Zone()
	return wall(at.Unix() + int64(offset))
}

// reached returns the latest reading so far. It stands still while the clock repeats an hour, so
// that a handover in that hour is not undone.
func reached(at time.Time, zone *time.Location) wall {
	changed, _ := at.In(zone).ZoneBounds()
	return max(reading(at, zone), reading(changed.Add(-time.Second), zone))
}

// instant returns when the clock first shows w, or jumps past it. time.Date leaves both cases open.
func (w wall) instant(zone *time.Location) time.Time {
	earliest := (w - day).calendar()
	after := func(seconds int) time.Time { return earliest.Add(time.Duration(seconds) * time.Second) }
	return after(sort.Search(int(2*day), func(seconds int) bool { return reached(after(seconds), zone) >= w }))
}
