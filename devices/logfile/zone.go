package logfile

import (
	"path"
	"strings"
	"sync"
	"time"

	"banyan/internal/text/dialect"
	"banyan/model"
)

// zone is the time zone of a timestamp. The zero value means that it names none.
type zone struct {
	name     string         // a time zone abbreviation without an offset
	offset   int            // seconds east of UTC
	numeric  bool           // ahead is set
	location *time.Location // a time zone named in full, as PHP writes it
}

// zone reads Z, an offset or an abbreviation, and combinations like GMT+1 and "+0100 CET".
func (r *stampReader) zone(local *time.Location) (z zone) {
	start := r.at
	spaced := r.oneOf(" ") != 0
	if r.oneOf("Z") != 0 || !spaced && r.oneOf("z") != 0 {
		if r.wordEnds(r.at) {
			return zone{numeric: true}
		}
		r.at--
	}
	if z.location = r.location(); z.location != nil {
		return z
	}
	if z.name = r.abbreviation(); z.name != "" {
		if z.name != "UTC" && z.name != "GMT" {
			return z
		}
		if r.digitFollows(" +") {
			r.at++
		}
		ahead, n := dialect.CutOffset(r.text[r.at:])
		r.at += n
		return zone{offset: ahead, numeric: true}
	}
	ahead, n := dialect.CutOffset(r.text[r.at:])
	rest := r.text[r.at+n:]
	colonContinues := len(rest) > 1 && rest[0] == ':' && rest[1] != ' '
	ok := n >= 3 && r.wordEnds(r.at+n) && !colonContinues
	hoursOnly := spaced && n == 3
	textFollows := rest != "" && rest[0] != ']' && !strings.HasPrefix(rest, " [")
	if ok && hoursOnly && textFollows {
		// PostgreSQL writes " +03", but a message may begin with "-12 degrees" as well.
		_, own := time.Date(r.day.year, time.Month(r.day.month), r.day.day, r.day.hour, 0, 0, 0, local).Zone()
		ok = own == ahead
	}
	if !ok {
		r.at = start
		return zone{}
	}
	r.at += n
	start = r.at
	if r.oneOf(" ") == 0 || r.abbreviation() == "" {
		r.at = start
	}
	return zone{offset: ahead, numeric: true}
}

// locations caches the zones that lines have named in full. Only names that exist are stored, so it is
// no larger than the time zone database.
var locations sync.Map

// location consumes a zone name like Europe/Berlin, or returns nil.
func (r *stampReader) location() *time.Location {
	name := r.text[r.at:min(len(r.text), r.at+40)]
	if end := strings.IndexAny(name, " ]:,"); end >= 0 {
		name = name[:end]
	}
	switch area, _, _ := strings.Cut(name, "/"); area {
	case "Africa", "America", "Asia", "Atlantic", "Australia", "Europe", "Indian", "Pacific", "Etc", "US":
	default:
		return nil
	}
	known, is := locations.Load(name)
	if !is {
		place, err := time.LoadLocation(name)
		if err != nil || path.Clean(name) != name {
			return nil
		}
		known, _ = locations.LoadOrStore(strings.Clone(name), place)
	}
	r.at += len(name)
	return known.(*time.Location)
}

// abbreviation consumes a known zone abbreviation, or returns "".
func (r *stampReader) abbreviation() string {
	end := r.at
	for end < len(r.text) && r.text[end] >= 'A' && r.text[end] <= 'Z' {
		end++
	}
	name := r.text[r.at:end]
	if !r.wordEnds(end) || !dialect.IsZone(name) {
		return ""
	}
	r.at = end
	return name
}

func (r *stampReader) wordEnds(at int) bool { return at == len(r.text) || !isWordByte(r.text[at]) }

// digitFollows reports whether prefix and then a digit come next.
func (r *stampReader) digitFollows(prefix string) bool {
	rest, found := strings.CutPrefix(r.text[r.at:], prefix)
	return found && rest != "" && rest[0]-'0' <= 9
}

// instantIn converts a calendar time in a zone to an instant. ok is false if there is no such time.
// If the zone is ambiguous, the instant is 0 and unknownTime is set.
func (c *lineParser) instantIn(m minute, second, nanoseconds int, z zone) (t model.Time, ok bool) {
	if t, ok = c.instant(m, second, nanoseconds, z != zone{}); !ok {
		return 0, false
	}
	if z.location != nil {
		return model.TimeOf(time.Date(m.year, time.Month(m.month), m.day, m.hour, m.minute, second, nanoseconds, z.location)), true
	}
	if z.name != "" {
		if z.offset, ok = dialect.Offset(z.name, int64(t)/1e9, c.zone); !ok {
			c.unknownTime = true
			return 0, true
		}
	}
	return t - model.Time(z.offset)*1e9, true
}

// parseLayout parses a time with a Go layout. The standard library treats an abbreviation that the
// location does not use as UTC, so abbreviations are resolved here.
func (c *lineParser) parseLayout(layout, text string) (model.Time, bool) {
	t, err := time.ParseInLocation(layout, text, time.UTC)
	if err != nil {
		return 0, false
	}
	if c.lastLayout != layout {
		one := time.Date(2001, 2, 3, 0, 0, 0, 0, time.UTC)
		c.lastLayout = layout
		c.layoutHasDay = one.Format(layout) != one.AddDate(0, 0, 7).Format(layout)
	}
	if !c.layoutHasDay {
		return 0, false
	}
	var z zone
	switch name, ahead := t.Zone(); {
	case strings.Contains(layout, "-07") || strings.Contains(layout, "Z07"):
		z = zone{offset: ahead, numeric: true}
	case strings.Contains(layout, "MST"):
		t = t.UTC() // for GMT+3, Go invents a zone but leaves the clock reading in UTC
		z.offset, _ = dialect.CutOffset(strings.TrimPrefix(name, "GMT"))
		if strings.ContainsAny(name, "+-") {
			z.numeric = true
		} else {
			z.name = name
		}
	}
	m := minute{year: t.Year(), month: int(t.Month()), day: t.Day(), hour: t.Hour(), minute: t.Minute()}
	if m.year == 0 {
		m.year = c.yearOf(m.month, m.day)
	}
	at, ok := c.instantIn(m, t.Second(), t.Nanosecond(), z)
	return at, ok && at != 0
}
