package eventrecorder

import (
	"context"

	"banyan/model"
	"banyan/store/eventlog"
)

// OfferMarked is Offer with a mark that is stored under markOf, atomically with the events. mark is
// called with the number of events that the processors have left.
func (e *Log) OfferMarked(
	ctx context.Context, id model.ContextID, events []model.Event, markOf model.ContextID, mark func(count int) []byte,
) (first model.Position, err error) {
	if e.Admit != nil {
		if err := e.Admit(e.Of, id, events); err != nil {
			return first, err
		}
	}
	for i := range events {
		events[i].Context = id
	}
	if e.Process != nil {
		events = e.Process(id, events)
	}
	return e.Store(ctx, eventlog.Recording{Events: events, MarkOf: markOf, Mark: mark(len(events))})
}
