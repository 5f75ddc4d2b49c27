// Package schedule says when a maintenance window is in effect. It knows nothing of what the window
// covers.
package schedule

import (
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"
	_ "time/tzdata" // probes often have no time zone database

	"banyan/model"
	"banyan/server/internal/controller"
)

const maxLength = 7 * 24 * time.Hour

// Schedule is the times of a one-off or recurring window. It is immutable.
type Schedule struct {
	enabled     bool
	from, until model.Time

	length       time.Duration // zero for a one-off window
	hour, minute int
	days         [7]bool // by time.Weekday
	zone         *time.Location
}

func invalid(setting, detail, hint string) error {
	return &model.Error{Kind: model.KindInvalid, Name: setting, Detail: detail, Remedy: hint}
}

// New validates the settings of a window that concern time.
func New(get func(string) model.Value) (*Schedule, error) {
	s := &Schedule{enabled: get("enabled").Bool(), from: get("from").Time(), until: get("until").Time(), length: get("duration").Duration()}
	switch at := get("at").Text(); {
	case s.until != 0 && s.until <= s.from:
		return nil, invalid("until", "the window ends before it starts", "")
	case at != "":
		return s, s.setRecurrence(at, get)
	case s.length != 0 || get("days").Text() != "":
		return nil, invalid("at", "a recurring window needs a time of day", "set it like at=02:00")
	case s.until == 0:
		return nil, invalid("until", "the window never ends", "set until, or set at and duration for a recurring window")
	}
	return s, nil
}

var dayNames = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

func (s *Schedule) setRecurrence(at string, get func(string) model.Value) error {
	clock, err := time.Parse("15:04", at)
	if err != nil {
		return invalid("at", fmt.Sprintf("%.32q is not a time of day", at), "write it like 02:00 or 22:30")
	}
	s.hour, s.minute = clock.Hour(), clock.Minute()
	if s.length <= 0 || s.length > maxLength {
		return invalid("duration", "a recurring window lasts more than 0 and at most 168h", "set it like duration=2h")
	}
	if s.zone, err = time.LoadLocation(get("timezone").Text()); err != nil {
		return invalid("timezone", fmt.Sprintf("unknown time zone %.64q", get("timezone").Text()), "write it like Europe/Berlin or UTC")
	}
	days := controller.SplitList(strings.ToLower(get("days").Text()))
	if len(days) == 0 {
		days = []string{"sun-sat"}
	}
	day := func(name string) int { return slices.Index(dayNames, strings.TrimSpace(name)) }
	for i, item := range days {
		from, to, isRange := strings.Cut(item, "-")
		if !isRange {
			to = from
		}
		first, last := day(from), day(to)
		if first < 0 || last < 0 {
			return invalid("days", fmt.Sprintf("item %d, %.32q, is not a day", i+1, item), "write it like mon-fri or sat,sun")
		}
		for s.days[first] = true; first != last; s.days[first] = true {
			first = (first + 1) % len(dayNames)
		}
	}
	return nil
}

// Open reports whether the window is in effect at a time.
func (s *Schedule) Open(now model.Time) bool {
	if !s.enabled || now < s.from || s.until != 0 && now >= s.until {
		return false
	}
	if s.length == 0 {
		return true
	}
	local := now.Std().In(s.zone)
	for back := range len(dayNames) + 1 {
		start := time.Date(local.Year(), local.Month(), local.Day()-back, s.hour, s.minute, 0, 0, s.zone)
		if s.days[start.Weekday()] && !local.Before(start) && local.Before(start.Add(s.length)) {
			return true
		}
	}
	return false
}

// Spans yields the start and the end of each time that the window is in effect, cut to a period, in
// the order of their starts. They overlap if the window is longer than the time to its next start.
func (s *Schedule) Spans(from, until time.Time) iter.Seq2[time.Time, time.Time] {
	if s.from != 0 {
		from = later(from, s.from.Std())
	}
	if s.until != 0 {
		until = earlier(until, s.until.Std())
	}
	return func(yield func(start, end time.Time) bool) {
		if !s.enabled || !from.Before(until) {
			return
		}
		if s.length == 0 {
			yield(from, until)
			return
		}
		local := from.In(s.zone)
		for day := local.Day() - len(dayNames) - 1; ; day++ {
			start := time.Date(local.Year(), local.Month(), day, s.hour, s.minute, 0, 0, s.zone)
			if !start.Before(until) {
				return
			}
			if end := start.Add(s.length); s.days[start.Weekday()] && end.After(from) && !yield(later(start, from), earlier(end, until)) {
				return
			}
		}
	}
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }
