package syslog

import (
	"bytes"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/internal/text/clip"
	"banyan/internal/text/dialect"
	"banyan/model"
)

// EventName is the name of this driver's events.
const EventName = "message"

// Names of the fields of an event. Parameters of structured data are called SD-ID.NAME.
const (
	fieldFacility = "facility"
	fieldAppName  = "app_name"
	fieldProcID   = "proc_id"
	fieldMsgID    = "msg_id"
	fieldFrom     = "from"

	headerFields = 5 // the number of fields above
)

// maxDecoded keeps a decoded message, together with its raw bytes, within the size of an event.
const maxDecoded = 160 << 10

// facilities are the syslog.conf names of the facilities in RFC 5424, section 6.2.1.
var facilities = func() (values []model.Value) {
	for name := range strings.FieldsSeq("kern user mail daemon auth syslog lpr news uucp cron authpriv ftp ntp audit alert clock " +
		"local0 local1 local2 local3 local4 local5 local6 local7") {
		values = append(values, model.String(name))
	}
	return values
}()

// Parser converts syslog messages to events. It reads RFC 5424, and the many variants of RFC 3164.
type Parser struct {
	Zone *time.Location // for timestamps without a zone

	encodings *devices.SenderEncodings // nil for UTF-8
	unescape  bool                     // restores what rsyslog has escaped
	counts    *counts                  // counts what could not be interpreted; may be nil
}

// Parse converts one message to an event, without retaining its bytes. from is the event's source
// if the message names no host. A timestamp without a year gets the year that brings it closest to
// now. If the message begins with neither a priority nor a timestamp, Parse returns false and the
// event has the whole text.
func (p Parser) Parse(message []byte, from string, now time.Time) (model.Event, bool) {
	e, understood := p.parse(bytes.Clone(message), from, now, &scratch{})
	e.Raw = bytes.Clone(e.Raw) // the event's strings share the original buffer
	return e, understood
}

// parse is Parse without copying. The event's strings and Raw point into message, which must not
// change while the event is in use. Its fields are allocated from memory.
func (p Parser) parse(message []byte, from string, now time.Time, memory *scratch) (model.Event, bool) {
	whole := borrowedString(message)
	text := trimEnd(whole)
	h := header{severity: model.SeverityNotice}
	rest := h.priority(text)
	prioritized := len(rest) < len(text)

	structured, body, understood := h.rfc5424(rest, p.Zone, now, prioritized)
	if !understood {
		body, understood = h.legacy(rest, p.Zone, now, prioritized)
	}
	if !understood {
		body = text
	} else if h.time == 0 && structured == "" {
		h.pairs(body, p.Zone, now)
	}
	if h.unclear && p.counts != nil {
		p.counts.unknownTime.Add(1)
	}
	e := model.Event{Time: h.time, Name: EventName, Severity: h.severity, Source: h.host}
	if e.Source == "" {
		e.Source = from
	}
	e.Fields = h.fields(memory, e.Source, from, strings.Count(structured, `="`))
	if structured != "" {
		e.Fields, body = memory.appendStructured(e.Fields, structured)
	}
	e.Message = p.readable(body, e.Source, from)
	if structured != "" {
		e.Message = strings.TrimPrefix(e.Message, " ") // rsyslog forwards the space that follows a tag
	}
	if e.Message != whole {
		e.Raw = message
	}
	return e, understood
}

// readable returns a text as UTF-8, without a byte order mark or colour codes. It copies only if it
// has to.
func (p Parser) readable(text, source, from string) string {
	encoding := charset.UTF8
	if p.encodings != nil {
		encoding = p.encodings.Of(source, from)
	}
	text, ok := charset.Decode(text, encoding)
	if !ok && p.counts != nil {
		p.counts.unknownEncoding.Add(1)
		p.counts.undecodable.Store(new(strings.Clone(source)))
	}
	if len(text) > maxDecoded {
		text = clip.Prefix(text, maxDecoded)
	}
	if p.unescape {
		text = dialect.UnescapeRsyslog(text)
	}
	return dialect.Plain(text)
}

// continuation returns the event for a later piece of a split message. It has the first piece's header,
// without structured data.
func (p Parser) continuation(first *model.Event, piece []byte, from string) model.Event {
	e := *first
	e.Message, e.Raw = p.readable(string(piece), e.Source, from), nil
	if e.Message != string(piece) {
		e.Raw = bytes.Clone(piece)
	}
	for i, f := range e.Fields {
		if strings.IndexByte(f.Name, '.') >= 0 {
			e.Fields = e.Fields[:i:i]
			break
		}
	}
	return e
}

// trimEnd removes trailing line ends and NULs.
func trimEnd(text string) string {
	for len(text) > 0 {
		if last := text[len(text)-1]; last != '\n' && last != '\r' && last != 0 {
			break
		}
		text = text[:len(text)-1]
	}
	return text
}

// fields returns the header's fields, with capacity for more.
func (h *header) fields(memory *scratch, source, from string, more int) []model.Argument {
	fields := memory.allocFields(headerFields + min(more, maxStructured))
	if h.facility > 0 {
		fields = append(fields, model.Argument{Name: fieldFacility, Value: facilities[h.facility-1]})
	}
	for _, f := range [...]struct{ name, text string }{{fieldAppName, h.app}, {fieldProcID, h.process}, {fieldMsgID, h.id}} {
		if f.text != "" {
			fields = append(fields, model.Argument{Name: f.name, Value: model.String(f.text)})
		}
	}
	if from != "" && from != source {
		fields = append(fields, model.Argument{Name: fieldFrom, Value: model.String(from)})
	}
	return fields
}
