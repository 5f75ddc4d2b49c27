package devicehub

import (
	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// history is what a device needs of the node's history.
type history interface {
	// Take accepts readings of a context, and calls publish once, which returns the ring's head.
	Take(c *tree.Context, readings []devices.Reading, publish func() uint64) (devices.Commit, error)
	// BeginScrape makes all that a device publishes until end is called visible at once.
	BeginScrape(device model.Path) (at model.Time, end func(grew bool))
	// WasReplaced serves devices.Corrector for a context.
	WasReplaced(c *tree.Context, u *devices.Update) bool
	// DeclareRates says which variables of a schema are rates that a driver derives.
	DeclareRates(schema model.SchemaHash, declared []model.Variable)
}

// declareRates tells history which variables are rates, since the encoded schema does not say. It
// skips a stored schema that a driver hands back, which has already lost that information.
func (h *Hub) declareRates(declared, encoded *model.Schema) {
	if h.history != nil && declared.Raw == "" {
		h.history.DeclareRates(encoded.Hash, declared.Variables)
	}
}

var _ devices.Historian = (*contextSink)(nil)

// Deliver publishes live values, and hands readings to history. The values are saved soon, because
// their sender may get an acknowledgement, and Newest must know them after a crash.
func (p *contextSink) Deliver(live []devices.Update, readings []devices.Reading) (devices.Commit, error) {
	defer p.hub.values.SaveSoon(p.id)
	if p.hub.history == nil {
		p.Publish(live)
		return nil, nil
	}
	s, err := p.current()
	if err != nil {
		return nil, model.Errorf(model.KindUnavailable, "the readings have no context yet, or no longer: %v", err)
	}
	c, exists := p.hub.tree.Lookup(s.path)
	if !exists || c.ID != p.id {
		if c, exists = p.context(); !exists {
			return nil, model.Errorf(model.KindUnavailable, "the device was removed")
		}
	}
	defer p.watchClock(s, readings)
	p.order.RLock()
	defer p.order.RUnlock()
	live = p.hear(s, p.keepTimesOfRepeats(s, live, readings), live)
	batch := s.batchOf(live)
	defer batches.Put(batch)
	return p.hub.history.Take(&c, limitToLive(readings, live), func() uint64 {
		if len(batch.Slots) == 0 {
			return p.hub.tree.Head()
		}
		return p.hub.tree.Publish(batch)
	})
}

// WasReplaced implements devices.Corrector.
func (p *contextSink) WasReplaced(u devices.Update) bool {
	c, exists := p.context()
	return exists && p.hub.history != nil && p.hub.history.WasReplaced(&c, &u)
}

// Newest returns the source time of a variable's live value.
func (p *contextSink) Newest(variable int) model.Time {
	s := p.slots.Load()
	if s == nil || !s.has(variable) {
		return 0
	}
	latest := p.hub.tree.Latest([]tree.SlotRun{{First: s.run.First + tree.Slot(variable), Count: 1}})
	if len(latest.Slots) == 0 || latest.Quality[0]&tree.NoValue != 0 {
		return 0
	}
	return latest.Source[0]
}
