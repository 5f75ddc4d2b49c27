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

// parser says what the text of an event means. The text is valid UTF-8 and the message already. False means that it is not of the format: whatever was set
// in the event and added to the fields is thrown away then.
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

// maker makes events of texts. Events share memory, which is never written again.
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
	m.parse = o.parser(&m.clock)
	return m
}

// piece says what a text is a piece of.
type piece struct {
	path  string       // of the file, where several are followed; else empty
	part  int          // of a text that was too long, from 1; 0 for a whole one
	first *model.Event // what the first part told

	charset dialect.Charset // of the file
}

// event makes an event of a text, given as bytes and as a string, without the end of its line, and returns how big it is. It never breaks a limit of events.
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
			e.Time, e.Source, e.Severity = of.first.Time, of.first.Source, of.first.Severity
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
		parsed = m.try(written, e) // the pattern may spell out the colours
	}
	if parsed {
		if len(e.Source) > model.MaxEventSource || e.Source == "" {
			e.Source = m.source
		}
		if len(e.Message) != len(line) {
			e.Message = dialect.Plain(e.Message) // JSON has colours as \u001b
		}
		if size = m.finish(e, raw, text, of); e.Validate() == nil {
			if m.clock.unknownTime && e.Time == 0 {
				m.unknownTime++
			}
			return size // else it is too large, as where a few bytes of JSON mean many; one event that is refused would stop the whole file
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

// plain is an event of which nothing is known.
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

// fields collects the fields of one event after another in pieces of memory that many events share.
type fields struct {
	slab []model.Argument
	from int // where those of the event begin
}

const (
	mostFields = model.MaxEventFields - 2 // of the format; two are ours
	mostSlab   = 2048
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

// add adds a field. A full piece of memory is left to the events that have their fields in it.
func (f *fields) add(name string, value model.Value) {
	if len(f.slab) == cap(f.slab) {
		own := f.all()
		next := make([]model.Argument, len(own), max(16, 2*len(own), min(2*cap(f.slab), mostSlab)))
		copy(next, own)
		f.slab, f.from = next, 0
	}
	f.slab = append(f.slab, model.Argument{Name: name, Value: value})
}

// set adds a field whose name or number the line decides. What breaks a limit stays in the line only; of two with one name the last is taken, as most readers of JSON do.
func (f *fields) set(name string, value model.Value) {
	all := f.all()
	for i := range all {
		if all[i].Name == name {
			all[i].Value = value
			return
		}
	}
	if len(all) == mostFields || name == "" || len(name) > model.MaxEventSource || name == "part" || name == "log.file.path" {
		return
	}
	f.add(name, value)
}
