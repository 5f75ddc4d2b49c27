package logfile

import (
	"strconv"
	"strings"

	"banyan/model"
)

// logfmt parses key=value lines, as Go loggers and some firewalls write them: level=info msg="it is
// open" port=443. An unquoted value is an integer or a string. Keys have the same roles as in JSON.
func (c *lineParser) logfmt(line string, e *model.Event, out *fields) bool {
	r := newJSONReader(line, out)
	pairs := 0
	for ; r.skipSpace() != 0; pairs++ {
		key, rest, found := strings.Cut(line[r.at:], "=")
		if !found || !isKey(key) {
			return false
		}
		r.at = len(line) - len(rest)
		if strings.HasPrefix(rest, `"`) {
			text, ok := r.string()
			if !ok || r.at < len(line) && line[r.at] > ' ' {
				return false
			}
			r.field(key, model.String(text))
			continue
		}
		word, _, _ := strings.Cut(rest, " ")
		r.at += len(word)
		if n, err := strconv.ParseInt(word, 10, 64); err == nil && strconv.FormatInt(n, 10) == word { // otherwise converting would lose something, such as leading zeros
			r.field(key, model.Int64(n))
		} else {
			r.field(key, model.String(word))
		}
	}
	if pairs < 2 {
		return false
	}
	c.assign(&r, e, "")
	if e.Time == 0 {
		day, clock, zone := "", "", ""
		for _, f := range out.all() {
			switch f.Name {
			case "date":
				day = f.Value.Text()
			case "time":
				clock = f.Value.Text()
			case "tz", "timezone":
				zone = " " + f.Value.Text()
			}
		}
		if t, ok := c.parseTime(day + " " + clock + zone); ok {
			e.Time, c.unknownTime = t, false
		}
	}
	return true
}

func isKey(text string) bool {
	for i := range len(text) {
		if !isWordByte(text[i]) && strings.IndexByte(".-@/", text[i]) < 0 {
			return false
		}
	}
	return text != "" && (text[0] < '0' || text[0] > '9')
}
