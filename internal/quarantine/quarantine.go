// Package quarantine makes the event that stands for a sender's unusable record. It does not store or
// list such events; the event log does.
package quarantine

import (
	"fmt"
	"strings"

	"banyan/model"
)

// EventName is the name by which the node lists its quarantine.
const EventName = "quarantined"

// maxBytes is how much of a record fits into an event.
const maxBytes = 250 << 10

// Event returns a warning with a record's bytes, and without a time. where says how to find the record
// at its sender. It is stored in the field "record", which also keeps a retry from reading the bytes as
// another node's event.
func Event[Bytes string | []byte](where string, record Bytes, why error) model.Event {
	message := fmt.Sprintf("%s cannot be decoded: %.500v", where, why)
	if len(record) > maxBytes {
		message += fmt.Sprintf("; the first %d of its %d bytes are stored", maxBytes, len(record))
	}
	return model.Event{
		Name: EventName, Severity: model.SeverityWarning, Message: strings.ToValidUTF8(message, "?"), Raw: []byte(record[:min(len(record), maxBytes)]),
		Fields: []model.Argument{{Name: "bytes", Value: model.Int64(int64(len(record)))}, {Name: "record", Value: model.String(where)}},
	}
}
