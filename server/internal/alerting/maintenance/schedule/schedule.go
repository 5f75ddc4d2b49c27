// Package schedule says when a maintenance window is in effect. It knows nothing of what the window
// covers.
package schedule

import (
	"iter"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/model"
)

const maxLength = 7 * 24 * time.Hour

// SettingEndedEarly lists times. An occurrence of a recurring window that includes one of them ends then.
const SettingEndedEarly = "ended_early"

// SettingSince is the time from which a window has had its present settings. They say nothing about the
// time before it.
const SettingSince = "since"

// Schedule is the times of a one-off or recurring window. It is immutable.
type Schedule struct {
	enabled     bool
	from, until model.Time
	since       model.Time

	length       time.Duration // zero for a one-off window
	hour, minute int
	days         schedule.Days
	zone         *time.Location
	endedEarly   []time.Time // in order
}

// New validates the settings of a window that concern time.
func New(get func(string) model.Value) (*Schedule, error) {
	s := &Schedule{enabled: get("enabled").Bool(), from: get("from").Time(), until: get("until").Time(), length: get("duration").Duration()}
	s.since = get(SettingSince).Time()
	switch at := get("at").Text(); {
	case s.until != 0 && s.until <= s.from:
		return nil, invalid.Setting("until", "", "the window ends before it starts")
	case at != "":
		return s, s.setRecurrence(at, get)
	case s.length != 0 || get("days").Text() != "":
		return nil, invalid.Setting("at", "set it like at=02:00", "a recurring window needs a time of day")
	case s.until == 0:
		return nil, invalid.Setting("until", "set until, or set at and duration for a recurring window", "the window never ends")
	}
	return s, nil
}

func (s *Schedule) setRecurrence(at string, get func(string) model.Value) error {
	clock, err := time.Parse("15:04", at)
	if err != nil {
		return invalid.Setting("at", "write it like 02:00 or 22:30", "%.32q is not a time of day", at)
	}
	s.hour = clock.Hour()
	s.minute = clock.Minute()
	if s.length <= 0 || s.length > maxLength {
		return invalid.Setting("duration", "set it like duration=2h", "a recurring window lasts more than 0 and at most 168h")
	}
	if s.zone, err = schedule.ParseZone(get("timezone").Text()); err != nil {
		return invalid.In("timezone", err)
	}
	if s.days, err = schedule.ParseDays(get("days").Text()); err != nil {
		return invalid.In("days", err)
	}

	for text := range strings.FieldsSeq(strings.ReplaceAll(get(SettingEndedEarly).Text(), ",", " ")) {
		at, err := model.ParseTime(text)
		if err != nil {
			return invalid.In(SettingEndedEarly, err)
		}
		s.endedEarly = append(s.endedEarly, at.Std())
	}
	slices.SortFunc(s.endedEarly, time.Time.Compare)
	return nil
}

// endOf returns when the occurrence with a start ends.
func (s *Schedule) endOf(start time.Time) time.Time {
	end := start.Add(s.length)
	if i, _ := slices.BinarySearchFunc(s.endedEarly, start, time.Time.Compare); i < len(s.endedEarly) {
		return earlier(end, s.endedEarly[i])
	}
	return end
}

// Open reports whether the window is in effect now. It ignores SettingSince, so that a change does not
// interrupt the window for a caller that read the clock just before it.
func (s *Schedule) Open(now model.Time) bool {
	for range s.planned(now.Std(), now.Std().Add(time.Nanosecond)) {
		return true
	}
	return false
}

// Held reports whether the window was in effect at a past time.
func (s *Schedule) Held(at model.Time) bool { return at >= s.since && s.Open(at) }

// Spans yields the start and the end of each time that the window is in effect, cut to a period, in
// the order of their starts. They overlap if the window is longer than the time to its next start.
func (s *Schedule) Spans(from, until time.Time) iter.Seq2[time.Time, time.Time] {
	if s.since != 0 {
		from = later(from, s.since.Std())
	}
	return s.planned(from, until)
}

// planned is Spans without regard to SettingSince.
func (s *Schedule) planned(from, until time.Time) iter.Seq2[time.Time, time.Time] {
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

		year, month, today := from.In(s.zone).Date()
		for day := today - len(s.days) - 1; ; day++ {
			reading := time.Date(year, month, day, s.hour, s.minute, 0, 0, time.UTC)
			for _, start := range instantsOf(reading, s.zone) {
				if !start.Before(until) {
					return
				}
				end := s.endOf(start)
				counts := s.days[reading.Weekday()] && end.After(later(start, from))
				if counts && !yield(later(start, from), earlier(end, until)) {
					return
				}
			}
		}
	}
}

// instantsOf returns the instants at which a zone's clocks show a wall-clock time, which is given
// as if it were in UTC. A time that a DST change repeats has two instants, and one that it skips
// moves forward by the gap. time.Date would choose just one side of the change, and a different
// side west of Greenwich than east of it.
func instantsOf(reading time.Time, zone *time.Location) []time.Time {
	withOffsetAt := func(near time.Time) (at time.Time, shown bool) {
		_, assumed := near.In(zone).Zone()
		at = reading.Add(-time.Duration(assumed) * time.Second).In(zone)
		_, actual := at.Zone()
		return at, actual == assumed
	}
	first, shownBefore := withOffsetAt(reading.Add(-24 * time.Hour))
	second, shownAfter := withOffsetAt(reading.Add(24 * time.Hour))

	switch {
	case first.Equal(second), !shownAfter:
		return []time.Time{first}
	case !shownBefore:
		return []time.Time{second}
	}
	return []time.Time{first, second}
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

// End returns when a window that is in effect ends, looking a year ahead.
func (s *Schedule) End(now model.Time) model.Time {
	end := now.Std()
	for from, until := range s.planned(end, end.AddDate(1, 0, 0)) {
		if from.After(end) {
			break
		}
		end = later(end, until)
	}
	return model.TimeOf(end)
}

// NextStart returns when a window that is not in effect next begins, or zero if it never will.
func (s *Schedule) NextStart(now model.Time) model.Time {
	from := max(now, s.from).Std()
	for start := range s.planned(from, from.Add(2*maxLength)) {
		return model.TimeOf(start)
	}
	return 0
}
