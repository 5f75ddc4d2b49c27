package logfile

import (
	"strings"

	"banyan/internal/text/charset"
	"banyan/internal/text/clip"
	"banyan/internal/text/dialect"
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

func (o *options) parser(c *lineParser) parser {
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

// eventBuilder converts texts to events. The events share buffers, which are never overwritten.
type eventBuilder struct {
	parser     lineParser
	parse      parser
	source     string
	containers bool // lines may be wrapped by a container runtime
	pattern    bool // the format is the user's own
	fields     fields

	unparsed, unknownTime, unknownEncoding int64
	undecodable                            string // the textOrigin.path of the last text that was counted in unknownEncoding
}

func newEventBuilder(o *options) *eventBuilder {
	m := &eventBuilder{parser: lineParser{zone: o.zone, order: o.order, encoding: o.encoding}, source: o.source, containers: o.format == formatAuto, pattern: o.format == formatPattern}
	m.parser.shipperFormats = o.shipperFormats
	m.parse = o.parser(&m.parser)
	return m
}

// textOrigin describes where a text comes from.
type textOrigin struct {
	path  string       // the file, if the path has a wildcard; otherwise empty
	part  int          // number of the part of an overlong text, from 1; 0 if whole
	first *model.Event // time, source and severity of the first part

	encoding charset.Encoding // of the file
}

// event builds an event from a text without its line end, given both as bytes and as a string, and
// returns its size. The result never exceeds the limits of an event.
func (m *eventBuilder) event(e *model.Event, raw []byte, text string, origin textOrigin) (size int) {
	written, ok := charset.Decode(text, origin.encoding)
	if !ok {
		m.unknownEncoding++
		m.undecodable = origin.path
	}
	if len(written) > maxDecoded {
		written = clip.Prefix(written, maxDecoded)
	}
	written = strings.TrimSuffix(written, "\r")
	line := dialect.Plain(written)
	m.reset(e, line)
	m.fields.begin()
	if origin.part > 1 {
		if origin.first.Severity != 0 {
			e.Time = origin.first.Time
			e.Source = origin.first.Source
			e.Severity = origin.first.Severity
		}
		if m.containers {
			if content, _, wrapped := unwrap(line); wrapped {
				e.Message = content
			}
		}
		return m.finish(e, raw, text, origin)
	}

	parsed := m.tryParse(line, e)
	if !parsed && m.pattern && len(line) != len(written) {
		parsed = m.tryParse(written, e) // the pattern may match the colour escape codes explicitly
	}
	if parsed {
		if len(e.Source) > model.MaxEventSource || e.Source == "" {
			e.Source = m.source
		}
		if len(e.Message) != len(line) {
			e.Message = dialect.Plain(e.Message) // JSON encodes colour escape codes as \u001b
		}
		size = m.finish(e, raw, text, origin)
		if e.Validate() == nil {
			if m.parser.unknownTime && e.Time == 0 {
				m.unknownTime++
			}
			return size // an invalid event would block the file, so one that is too large stays unparsed
		}
	}

	m.unparsed++
	m.fields.drop()
	m.reset(e, line)
	return m.finish(e, raw, text, origin)
}

// tryParse resets the event and its fields, and parses a line.
func (m *eventBuilder) tryParse(line string, e *model.Event) bool {
	m.fields.drop()
	m.reset(e, line)
	m.parser.unknownTime = false
	return m.parse(line, e, &m.fields)
}

// reset makes e an unparsed event.
func (m *eventBuilder) reset(e *model.Event, line string) {
	*e = model.Event{Name: "line", Source: m.source, Severity: model.SeverityNotice, Message: line}
}

// finish adds the fields that do not come from the log format, and returns the event's size.
func (m *eventBuilder) finish(e *model.Event, raw []byte, text string, origin textOrigin) (size int) {
	if origin.part > 0 {
		m.fields.add("part", model.Int64(int64(origin.part)))
	}
	if origin.path != "" {
		m.fields.add("log.file.path", model.String(origin.path))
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

// drop discards the current event's fields.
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
