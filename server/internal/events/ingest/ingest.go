package ingest

import (
	"context"
	"sync/atomic"
	"time"

	"banyan/model"
)

// Recorder stores events. It returns once they are on disk, with their number; it may drop unwanted
// ones. After an error none was stored. It owns the events, but their strings point into the
// request's buffer: clone any that are retained, or the whole buffer stays in memory.
//
// An error of kind invalid, denied, not-found or unsupported tells the sender not to retry; any
// other tells it to. The text of an internal error is not sent, so the Recorder must log it.
type Recorder interface {
	Record(ctx context.Context, events []model.Event) (kept int, err error)
}

// MaxRequest is the default of Config.MaxBytes. It is what the OpenTelemetry Collector accepts.
const MaxRequest = 20 << 20

// Config limits one request. The zero value is valid.
type Config struct {
	// MaxBytes limits a decompressed request; default MaxRequest. Its events may take eight times
	// as much memory. If it is too small, senders with large batches are refused and discard them.
	// If it is too large, a few concurrent requests exhaust memory.
	MaxBytes int

	// MaxEvents is how many events are stored at once; default 10,000. A larger request is stored in
	// parts.
	MaxEvents int

	// ShipperFormats makes the plain JSON decoder also recognise the keys of journald, syslog-ng and
	// other log shippers. It also stops their records from using the names of the node's own events.
	ShipperFormats bool

	// Quarantine stores the usable records of a plain JSON request, in parts if necessary, and
	// quarantines the others. Without it, all events of a request are stored, or none.
	Quarantine bool

	// RetryAfter is how long a sender should wait after events could not be stored; default 5 s. If
	// it is too small, senders keep retrying against a full disk.
	RetryAfter time.Duration

	// Counters are optional, and may be shared by several handlers.
	Counters *Counters
}

// Counters count what happened to received records.
type Counters struct {
	Received atomic.Int64 // records that were read
	Kept     atomic.Int64 // events on disk
	Refused  atomic.Int64 // rejected records; an unreadable request counts as one
}

func (c Config) validate() Config {
	if c.MaxBytes <= 0 {
		c.MaxBytes = MaxRequest
	}
	if c.MaxEvents <= 0 {
		c.MaxEvents = 10_000
	}
	if c.RetryAfter <= 0 {
		c.RetryAfter = 5 * time.Second
	}
	if c.Counters == nil {
		c.Counters = new(Counters)
	}
	return c
}

// memoryLimit is the limit in bytes for one request's events. They can be much larger than the
// request, because a resource's attributes are copied to each of its events.
func (c Config) memoryLimit() int { return 8 * c.MaxBytes }

// Limits of the events that are stored at once, by their Size. A log permanently refuses more than
// 8 MiB, and the fields that processors add can be several times the size of an event.
const (
	partBytes  = 2 << 20 // OTLP; a larger request is split
	plainBytes = 4 << 20 // plain JSON; a larger request is split, and a larger record of a stream refused
)

// argumentBytes is the size of a field without its strings.
const argumentBytes = 56

// estimatedSize estimates an event's size in memory or on disk, whichever is larger.
func estimatedSize(e *model.Event) int { return 128 + e.Size() + len(e.Fields)*argumentBytes }
