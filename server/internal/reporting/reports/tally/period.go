// Package tally has the arithmetic of reports: calendar periods in a time zone,
// availability, consumption from counters, and grouping of tables. It does no I/O and reads no clock.
package tally

import (
	"iter"
	"sort"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // small devices often have no zone files

	"banyan/model"
)

// Limits of a period.
const (
	maxDays  = 400 // its hourly rollups fit one read of history
	maxSteps = 1000
)

// Period is the time from From until just before Until, in one time zone.
type Period struct{ From, Until time.Time }

// Length is the elapsed time: a day has 23 or 25 hours when the clocks change.
func (p Period) Length() time.Duration { return p.Until.Sub(p.From) }

// ShareOfDay returns which part a period within one day is of that day.
func (p Period) ShareOfDay() float64 {
	return float64(p.Length()) / float64(boundary(p.From, "day", 1).Sub(boundary(p.From, "day", 0)))
}

// overlaps yields the index of each step that shares time with a period, and that time.
func overlaps(steps []Period, period Period) iter.Seq2[int, time.Duration] {
	return func(yield func(int, time.Duration) bool) {
		first := sort.Search(len(steps), func(i int) bool { return steps[i].Until.After(period.From) })
		for i := first; i < len(steps) && steps[i].From.Before(period.Until); i++ {
			if !yield(i, min(period.Until.Sub(steps[i].From), steps[i].Until.Sub(period.From), period.Length(), steps[i].Length())) {
				return
			}
		}
	}
}

// midnight is the first instant of a day. Where the clocks skip midnight, that is 01:00.
func midnight(year int, month time.Month, day int, zone *time.Location) time.Time {
	t := time.Date(year, month, day, 0, 0, 0, 0, zone)
	if t.Hour() == 23 {
		return t.Add(time.Hour)
	}
	return t
}

// boundary is the start of the calendar unit that contains t, moved by a number of units.
func boundary(t time.Time, unit string, moved int) time.Time {
	year, month, day := t.Date()
	switch unit {
	case "hour":
		return t.Add(time.Duration(moved)*time.Hour - time.Duration(t.Minute()*60+t.Second())*time.Second - time.Duration(t.Nanosecond()))
	case "day":
		day += moved
	case "week":
		day += 7*moved - (int(t.Weekday())+6)%7
	case "month":
		month, day = month+time.Month(moved), 1
	default:
		year = year + moved
		month = time.January
		day = 1
	}
	return midnight(year, month, day, t.Location())
}

// ParsePeriod reads a period relative to now, in now's zone. The result may reach into the future.
func ParsePeriod(text string, now time.Time) (Period, error) {
	switch text = strings.ToLower(strings.TrimSpace(text)); text {
	case "today":
		text = "this-day"
	case "yesterday":
		text = "last-day"
	}
	var p Period
	which, unit, _ := strings.Cut(strings.ReplaceAll(text, " ", "-"), "-")
	moved, relative := map[string]int{"this": 0, "last": -1}[which]
	if relative && (IsStep(unit) || unit == "year") {
		p = Period{boundary(now, unit, moved), boundary(now, unit, moved+1)}
	} else if d, err := model.ParseDuration(text); err == nil {
		p = Period{now.Add(-d), now}
	} else {
		first, last, both := strings.Cut(text, "..")
		if !both {
			last = first
		}
		p = Period{dated(first, now.Location()).From, dated(last, now.Location()).Until}
	}

	switch {
	case p.From.Year() < 1971 || p.Until.Year() > 2200 || p.Length() < time.Millisecond:
		return p, &model.Error{
			Kind: model.KindInvalid, Detail: strconv.Quote(text[:min(len(text), 60)]) + " is not a period",
			Remedy: "write 24h, 7d, today, yesterday, last-week, this-month, 2026-11 or 2026-11-01..2026-11-15",
		}
	case p.Length() > maxDays*24*time.Hour:
		return p, model.Errorf(model.KindInvalid, "a period has at most %d days", maxDays)
	}
	return p, nil
}

// dated is the day, month or year that a text names, or the zero Period.
func dated(text string, zone *time.Location) Period {
	for unit, layout := range map[string]string{"day": time.DateOnly, "month": "2006-01", "year": "2006"} {
		if t, err := time.Parse(layout, strings.TrimSpace(text)); err == nil {
			from := midnight(t.Year(), t.Month(), t.Day(), zone)
			return Period{from, boundary(from, unit, 1)}
		}
	}
	return Period{}
}

// IsStep reports whether a period can be split by a unit.
func IsStep(unit string) bool {
	switch unit {
	case "hour", "day", "week", "month":
		return true
	}
	return false
}

// Split cuts the period at the start of each hour, day, week (Monday) or month. The empty unit
// leaves it whole.
func (p Period) Split(unit string) (steps []Period, err error) {
	if unit == "" {
		return []Period{p}, nil
	}
	for from := p.From; from.Before(p.Until); {
		until := boundary(from, unit, 1)
		if until.After(p.Until) {
			until = p.Until
		}
		steps = append(steps, Period{from, until})
		from = until
		if len(steps) > maxSteps {
			return nil, model.Errorf(model.KindInvalid, "the period has more than %d steps: use a longer step", maxSteps)
		}
	}
	return steps, nil
}

// Name labels a step of a unit. One that the report's period cuts short is marked.
func (p Period) Name(unit string) string {
	layout, known := map[string]string{"hour": "2006-01-02 15:04 MST", "day": time.DateOnly, "week": "week of " + time.DateOnly, "month": "2006-01"}[unit]
	if !known {
		return p.String()
	}
	start := boundary(p.From, unit, 0)
	if !start.Equal(p.From) || !boundary(p.From, unit, 1).Equal(p.Until) {
		return start.Format(layout) + " (part)"
	}
	return start.Format(layout)
}

func (p Period) String() string {
	const layout = "2006-01-02 15:04"
	return p.From.Format(layout) + " to " + p.Until.Format(layout)
}
