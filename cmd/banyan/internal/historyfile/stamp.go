package historyfile

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/text/dialect"
	"banyan/internal/text/lazyregexp"
)

// stamp is a parsed timestamp whose date order and time zone are not yet resolved.
type stamp struct {
	instant time.Time     // set for a Unix time; the other fields are then unused
	date    [3]int        // the three numbers of the date, in the order of the text
	orders  []string      // the orders that the date may have, such as dmy; see defaultOrderMark
	serial  bool          // the date is a spreadsheet's day number, read in the 1900 date system
	clock   time.Duration // the time of day
	zone    string        // an offset, an abbreviation, or empty

	endsInterval bool // its row begins earlier on the same day's clock
}

// Parts of the patterns below.
const (
	clockPattern = `(\d{1,2})[:.h](\d\d)(?:[:.](\d\d)(?:[.,:](\d{1,9}))?)?(?: ?([ap])\.? ?m\.?| uhr)?`
	zonePattern  = `(?: ?((?:utc|gmt)? ?[-+]\d\d?(?::?\d\d)?)(?: [a-z]{3,5})?| ?([a-z]{1,5}))?`
	dateEnd      = `(?:$|t|,? (?:- )?|_)(.*)$`
)

// The spellings of dates: 2026-01-02 or 2.1.26 (numericDate), 2 Jan 2026 (dayFirst), Jan 2, 2026
// (monthFirst) and 20260102T0304 (compactDate).
var (
	numericDate = lazyregexp.New(`^(\d{1,4})([-./年]) ?(\d{1,2})[-./月] ?(\d{1,4})[.日]?` + dateEnd)
	dayFirst    = lazyregexp.New(`^(\d{1,2}|\d{4})(?:st|nd|rd|th)?[-./ ]*(\pL{3,})[-./, ]*(\d{4}|\d{1,2})` + dateEnd)
	monthFirst  = lazyregexp.New(`^(\pL{3,})[-./ ]+(\d{1,2})(?:st|nd|rd|th)?[-,/ ]+(\d{4}|\d\d)` + dateEnd)
	compactDate = lazyregexp.New(`^((?:19[7-9]|20\d)\d)(0[1-9]|1[0-2])([0-3]\d)(?:[t _]?([0-2]\d):?([0-5]\d)(?::?([0-5]\d(?:[.,]\d+)?))?(z|[-+][\d:]+)?)?$`)
	weekday     = lazyregexp.New(`^(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*|mo|di|mi|do|fr|sa|so|[a-z]+tag|mittwoch)[.,]* `)
	clockText   = lazyregexp.New(`^(?:` + clockPattern + `)?` + zonePattern + `$`)
	onlyClock   = lazyregexp.New(`(?i)^` + clockPattern + zonePattern + `$`)
	dayFraction = lazyregexp.New(`^(?:0(?:[.,]\d+)?|\d[.,]\d+[eE]-\d+)$`)
	plainNumber = lazyregexp.New(`^[-+]?\d+(?:[.,]\d+)?(?:[eE][-+]?\d+)?$`)

	// months has the prefixes of each month's name in English, German, French, Spanish, Italian and
	// Dutch.
	months = [12]string{
		"jan jän ene gen", "feb fév fev", "mar mär mrz mrt maa", "apr avr abr", "may mai mag mei", "jun juin giu",
		"jul juil lug", "aug aoû aou ago", "sep set", "oct okt ott", "nov", "dec dez déc dic",
	}
)

func isNumber(text string) bool { return plainNumber.MatchString(text) }

var numericText = lazyregexp.New(`^[-+−]?[.,]?\d[\d.,' \x{a0}\x{202f}]*(?:[eE][-+]?\d+)?$`)

// isNumeric reports whether a text is a number in any locale, with or without thousands separators.
func isNumeric(text string) bool { return numericText.MatchString(text) }

// isStamp reports whether a text is a date, or a number that can be one.
func isStamp(text string) bool {
	_, ok := parseStamp(text)
	return ok
}

// isTime reports whether a text is a date, and not just a number that could be one.
func isTime(text string) bool {
	_, ok := parseStamp(text)
	return ok && !isNumber(text)
}

// hasClock reports whether a timestamp has more than a date: a time other than midnight, or a zone.
func hasClock(text string) bool {
	s, ok := parseStamp(text)
	zoned := !s.instant.IsZero() || s.zone != ""
	return ok && (s.clock != 0 || zoned)
}

func atoi(digits string) int {
	n, _ := strconv.Atoi(digits) // an absent part is 0
	return n
}

// monthOf returns the number of a month from 1, or 0 if name is not a month.
func monthOf(name string) int {
	return 1 + slices.IndexFunc(months[:], func(beginnings string) bool {
		return slices.ContainsFunc(strings.Fields(beginnings), func(b string) bool { return strings.HasPrefix(name, b) })
	})
}

// normalizeText lowers the case, collapses white space, replaces the Unicode minus sign, and removes
// the apostrophe with which spreadsheets mark a cell as text.
func normalizeText(text string) string {
	return strings.TrimPrefix(strings.ReplaceAll(strings.ToLower(strings.Join(strings.Fields(text), " ")), "\u2212", "-"), "'")
}

