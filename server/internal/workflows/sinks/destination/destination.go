// Package destination writes records to Kafka, NATS JetStream, PostgreSQL and Parquet files. It has
// no queue and does not retry: its caller reads from a log, and tracks its own position.
package destination

import (
	"context"
	"time"

	"banyan/internal/net/connection"
)

// timeout bounds connecting, and the delivery of one batch.
const timeout = 30 * time.Second

// Destination is a validated configuration.
type Destination interface {
	// Open connects and prepares for records of a layout.
	Open(ctx context.Context, layout *Layout) (Writer, error)
}

// Writer accepts records in order. It is not safe for concurrent use. After an error only Flush and
// Close may be called.
type Writer interface {
	// Write sends records. Without an error, the destination has accepted all that it has not refused.
	// With an error, the outcome is still valid, and the records that it does not list may have arrived.
	Write(ctx context.Context, records []Record) (Outcome, error)
	// Flush returns nil if the records of all successful writes are stored by the destination.
	Flush() error
	Close()
}

// Outcome is what a destination has answered. It names records by their index in the write.
type Outcome struct {
	Stored  []int // durable without a Flush
	Refused []Refusal
}

// Refusal is a record that the destination rejects for its size or content, so that a retry is futile.
type Refusal struct {
	Index  int
	Reason string // may quote the record
}

func (o *Outcome) refuse(index int, reason error) {
	o.Refused = append(o.Refused, Refusal{Index: index, Reason: reason.Error()})
}

// bisect sends both halves of a rejected batch in order, to find the records that are at fault.
func bisect(batch []int, send func([]int) error) error {
	half := (len(batch) + 1) / 2
	if err := send(batch[:half]); err != nil || half == len(batch) {
		return err
	}
	return send(batch[half:])
}

// confirming is embedded by writers whose Write waits for the server's confirmation.
type confirming struct{}

func (confirming) Flush() error { return nil }

// Server is how to reach and sign in to a network destination.
type Server = connection.Server
