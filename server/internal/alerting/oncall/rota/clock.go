package rota

import (
	"sort"
	"time"
)

// wallTime is a wall-clock time in a rota's time zone, in seconds since that clock showed
// 1970-01-01 00:00. Every day has the same length in it, so a handover keeps its time of day all
// year.
type wallTime int64

const (
	minute wallTime = 60
	day             = 24 * 60 * minute
)

// calendar returns the date and time of day as a time in UTC. That is not the real instant.
func (w wallTime) calendar() time.Time { return time.Unix(int64(w), 0).UTC() }

func reading(at time.Time, zone *time.Location) wallTime {
	_, offset := at.In(zone).Zone()
	return wallTime(at.Unix() + int64(offset))
}

// monotonicReading returns the highest wall-clock time shown so far. It stands still while the end
// of DST repeats an hour, so that a handover in that hour is not undone.
func monotonicReading(at time.Time, zone *time.Location) wallTime {
	changed, _ := at.In(zone).ZoneBounds()
	return max(reading(at, zone), reading(changed.Add(-time.Second), zone))
}

// instant returns when the clock first shows w, or jumps past it. time.Date is unspecified in both
// of these DST cases.
func (w wallTime) instant(zone *time.Location) time.Time {
	earliest := (w - day).calendar()
	after := func(seconds int) time.Time { return earliest.Add(time.Duration(seconds) * time.Second) }
	return after(sort.Search(int(2*day), func(seconds int) bool { return monotonicReading(after(seconds), zone) >= w }))
}
