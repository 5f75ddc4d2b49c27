package devicehub

import (
	"context"

	"banyan/model"
)

// eventLog is what a device needs of the node's event log.
type eventLog interface {
	// Record stores events together with the context's mark; see devices.EventRecorder.
	Record(ctx context.Context, of model.ContextID, events []model.Event, mark []byte) error
	Mark(ctx context.Context, of model.ContextID) ([]byte, error)
}

// Record stores events of the context.
func (p *contextSink) Record(ctx context.Context, events []model.Event, mark []byte) error {
	if p.hub.events == nil {
		return model.Errorf(model.KindUnsupported, "this node stores no events")
	}
	return p.hub.events.Record(ctx, p.id, events, mark)
}

// Mark returns the device's stored read position.
func (p *contextSink) Mark(ctx context.Context) ([]byte, error) {
	if p.hub.events == nil {
		return nil, model.Errorf(model.KindUnsupported, "this node stores no events")
	}
	return p.hub.events.Mark(ctx, p.id)
}