// parseStamp reads a date in any known spelling, with an optional weekday, time of day and zone.
func parseStamp(text string) (s stamp, ok bool) {
	text = weekday.ReplaceAllString(normalizeText(text), "")
	rest := ""
	if m := numericDate.FindStringSubmatch(text); m != nil {
		s.date = [3]int{atoi(m[1]), atoi(m[3]), atoi(m[4])}
		rest = m[5]
		switch {
		case len(m[1]) == 4:
			s.orders = []string{"ymd"}
		case len(m[1]) == 3 || len(m[4]) != 2 && len(m[4]) != 4:
			return s, false
		case m[2] == ".": // locales that separate with dots put the day first
			s.orders = []string{"dmy", defaultOrderMark, "mdy", "ymd"}
		case len(m[4]) == 4:
			s.orders = []string{"dmy", "mdy"}
		default:
			s.orders = []string{"dmy", "mdy", "ymd"}
		}
	} else if m := compactDate.FindStringSubmatch(text); m != nil { // as Unix milliseconds, it would be in 1976
		s.date = [3]int{atoi(m[1]), atoi(m[2]), atoi(m[3])}
		s.orders = []string{"ymd"}
		if m[4] != "" {
			rest = strings.TrimSuffix(m[4]+":"+m[5]+":"+m[6], ":") + m[7]
		}
	} else if m := dayFirst.FindStringSubmatch(text); m != nil && monthOf(m[2]) > 0 {
		s.date = [3]int{atoi(m[1]), monthOf(m[2]), atoi(m[3])}
		s.orders = []string{"dmy", defaultOrderMark, "ymd"}
		rest = m[4]
		if len(m[1]) == 4 {
			s.orders = []string{"ymd"}
		} else if len(m[3]) == 4 {
			s.orders = []string{"dmy"}
		}
	} else if m := monthFirst.FindStringSubmatch(text); m != nil && monthOf(m[1]) > 0 {
		s.date = [3]int{monthOf(m[1]), atoi(m[2]), atoi(m[3])}
		s.orders = []string{"mdy"}
		rest = m[4]
	} else {
		return parseNumber(text)
	}
	s.clock, s.zone, ok = parseClock(rest)
	return s, ok
}

// defaultOrderMark, as the second element of stamp.orders, means that the first order applies
// unless --date-order names another.
const defaultOrderMark = ""

// parseNumber reads Unix time from seconds to nanoseconds, and a spreadsheet's day numbers.
func parseNumber(text string) (s stamp, ok bool) {
	n, err := strconv.ParseFloat(strings.Replace(text, ",", ".", 1), 64)
	switch {
	case err != nil || !isNumber(text):
	case strings.Contains(text, "e+") && len(text) < 14: // a spreadsheet has cut off its digits
	case n >= 1e8 && n < 1e19:
		at, ok := dialect.UnixTime(strings.Replace(text, ",", ".", 1))
		return stamp{instant: at.Std().Round(time.Millisecond)}, ok
	case n >= 25569 && n < 100_000: // from 1970
		day := time.Date(1899, 12, 30+int(n), 0, 0, 0, 0, time.UTC)
		return stamp{date: [3]int{day.Year(), int(day.Month()), day.Day()}, orders: []string{"ymd"}, serial: true, clock: partOfDay(n-math.Floor(n), text)}, true
	}
	return s, false
}

// partOfDay converts a fraction of a day to a time of day. It rounds to the minute or second if the
// number of decimals in text allows for that much error.
func partOfDay(fraction float64, text string) time.Duration {
	exact := time.Duration(fraction * float64(24*time.Hour))
	decimals := len(text) - 1 - strings.IndexAny(text, ".,")
	tolerance := min(time.Duration(float64(12*time.Hour)*math.Pow10(-decimals)), 5*time.Second)
	for _, unit := range []time.Duration{time.Minute, time.Second} {
		if (exact.Round(unit) - exact).Abs() <= tolerance {
			return exact.Round(unit)
		}
	}
	return exact.Round(time.Millisecond)
}

// parseClock reads a time of day and a zone, either of which may be absent. 24:00 ends a day.
func parseClock(text string) (clock time.Duration, zone string, ok bool) {
	m := clockText.FindStringSubmatch(text)
	if m == nil {
		return 0, "", false
	}
	hour := atoi(m[1])
	minute := atoi(m[2])
	second := atoi(m[3])
	invalidTwelveHour := hour > 12 || hour == 0 && m[5] == "p"
	if m[5] != "" && invalidTwelveHour {
		return 0, "", false
	} else if m[5] == "p" {
		hour = hour%12 + 12
	} else if m[5] == "a" {
		hour %= 12
	}
	clock = time.Duration(hour*3600+minute*60+second)*time.Second + time.Duration(atoi((m[4] + "000000000")[:9]))
	return clock, m[6] + m[7], minute < 60 && second < 60 && clock <= 24*time.Hour
}

// day returns the date at midnight UTC when read in the given order, and whether that date exists.
func (s *stamp) day(order string) (time.Time, bool) {
	year := s.date[strings.IndexByte(order, 'y')]
	month := s.date[strings.IndexByte(order, 'm')]
	day := s.date[strings.IndexByte(order, 'd')]
	if year < 70 {
		year += 2000
	} else if year < 100 {
		year += 1900
	}
	t := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	return t, int(t.Month()) == month && t.Day() == day
}

// wall returns the time on the clock as if it were UTC, and whether its date exists. order applies if the
// stamp leaves that open.
func (s *stamp) wall(order string) (time.Time, bool) {
	if len(s.orders) == 1 {
		order = s.orders[0]
	}
	day, valid := s.day(order)
	return day.Add(s.clock), valid
}

// ParseZone reads the name of a time zone, or a fixed offset such as +01:00.
func ParseZone(text string) (*time.Location, error) {
	const maxOffset = 14 * 3600
	if seconds, ok := dialect.ParseOffset(strings.TrimLeft(text, "UTCGMutcgm ")); ok && max(seconds, -seconds) <= maxOffset {
		return time.FixedZone(text, seconds), nil
	}
	return time.LoadLocation(text)
}
