package schedule

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // small devices often have no zone files

	"banyan/internal/invalid"
)

// ParseZone reads an IANA time zone, or Local. Empty means UTC.
func ParseZone(name string) (*time.Location, error) {
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, invalid.Input("write it like Europe/Berlin, UTC or Local", "there is no time zone %.60q", name)
	}
	return zone, nil
}

// Days is a set of days, indexed by time.Weekday.
type Days [7]bool

var (
	everyDay = Days{true, true, true, true, true, true, true}
	dayNames = []string{"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"}
	// wordPattern finds what commas or spaces separate. A range may have spaces around its dash.
	wordPattern  = regexp.MustCompile(`[^\s,-]+(?:\s*-\s*[^\s,-]+)*|-`)
	timesPattern = regexp.MustCompile(`^(\d\d?):([0-5]\d)\s*-\s*(\d\d?):([0-5]\d)$`)
)

// DayChoices are what a form offers for ParseDays.
var DayChoices = []string{"mon-fri", "mon", "tue", "wed", "thu", "fri", "sat", "sun"}

// ParseDays reads days and ranges like "mon-fri" or "Saturday, sun". A name may be cut to three
// letters or more, and a range may wrap around the weekend. Empty means every day.
func ParseDays(text string) (Days, error) {
	var days Days
	for i, word := range wordPattern.FindAllString(text, -1) {
		if !days.add(word) {
			return Days{}, invalid.Input("write it like mon-fri or sat,sun", "item %d, %.32q, is not a day", i+1, word)
		}
	}
	if days == (Days{}) {
		return everyDay, nil
	}
	return days, nil
}

// add adds a day or a range, and reports whether the word was one.
func (d *Days) add(word string) bool {
	day := func(name string) int {
		name = strings.ToLower(strings.TrimSpace(name))
		return slices.IndexFunc(dayNames, func(full string) bool { return len(name) >= 3 && strings.HasPrefix(full, name) })
	}
	from, until, isRange := strings.Cut(word, "-")
	if !isRange {
		until = from
	}
	first, last := day(from), day(until)
	if first < 0 || last < 0 {
		return false
	}
	for ; first != last; first = (first + 1) % len(d) {
		d[first] = true
	}
	d[last] = true
	return true
}

// numbers writes the days as the weekday field of a cron expression.
func (d *Days) numbers() string {
	var all []string
	for day, in := range d {
		if in {
			all = append(all, strconv.Itoa(day))
		}
	}
	return strings.Join(all, ",")
}

// Weekly is a set of periods that repeat each week. An empty one covers all times.
type Weekly []Period

// Period starts on each of its days. If Until is not after From, it ends on the following day.
type Period struct {
	Days        Days
	From, Until int // minutes after midnight
}

const minutesPerDay = 24 * 60

// ParseWeekly reads periods like "mon-fri 08:00-18:00; sat,sun". Days or times may be left out.
func ParseWeekly(text string) (Weekly, error) {
	var all Weekly
	offset := 0
	for part := range strings.SplitSeq(text, ";") {
		p, timed := Period{Until: minutesPerDay}, false
		words := wordPattern.FindAllStringIndex(part, -1)
		for _, span := range words {
			switch word := part[span[0]:span[1]]; {
			case !timed && p.setTimes(word):
				timed = true
			case timed || !p.Days.add(word):
				return nil, invalid.Input("write it like mon-fri 08:00-18:00; sat,sun 22:00-06:00", "at character %d: unexpected %.40q", offset+span[0]+1, word)
			}
		}
		if p.Days == (Days{}) {
			p.Days = everyDay
		}
		if len(words) > 0 {
			all = append(all, p)
		}
		offset += len(part) + 1
	}
	return all, nil
}

func (p *Period) setTimes(word string) bool {
	m := timesPattern.FindStringSubmatch(word)
	if m == nil {
		return false
	}
	minutes := func(hour, minute string) int {
		h, _ := strconv.Atoi(hour)
		m, _ := strconv.Atoi(minute)
		return h*60 + m
	}
	p.From, p.Until = minutes(m[1], m[2]), minutes(m[3], m[4])
	return p.From < minutesPerDay && p.Until <= minutesPerDay
}

// Covers reports whether a time is in a period. It compares the wall clock in that time's zone, so
// periods follow daylight saving time.
func (w Weekly) Covers(now time.Time) bool {
	today := int(now.Weekday())
	minute := now.Hour()*60 + now.Minute()
	return len(w) == 0 || slices.ContainsFunc(w, func(p Period) bool {
		if p.From < p.Until {
			return p.Days[today] && p.From <= minute && minute < p.Until
		}
		beganToday := p.Days[today] && minute >= p.From
		beganYesterday := p.Days[(today+6)%7] && minute < p.Until
		return beganToday || beganYesterday
	})
}

// horizon bounds the search of After.
const horizon = 366 * 24 * time.Hour

// After returns the time at which the duration d has passed since start, counting only time within the
// periods. It uses the zone of start. Beyond a year from the start, all time counts.
func (w Weekly) After(start time.Time, d time.Duration) time.Time {
	at := start
	for len(w) > 0 && at.Sub(start) < horizon {
		step := w.nextEdge(at).Sub(at)
		if w.Covers(at) {
			if step > d {
				break
			}
			d -= step
		}
		at = at.Add(step)
	}
	return at.Add(d)
}

// nextEdge returns the first time after now at which Covers may change.
func (w Weekly) nextEdge(now time.Time) time.Time {
	minute := now.Hour()*60 + now.Minute()
	next := minutesPerDay
	for _, p := range w {
		for _, edge := range []int{p.From, p.Until} {
			if edge > minute {
				next = min(next, edge)
			}
		}
	}

	intoMinute := time.Duration(now.Second())*time.Second + time.Duration(now.Nanosecond())
	edge := now.Add(time.Duration(next-minute)*time.Minute - intoMinute)
	if _, shift := now.ZoneBounds(); shift.After(now) && shift.Before(edge) { // the wall clock jumps
		return shift
	}
	return edge
}
