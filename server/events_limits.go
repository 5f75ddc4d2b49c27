package server

import "time"

// Limits of what is asked of the event log at once.
const (
	mostAppended = 10_000
	mostRead     = 1000
	usuallyRead  = 100
)

// contextWithin is how long an event waits for its context. Then that is gone, and nobody can say whose it was.
const contextWithin = 30 * time.Second

// mostFetched bounds one answer with events.
const mostFetched = 2 << 20
