package eventrecorder

import "time"

// Limits on the number of events in one request.
const (
	MostAppended = 10_000 // maximum per append
	MostRead     = 1000   // maximum per read
	UsuallyRead  = 100    // default per read
)

// ContextWithin is how long a reader waits for an event's context. After that, the context is
// assumed to be gone, and the event belongs to none.
const ContextWithin = 30 * time.Second

// MostFetched is the maximum size in bytes of the events in one response.
const MostFetched = 2 << 20
