package dialect

import "time"

// Date is a day of the calendar.
type Date struct{ Year, Month, Day int }

// Valid reports whether the calendar has this day.
func (d Date) Valid() bool {
	if d.Month < 1 || d.Month > 12 || d.Day < 1 {
		return false
	}
	return d.Day <= 28 || d.start().Day() == d.Day
}

func (d Date) start() time.Time {
	return time.Date(d.Year, time.Month(d.Month), d.Day, 0, 0, 0, 0, time.UTC)
}

// Choose picks among the interpretations of a date like 01/02/2026, in a log that was written no
// later than latest. It takes the only valid date; failing that, the only one that is not in the
// future; failing that, the only one in the past year. Otherwise the date is ambiguous and ok is
// false.
func Choose(latest time.Time, readings ...Date) (chosen Date, ok bool) {
	const day, ever = 24 * time.Hour, time.Duration(1<<63 - 1)
	for _, age := range [...][2]time.Duration{{-ever, ever}, {-day, ever}, {-day, 366 * day}} {
		count := 0
		for _, d := range readings {
			if !d.Valid() || count > 0 && d == chosen {
				continue
			}
			if since := latest.Sub(d.start()); since >= age[0] && since <= age[1] {
				chosen, count = d, count+1
			}
		}
		if count == 1 {
			return chosen, true
		}
	}
	return Date{}, false
}
