package logfile

import (
	"slices"
	"strings"

	"banyan/internal/text/severity"
	"banyan/model"
)

// role is the meaning of a key in a JSON log line, such as the time or the level.
type role uint8

const (
	roleNone role = iota
	roleTime
	roleSeverity
	roleSource
	roleMessage
	roles
)

// roleOf returns what common loggers mean by a key, ignoring case. If a line has several keys for
// one role, the lowest rank wins.
func roleOf(key string) (what role, rank int) {
	if what, rank = roleOfExact(key); what != roleNone || len(key) < 2 {
		return what, rank
	}
	var lower [24]byte
	upper := false
	for i := range min(len(key), len(lower)) {
		lower[i] = key[i]
		if key[i] >= 'A' && key[i] <= 'Z' {
			lower[i], upper = key[i]|0x20, true
		}
	}
	if !upper || len(key) > len(lower) {
		return roleNone, 0
	}
	what, rank = roleOfExact(string(lower[:len(key)]))
	return what, rank + foldedRank
}

// foldedRank is added to the rank of a key that matches only when case is ignored.
const foldedRank = 5

func roleOfExact(key string) (what role, rank int) {
	switch key {
	case "time", "@timestamp":
		return roleTime, 0
	case "timestamp", "ts", "@t":
		return roleTime, 1
	case "t", "T", "datetime", "asctime", "t.$date", "__REALTIME_TIMESTAMP", "timemillis", "timecreated", "eventtime":
		return roleTime, 2
	case "instant.epochsecond", "timestamp.seconds", "record.time.timestamp", "time_iso8601", "time_local", "log_time":
		return roleTime, 3
	case "level", "severity":
		return roleSeverity, 0
	case "@level", "log.level", "levelname", "lvl", "loglevel", "severity_text", "s", "PRIORITY":
		return roleSeverity, 1
	case "@l", "L", "level_name", "log_level", "error_severity", "severitytext", "leveldisplayname", "record.level.name", "levelno", "severity_number":
		return roleSeverity, 2
	case "host", "hostname", "host.name", "_HOSTNAME":
		return roleSource, 0
	case "machinename":
		return roleSource, 1
	case "message", "msg":
		return roleMessage, 0
	case "short_message", "MESSAGE", "@message", "@m", "renderedmessage", "record.message", "fields.message":
		return roleMessage, 1
	case "log", "body", "event", "text":
		return roleMessage, 2
	case "@mt", "messagetemplate", "M":
		return roleMessage, 3
	}
	return roleNone, 0
}

// json parses one JSON object. Keys that have a role (see roleOf) fill the event, and all others
// become fields. Keys of nested objects are named "outer.inner", arrays are stored as JSON text, and
// null values are omitted.
func (c *lineParser) json(line string, e *model.Event, out *fields) bool {
	r := newJSONReader(line, out)
	r.skipSpace()
	if !r.object("", 0) || r.skipSpace() != 0 || r.at != len(line) {
		return false
	}
	c.assign(&r, e, line)
	return true
}

// assign fills the event from the keys that have a role, and leaves the others as fields. Each role
// uses its best-ranked key with a valid value. A level's name beats its number, whose scale varies.
// object is the whole line if that is JSON, and otherwise empty.
func (c *lineParser) assign(r *jsonReader, e *model.Event, object string) {
	all := r.out.all()
	var best [roles]struct{ field, rank int } // field counts from 1
	var filled [roles]bool
	var timed, compact bool
	for i := range all {
		f := &all[i]
		what, rank := roleOf(f.Name)
		if what == roleNone {
			continue
		}
		timed = timed || what == roleTime && len(f.Name) > 1
		compact = compact || f.Name == "@t"
		value := f.Value
		if what == roleSeverity && value.Type() == model.TypeInt64 {
			if rank >= foldedRank {
				continue // Windows and .NET count their levels in other ways
			}
			rank += 2 * foldedRank
			if f.Name == "levelno" {
				value = model.Int64(value.Int64() + 10) // Python's level numbers are 10 lower than Bunyan's
			} else if f.Name == "severity_number" {
				value = model.String(model.SeverityOfTelemetry(int(value.Int64())).String())
			}
		}
		if b := &best[what]; (b.field == 0 || rank < b.rank) && c.fill(e, what, value) {
			b.field, b.rank = i+1, rank
			filled[what] = true
		}
	}

	if c.shipperFormats && object != "" {
		c.applyShipperKeys(e, all, object, filled)
	}
	c.unknownTime = timed && e.Time == 0
	if compact && best[roleSeverity].field == 0 {
		e.Severity = model.SeverityInfo // Serilog's compact format leaves that level out
	}

	kept := all[:0]
	consumed := [...]int{best[roleTime].field, best[roleSeverity].field, best[roleSource].field, best[roleMessage].field}
	for i := range all {
		if !slices.Contains(consumed[:], i+1) {
			kept = append(kept, all[i])
		}
	}
	r.out.slab = r.out.slab[:r.out.from+len(kept)]
}

// fill sets the event's attribute for a role. It returns false if the value does not suit the role,
// so that it stays a field.
func (c *lineParser) fill(e *model.Event, what role, v model.Value) (ok bool) {
	switch what {
	case roleTime:
		var t model.Time
		switch v.Type() {
		case model.TypeString:
			t, ok = c.parseTime(v.Text())
		case model.TypeInt64:
			t, ok = sinceEpoch(float64(v.Int64()))
		case model.TypeFloat64:
			t, ok = sinceEpoch(v.Float64())
		}
		if ok {
			e.Time = t
		}
	case roleSeverity:
		var s model.Severity
		if text := v.Text(); v.Type() == model.TypeString {
			if s = severity.OfLevel(text); s == 0 && len(text) == 1 {
				s = severity.OfNumber(int64(number(text)))
			}
		} else if v.Type() == model.TypeInt64 {
			s = severity.OfNumber(v.Int64())
		}
		if ok = s != 0; ok {
			e.Severity = s
		}
	case roleSource:
		if ok = v.Type() == model.TypeString && v.Text() != "" && len(v.Text()) <= model.MaxEventSource; ok {
			e.Source = v.Text()
		}
	case roleMessage:
		if ok = v.Type() == model.TypeString; ok {
			e.Message = strings.TrimSuffix(v.Text(), "\n") // Docker keeps the trailing newline
		}
	}
	return ok
}
