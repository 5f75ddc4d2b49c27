package amqp

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"banyan/devices/internal/mapping"
	"banyan/internal/text/charset"
	"banyan/internal/text/severity"
	"banyan/model"

	amqp091 "github.com/rabbitmq/amqp091-go"
)

// maxBody leaves room in an event for a message's properties.
const maxBody = 250 << 10

// timeOf converts the timestamp property, in which many publishers put milliseconds instead of
// seconds. It returns 0 if the timestamp is missing or implausible.
func timeOf(t time.Time) model.Time {
	if t.Unix() > 1e11 {
		t = time.UnixMilli(t.Unix())
	}
	if t.Year() < 2000 || t.Year() > 2200 {
		return 0
	}
	return model.TimeOf(t)
}

// eventOf converts any message to a valid event. The event has the whole body, unless the body is
// too large: then the event is eventRefused. undecodable means that the body is text in another encoding.
func eventOf(m *amqp091.Delivery, encoding charset.Encoding) (e model.Event, undecodable bool) {
	e = model.Event{Name: eventMessage, Severity: model.SeverityInfo, Time: timeOf(m.Timestamp), Source: strings.ToValidUTF8(cmp.Or(m.AppId, m.RoutingKey), "")}
	for _, property := range [][2]string{{"amqp.exchange", m.Exchange}, {"amqp.routing_key", m.RoutingKey}, {"amqp.message_id", m.MessageId}} {
		if property[1] != "" {
			e.Fields = append(e.Fields, model.Argument{Name: property[0], Value: model.String(property[1])})
		}
	}
	if m.Redelivered {
		e.Fields = append(e.Fields, model.Argument{Name: "amqp.redelivered", Value: model.Bool(true)})
	}

	body, err := decompressed(m, maxBody)
	if err != nil {
		body = m.Body // it is stored as it came
	}
	if len(body) > maxBody {
		e.Name = eventRefused
		e.Severity = model.SeverityWarning
		e.Raw = body[:16<<10]
		e.Message = fmt.Sprintf("a message of %d bytes was rejected: at most %d are allowed", len(body), maxBody)
		return e, false
	}
	content := &mapping.Content{Payload: body, Encoding: cmp.Or(encoding, declaredEncoding(m))}
	if e.Message = content.Text(); e.Message != string(body) {
		e.Raw = body
	}
	if fields, object := mapping.Fields(content); object {
		if parsed := withFields(e, fields, body); parsed.Validate() == nil {
			return parsed, content.IsUndecodable()
		}
	}
	isBinary := strings.ContainsRune(e.Message, 0) && !utf8.Valid(body)
	if isBinary || e.Validate() != nil { // the text and the bytes together may be too large
		e.Message = fmt.Sprintf("%d bytes that are not plain text", len(body))
	}
	return e, content.IsUndecodable()
}

// withFields copies the well-known members of a JSON object, such as message and severity, into the
// event. The other members become fields.
func withFields(e model.Event, fields []model.Argument, body []byte) model.Event {
	e.Fields = slices.Clone(e.Fields)
	for _, f := range fields {
		text := f.Value.Text()
		level := severity.OfField(f.Value, fields)
		at, timeErr := time.Parse(time.RFC3339, text)
		namesTime := f.Name == "time" || f.Name == "timestamp"
		switch {
		case f.Value.IsNone():
		case (f.Name == "message" || f.Name == "msg") && text != "":
			e.Message, e.Raw = text, body
		case (f.Name == "severity" || f.Name == "level") && level != 0:
			e.Severity = level
		case f.Name == "source" && text != "":
			e.Source = text
		case namesTime && timeErr == nil && timeOf(at) != 0:
			e.Time = timeOf(at)
		default:
			e.Fields = append(e.Fields, f)
		}
	}
	return e
}
