package rota

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"banyan/internal/invalid"
	"banyan/internal/schedule"
	"banyan/model"
)

// Limits of a layer, and of the list of holidays.
const (
	maxUsers    = 100
	maxPeriods  = 14
	maxHolidays = 500
	minShift    = time.Hour
	maxShift    = 90 * 24 * time.Hour
	minYear     = 2000
	maxYear     = 2200
)

// LayerText is a layer as users write it. End, Hours and Holidays may be empty.
type LayerText struct{ Name, Users, Shift, Start, End, Hours, Holidays string }

func words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

// ParseLayer validates a layer. An error names the field in lower case.
func ParseLayer(text LayerText) (Layer, error) {
	l := Layer{Name: text.Name, Users: words(text.Users), onHolidays: text.Holidays}
	if len(l.Users) == 0 || len(l.Users) > maxUsers {
		return l, invalid.Setting("users", "list them in the order of their turns", "a rotation needs 1 to %d users, not %d", maxUsers, len(l.Users))
	}

	shift, err := model.ParseDuration(text.Shift)
	inRange := shift >= minShift && shift <= maxShift
	if err != nil || !inRange || shift%time.Minute != 0 {
		return l, invalid.Setting("shift", "use whole minutes from 1h to 90d, like 12h, 1d or 1w", "a shift cannot last %.40q", text.Shift)
	}
	l.shift = wallTime(shift / time.Second)

	if l.start, err = parseWall(text.Start); err != nil {
		return l, invalid.In("start", err)
	}
	if text.End != "" {
		if l.end, err = parseWall(text.End); err != nil {
			return l, invalid.In("end", err)
		}
		if l.end <= l.start {
			return l, invalid.Setting("end", "", "the end is not after the start")
		}
	}

	if l.hours, err = schedule.ParseWeekly(text.Hours); err != nil {
		return l, invalid.In("hours", err)
	}
	if len(l.hours) > maxPeriods {
		return l, invalid.Setting("hours", "", "%d periods, at most %d are allowed", len(l.hours), maxPeriods)
	}
	if !slices.Contains([]string{"", holidaysOff, holidaysAllDay, holidaysOnly}, l.onHolidays) {
		return l, invalid.Setting("holidays", "use off, all-day or only, or leave it empty", "there is no rule %.40q for holidays", l.onHolidays)
	}
	return l, nil
}

func parseWall(text string) (wallTime, error) {
	for _, layout := range []string{"2006-01-02 15:04", "2006-01-02T15:04", time.DateOnly} {
		if at, err := time.Parse(layout, strings.TrimSpace(text)); err == nil {
			return wallTime(at.Unix()), checkYear(at)
		}
	}
	return 0, invalid.Input("write it like 2030-01-07 09:00, in the rota's time zone", "%.40q is not a date and time", text)
}

func checkYear(at time.Time) error {
	if at.Year() < minYear || at.Year() > maxYear {
		return invalid.Input("", "the year %d is not between %d and %d", at.Year(), minYear, maxYear)
	}
	return nil
}

// ParseTime reads an RFC 3339 time, or a date with an optional time of day in the given zone.
func ParseTime(text string, zone *time.Location) (time.Time, error) {
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return at.Truncate(time.Second), checkYear(at)
	}
	w, err := parseWall(text)
	if err != nil {
		return time.Time{}, err
	}
	return w.instant(zone), nil
}

// Holidays is a set of dates like 2030-04-19, and of days like 12-25 that recur each year.
type Holidays map[string]bool

const yearly = "01-02"

// ParseHolidays reads a list that commas or spaces separate.
func ParseHolidays(text string) (Holidays, error) {
	all := Holidays{}
	for i, word := range words(text) {
		_, notDate := time.Parse(time.DateOnly, word)
		_, notYearly := time.Parse(yearly, word)
		if notDate != nil && notYearly != nil {
			return nil, invalid.Input("write it like 2030-04-19, or 12-25 for every year", "item %d, %.40q, is not a date", i+1, word)
		}
		all[word] = true
	}
	if len(all) > maxHolidays {
		return nil, invalid.Input("remove those that have passed", "%d dates, at most %d are allowed", len(all), maxHolidays)
	}
	return all, nil
}

func (h Holidays) include(now wallTime) bool {
	return len(h) > 0 && (h[now.calendar().Format(time.DateOnly)] || h[now.calendar().Format(yearly)])
}
