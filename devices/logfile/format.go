package logfile

import (
	"strings"

	"banyan/logging/dialect"
	"banyan/model"
)

// Formats of lines.
const (
	formatLine    = "line"
	formatAuto    = "auto"
	formatSyslog  = "syslog"
	formatApache  = "apache"
	formatJSON    = "json"
	formatPattern = "pattern"
)

var formats = []string{formatLine, formatAuto, formatSyslog, formatApache, formatJSON, formatPattern}

// parser parses an event's text, which is valid UTF-8 and already set as the message. It returns
// false if the text is not in its format; any changes to the event and the fields are then
// discarded.
type parser func(text string, e *model.Event, add *fields) bool

func (o *options) parser(c *clock) parser {
	switch o.format {
	case formatAuto:
		return c.auto
	case formatSyslog:
		return c.syslog
	case formatApache:
		return c.apache
	case formatJSON:
		return c.json
	case formatPattern:
		return newPattern(o.pattern, o.layout, c).parse
	}
	return func(string, *model.Event, *fields) bool { return true }
}

// maker converts texts to events. The events share buffers, which are never overwritten.
type maker struct {
	clock      clock
	parse      parser
	source     string
	containers bool // lines may be wrapped by a container runtime
	pattern    bool // the format is the user's own
	fields     fields

	unparsed, unknownTime, unknownEncoding int64
}

func newMaker(o *options) *maker {
	m := &maker{clock: clock{zone: o.zone, order: o.order}, source: o.source, containers: o.format == formatAuto, pattern: o.format == formatPattern}
	m.clock.shipperFormats = o.shipperFormats
	m.parse = o.parser(&m.clock)
	return m
}

// piece describes where a text comes from.
type piece struct {
	path  string       // the file, if the path has a wildcard; otherwise empty
	part  int          // number of the part of an overlong text, from 1; 0 if whole
	first *model.Event // time, source and severity of the first part

	charset dialect.Charset // character encoding of the file
}

// event builds an event from a text without its line end, given both as bytes and as a string, and
// returns its size. The result never exceeds the limits of an event.
func (m *maker) event(e *model.Event, raw []byte, text string, of piece) (size int) {
	written, sure := of.charset.Decode(text)
	if !sure {
		m.unknownEncoding++
	}
	written = strings.TrimSuffix(strings.TrimPrefix(written, byteOrderMark), "\r")
	line := dialect.Plain(written)
	m.plain(e, line)
	m.fields.begin()
	if of.part > 1 {
		if of.first.Severity != 0 {
			e.Time = of.first.Time
			e.Source = of.first.Source
			e.Severity = of.first.Severity
		}
		if m.containers {
			if content, _, wrapped := unwrap(line); wrapped {
				e.Message = content
			}
		}
		return m.finish(e, raw, text, of)
	}
	parsed := m.try(line, e)
	if !parsed && m.pattern && len(line) != len(written) {
		parsed = m.try(written, e) // the pattern may match the colour escape codes explicitly
	}
	if parsed {
		if len(e.Source) > model.MaxEventSource || e.Source == "" {
			e.Source = m.source
		}
		if len(e.Message) != len(line) {
			e.Message = dialect.Plain(e.Message) // JSON encodes colour escape codes as \u001b
		}
		if size = m.finish(e, raw, text, of); e.Validate() == nil {
			if m.clock.unknownTime && e.Time == 0 {
				m.unknownTime++
			}
			return size // an invalid event would block the file, so one that is too large stays unparsed
		}
	}
	m.unparsed++
	m.fields.drop()
	m.plain(e, line)
	return m.finish(e, raw, text, of)
}

const byteOrderMark = "\uFEFF"

// try parses a line from a clean start.
func (m *maker) try(line string, e *model.Event) bool {
	m.fields.drop()
	m.plain(e, line)
	m.clock.unknownTime = false
	return m.parse(line, e, &m.fields)
}

// plain resets e to an unparsed event.
func (m *maker) plain(e *model.Event, line string) {
	*e = model.Event{Name: "line", Source: m.source, Severity: model.SeverityNotice, Message: line}
}

// finish adds what every event has.
func (m *maker) finish(e *model.Event, raw []byte, text string, of piece) (size int) {
	if of.part > 0 {
		m.fields.add("part", model.Int64(int64(of.part)))
	}
	if of.path != "" {
		m.fields.add("log.file.path", model.String(of.path))
	}
	e.Fields = m.fields.end()
	if e.Message != text {
		e.Raw = raw
	}
	return e.Size()
}

// fields collects the fields of successive events in slabs that many events share.
type fields struct {
	slab []model.Argument
	from int // start of the current event's fields
}

const (
	maxFormatFields = model.MaxEventFields - 2 // fields from the log format; the driver adds up to two more
	maxSlab         = 2048
)

func (f *fields) begin() { f.from = len(f.slab) }

func (f *fields) drop() { f.slab = f.slab[:f.from] }

func (f *fields) all() []model.Argument { return f.slab[f.from:] }

func (f *fields) end() []model.Argument {
	if len(f.slab) == f.from {
		return nil
	}
	return f.slab[f.from:len(f.slab):len(f.slab)]
}

// add adds a field. When the slab is full it starts a new one, and leaves the old one to the
// earlier events.
func (f *fields) add(name string, value model.Value) {
	if len(f.slab) == cap(f.slab) {
		own := f.all()
		next := make([]model.Argument, len(own), max(16, 2*len(own), min(2*cap(f.slab), maxSlab)))
		copy(next, own)
		f.slab, f.from = next, 0
	}
	f.slab = append(f.slab, model.Argument{Name: name, Value: value})
}

// set adds a field whose name or count depends on the line. A field that exceeds a limit remains
// only in the raw line. For duplicate names the last wins, as in most JSON parsers.
func (f *fields) set(name string, value model.Value) {
	all := f.all()
	for i := range all {
		if all[i].Name == name {
			all[i].Value = value
			return
		}
	}
	validName := name != "" && len(name) <= model.MaxEventSource
	reserved := name == "part" || name == "log.file.path"
	if len(all) == maxFormatFields || !validName || reserved {
		return
	}
	f.add(name, value)
}
