package eventrecorder

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store/eventlog"

	"github.com/hashicorp/go-hclog"
)

// contextKeeper notes the contexts of the events of each valid recording.
type contextKeeper struct{ writes [][]uint64 }

func (k *contextKeeper) Record(_ context.Context, r eventlog.Recording) (model.Position, error) {
	if _, err := r.Validate(); err != nil {
		return model.Position{}, err
	}
	var contexts []uint64
	for i := range r.Events {
		contexts = append(contexts, r.Events[i].Context.Number)
	}
	k.writes = append(k.writes, contexts)
	return model.Position{}, nil
}

func TestSystemEventsOfManyContextsShareAWrite(t *testing.T) {
	keeper := &contextKeeper{}
	w := &systemEvents{log: hclog.NewNullLogger(), events: &Log{To: keeper, Now: time.Now, anyLog: &controller.Bell{}}}
	w.events.Process = func(of model.ContextID, events []model.Event) []model.Event {
		if of.Number == 2 {
			return nil
		}
		return events
	}
	var seen []contextEvent
	for i := range uint64(5) {
		seen = append(seen, contextEvent{model.ContextID{Number: i}, model.Event{Time: 1, Name: EventAct, Severity: model.SeverityInfo}})
	}

	w.record(t.Context(), seen)
	if len(keeper.writes) != 1 || !slices.Equal(keeper.writes[0], []uint64{0, 1, 3, 4}) {
		t.Errorf("wrote %v, want one write without the event that the processor drops", keeper.writes)
	}

	keeper.writes = nil
	seen[3].event.Source = strings.Repeat("x", model.MaxEventSource+1)
	w.record(t.Context(), seen)
	if !slices.Equal(slices.Concat(keeper.writes...), []uint64{0, 1, 4}) {
		t.Errorf("wrote %v, want only the invalid event left out as well", keeper.writes)
	}
}
