package eventlog

import "time"

// Limits on the number of events in one request.
const (
	MostAppended = 10_000
	MostRead     = 1000
	UsuallyRead  = 100
)

// ContextWithin is how long a reader waits for an event's context. After that, the context is
// assumed to be gone, and the event belongs to none.
const ContextWithin = 30 * time.Second

// MostFetched is the maximum size in bytes of the events in one response.
const MostFetched = 2 << 20
