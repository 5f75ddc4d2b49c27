package model

import (
	"bytes"
	"cmp"
	"math"
)

// EventPlace orders events across all nodes, by the time at which their origin committed them. An
// event has the same place on every node. The zero value sorts first.
type EventPlace struct {
	Committed Time
	EventSource
	Number uint64
}

// LastEventPlace sorts after every event.
var LastEventPlace = EventPlace{Committed: math.MaxInt64}

// Place returns the event's position in the order across all nodes.
func (e *KeptEvent) Place() EventPlace {
	return EventPlace{e.Committed, EventSource{e.Origin, e.Position.Epoch}, e.Position.Number}
}

// IsZero reports whether the place is unset.
func (p EventPlace) IsZero() bool { return p == EventPlace{} }

// Compare returns a negative number if p sorts before other.
func (p EventPlace) Compare(other EventPlace) int {
	return cmp.Or(
		cmp.Compare(p.Committed, other.Committed),
		bytes.Compare(p.Origin[:], other.Origin[:]),
		cmp.Compare(p.Epoch.Ordinal, other.Epoch.Ordinal),
		cmp.Compare(p.Epoch.Random, other.Epoch.Random),
		cmp.Compare(p.Number, other.Number),
	)
}
