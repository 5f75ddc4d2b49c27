package syslog

import (
	"bytes"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/logging/dialect"
	"banyan/model"
)

// EventName is the name of all events here.
const EventName = "message"

// Names of the fields of an event. Parameters of structured data are called SD-ID.NAME.
const (
	fieldFacility = "facility"
	fieldAppName  = "app_name"
	fieldProcID   = "proc_id"
	fieldMsgID    = "msg_id"
	fieldFrom     = "from"

	headerFields = 5 // how many these are
)

// facilities are the names of those of RFC 5424, section 6.2.1, as syslog.conf calls them.
var facilities = func() (values []model.Value) {
	for name := range strings.FieldsSeq("kern user mail daemon auth syslog lpr news uucp cron authpriv ftp ntp audit alert clock " +
		"local0 local1 local2 local3 local4 local5 local6 local7") {
		values = append(values, model.String(name))
	}
	return values
}()

// Parser makes events of syslog messages: of RFC 5424, and of whatever devices send and call RFC 3164.
type Parser struct {
	Zone *time.Location // of times that do not say theirs

	charset dialect.Charset // of messages; the zero one detects it
	counts  *counts         // of what could not be interpreted; may be nil
}

// Parse makes an event of one message, and keeps nothing of its bytes. Who sent it is what the event is about where the message names no host. A time without a
// year gets the one that brings it nearest to now. False means that there is neither a priority nor a time at the beginning: the event then
// has the whole text.
func (p Parser) Parse(message []byte, from string, now time.Time) (model.Event, bool) {
	e, understood := p.parse(bytes.Clone(message), from, now, &scratch{})
	e.Raw = bytes.Clone(e.Raw) // its texts are not to change with it
	return e, understood
}

// parse is Parse for who leaves the message as it is for as long as the event is used, whose texts and Raw lie in it. Its fields lie in memory.
func (p Parser) parse(message []byte, from string, now time.Time, memory *scratch) (model.Event, bool) {
	whole := lent(message)
	text := trimEnd(whole)
	h := header{severity: model.SeverityNotice}
	rest := h.priority(text)
	prioritized := len(rest) < len(text)

	structured, body, understood := h.current(rest, p.Zone, now, prioritized)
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
	if e.Message = p.readable(body); e.Message != whole {
		e.Raw = message
	}
	return e, understood
}

// readable is a text in UTF-8, without a byte order mark or colours. One that is so already is not copied.
func (p Parser) readable(text string) string {
	charset := p.charset
	if charset.Name() != "" && utf8.ValidString(text) {
		charset = dialect.Charset{} // one listener serves many senders, and other encodings are rarely valid UTF-8
	}
	text, sure := charset.Decode(strings.TrimPrefix(text, byteOrderMark))
	if !sure && p.counts != nil {
		p.counts.unknownEncoding.Add(1)
	}
	return dialect.Plain(text)
}

// goOn is the event of a later piece of a message that was split: it says of itself what the first one says, without structured data.
func (p Parser) goOn(first *model.Event, piece []byte) model.Event {
	e := *first
	if e.Message, e.Raw = p.readable(string(piece)), nil; e.Message != string(piece) {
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

// trimEnd takes off what senders put behind a message.
func trimEnd(text string) string {
	for len(text) > 0 && (text[len(text)-1] == '\n' || text[len(text)-1] == '\r' || text[len(text)-1] == 0) {
		text = text[:len(text)-1]
	}
	return text
}

// fields are those of the header, with room for more.
func (h *header) fields(memory *scratch, source, from string, more int) []model.Argument {
	fields := memory.room(headerFields + min(more, maxStructured))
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
