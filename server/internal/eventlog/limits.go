package eventlog

import "time"

// Limits of what is asked of the event log at once.
const (
	MostAppended = 10_000
	MostRead     = 1000
	UsuallyRead  = 100
)

// ContextWithin is how long an event waits for its context. Then that is gone, and nobody can say whose it was.
const ContextWithin = 30 * time.Second

// MostFetched bounds one answer with events.
const MostFetched = 2 << 20
