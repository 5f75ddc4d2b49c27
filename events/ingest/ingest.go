package ingest

import (
	"context"
	"sync/atomic"
	"time"

	"banyan/model"
)

// Recorder keeps events. It returns when they are on disk, and says how many: those that nobody wants it may leave out. After an error none was kept. The events are its own, but their texts lie in
// the memory of the request that they came with: whoever holds on to one of them for longer clones it, or holds on to all.
//
// An error of kind invalid, denied, not-found or unsupported tells the sender that the events will never be taken; after each other one it comes again.
// What an internal error says is not passed on: it is for the log of whoever made the Recorder.
type Recorder interface {
	Record(ctx context.Context, events []model.Event) (kept int, err error)
}

// MaxRequest is the default of Config.MaxBytes. It is what the OpenTelemetry Collector accepts.
const MaxRequest = 20 << 20

// Config says how much one request may cost. The zero one is good.
type Config struct {
	// MaxBytes is how long a request may be once it is unpacked; MaxRequest if it is 0. Its events may take eight times that in memory. With too little, senders that
	// collect for long are refused, and throw away what they have; with too much, a few requests at once fill the memory.
	MaxBytes int

	// MaxEvents is how many events are recorded at once; 10,000 if it is 0. Plain JSON has no more in a request, nor more than 4 MiB, since it is
	// kept as a whole or not at all. OTLP may have more, and is recorded in parts.
	MaxEvents int

	// RetryAfter is when a sender may try again after events could not be kept; 5 s if it is 0. With too little a full disk is asked all the time.
	RetryAfter time.Duration

	// Counters, where there are any, are counted up. Several handlers may have the same.
	Counters *Counters
}

// Counters say what became of what was sent.
type Counters struct {
	Received atomic.Int64 // records that were read
	Kept     atomic.Int64 // events on disk
	Refused  atomic.Int64 // records that can never be kept; a request that cannot be read counts as one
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

// room is how many bytes the events of one request may take. They can be many more than those of the request: what OTLP says once of a resource is said of each
// of its events.
func (c Config) room() int { return 8 * c.MaxBytes }

// How many bytes of events, as their Size says, are recorded at once. A log takes 8 MiB, and refuses more for good. What processors find in events comes on top, and can
// be several times as long as they are.
const (
	partBytes  = 2 << 20 // of OTLP, of which more comes in parts
	plainBytes = 4 << 20 // of plain JSON, of which more is refused: it is for programs that send little
)

// argumentBytes is what a field takes besides its texts.
const argumentBytes = 56

// weight is about what an event takes in memory or on disk, whichever is more.
func weight(e *model.Event) int { return 128 + e.Size() + len(e.Fields)*argumentBytes }
