package consumer

import (
	"errors"
	"slices"
	"strings"
	"time"
	"unsafe"

	"banyan/internal/text/charset"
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
	raw := unsafe.String(unsafe.SliceData(r.Value), len(r.Value))
	text, decodable := charset.Decode(raw, b.device.encoding)
	converted := text != raw
	if text = strings.TrimRight(text, "\r\n"); text == "" {
		return nil, nil
	}
	events, err := b.parse(text, converted, r)
	if err != nil {
		return nil, err
	}

	size := 0
	for i := range events {
		r.complete(&events[i])
		if err := r.fit(&events[i], decodable); err != nil {
			return nil, err
		}
		size += events[i].Size()
		if size > maxRecordBytes {
			return nil, errors.New("its events have more than 4 MiB")
		}
	}
	if !decodable && len(events) > 0 {
		b.undecodable = new(strings.Clone(events[0].Source))
	}
	return events, nil
}

// parse reads a record's text. converted says that decoding has changed its bytes.
func (b *Batch) parse(text string, converted bool, r *Record) ([]model.Event, error) {
	format := b.device.format
	if format == formatAuto {
		format = formatOf(text)
	}

	switch {
	case format == formatJSON:
		return b.parseJSON(strings.TrimRight(text, "\x00"), converted, r)
	case isBinary(text, converted):
		return nil, errBinary
	case format == formatSyslog:
		sent := r.Time
		if timeOf(sent) == 0 {
			sent = time.Now()
		}
		line := r.Value
		if converted {
			line = []byte(text)
		}
		b.single[0] = b.device.formats.Syslog(line, b.device.zone, sent)
		if b.device.shipperFormats {
			unescape(&b.single[0], r)
		}
	default:
		b.single[0] = model.Event{Name: eventMessage, Severity: model.SeverityInfo, Message: dialect.Plain(text)}
		if b.single[0].Message != text {
			b.single[0].Raw = r.Value
		}
	}
	if converted {
		b.single[0].Raw = r.Value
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

	rest := strings.TrimSpace(text)
	rest, isObject := strings.CutPrefix(strings.TrimSpace(strings.TrimPrefix(rest, "[")), "{")
	if isObject && strings.HasPrefix(strings.TrimSpace(rest), `"`) {
		return formatJSON
	}
	return formatText
}

// isBinary distinguishes Avro, protobuf and compressed data from text in a legacy encoding. It ignores one
// trailing NUL, which some senders add to text.
func isBinary(text string, converted bool) bool {
	text = strings.TrimSuffix(text, "\x00")
	if !converted {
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
