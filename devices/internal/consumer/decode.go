package consumer

import (
	"errors"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
	"unsafe"

	"banyan/internal/text/dialect"
	"banyan/model"
)

const (
	formatAuto   = "auto"
	formatJSON   = "json"
	formatSyslog = "syslog"
	formatText   = "text"
)

// Formats are the node's parsers, which a driver may not import. JSON and Syslog are required.
type Formats struct {
	// JSON returns a parser for one goroutine. Its events are valid, and it may reuse their slice.
	JSON func() func(text string) ([]model.Event, error)
	// Syslog parses any line. sent supplies the year of a timestamp that has none.
	Syslog func(line []byte, zone *time.Location, sent time.Time) model.Event
	// ShipperJSON replaces JSON for a device with the setting shipper_formats.
	ShipperJSON func() func(text string) ([]model.Event, error)
}

// Record is a Kafka record or a NATS message.
type Record struct {
	Value  []byte           // events point into it, so it must never change
	Time   time.Time        // for events that have none
	Source string           // for events that have none
	Fields []model.Argument // added to each event
}

var errBinary = errors.New("it is not text")

// decode returns a record's events. The next call overwrites the slice.
func (b *Batch) decode(r *Record) ([]model.Event, error) {
	text := strings.TrimRight(unsafe.String(unsafe.SliceData(r.Value), len(r.Value)), "\r\n")
	if text == "" {
		return nil, nil
	}
	events, err := b.parse(text, r)
	if err != nil {
		return nil, err
	}

	size := 0
	for i := range events {
		r.complete(&events[i])
		if err := r.fit(&events[i]); err != nil {
			return nil, err
		}
		size += events[i].Size()
		if size > maxRecordBytes {
			return nil, errors.New("its events have more than 4 MiB")
		}
	}
	return events, nil
}

func (b *Batch) parse(text string, r *Record) ([]model.Event, error) {
	format := b.device.format
	if format == formatAuto {
		format = formatOf(text)
	}

	switch {
	case format == formatJSON:
		return b.parseJSON(strings.TrimRight(text, "\x00"), r)
	case isBinary(text):
		return nil, errBinary
	case format == formatSyslog:
		sent := r.Time
		if timeOf(sent) == 0 {
			sent = time.Now()
		}
		b.single[0] = b.device.formats.Syslog(r.Value, b.device.zone, sent)
		if b.device.shipperFormats {
			unescape(&b.single[0], r)
		}
	default:
		readable, _ := dialect.Charset{}.Decode(text)
		b.single[0] = model.Event{Name: eventMessage, Severity: model.SeverityInfo, Message: dialect.Plain(readable)}
		if b.single[0].Message != text {
			b.single[0].Raw = r.Value
		}
	}
	return b.single[:], nil
}

// unescape removes rsyslog's escapes from the message of a record's event.
func unescape(e *model.Event, r *Record) {
	if restored := dialect.UnescapeRsyslog(e.Message); restored != e.Message {
		e.Message, e.Raw = restored, r.Value
	}
}

// formatOf detects a format. Lines such as "[INFO] ..." and "{main} ..." are text.
func formatOf(text string) string {
	if rest, opens := strings.CutPrefix(text, "<"); opens {
		after := strings.TrimLeft(rest, "0123456789")
		if len(after) < len(rest) && strings.HasPrefix(after, ">") {
			return formatSyslog
		}
	}

	rest := strings.TrimSpace(strings.TrimPrefix(text, "\uFEFF"))
	rest, isObject := strings.CutPrefix(strings.TrimSpace(strings.TrimPrefix(rest, "[")), "{")
	if isObject && strings.HasPrefix(strings.TrimSpace(rest), `"`) {
		return formatJSON
	}
	return formatText
}

// isBinary distinguishes Avro, protobuf and compressed data from text in a legacy encoding. It ignores one
// trailing NUL, which some senders add to text.
func isBinary(text string) bool {
	text = strings.TrimSuffix(text, "\x00")
	if utf8.ValidString(text) {
		return strings.IndexByte(text, 0) >= 0
	}
	return strings.ContainsFunc(text, func(r rune) bool { return r < '\t' })
}

// complete adds what the broker knows about an event.
func (r *Record) complete(e *model.Event) {
	if e.Time == 0 {
		e.Time = timeOf(r.Time)
	}
	if len(r.Source) <= model.MaxEventSource && e.Source == "" {
		e.Source = strings.ToValidUTF8(r.Source, "?")
	}
	if len(r.Fields) == 0 {
		return
	}

	// An event that has passed through a broker before has fields of these names already.
	own := slices.DeleteFunc(e.Fields, func(f model.Argument) bool {
		return slices.ContainsFunc(r.Fields, func(added model.Argument) bool { return added.Name == f.Name })
	})
	e.Fields = slices.Concat(own, r.Fields)
}

// timeOf returns 0 for a missing or impossible timestamp.
func timeOf(t time.Time) model.Time {
	const year2200 = 7_258_118_400
	if seconds := t.Unix(); seconds <= 0 || seconds > year2200 {
		return 0
	}
	return model.TimeOf(t)
}
