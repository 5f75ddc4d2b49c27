package devicehub

import (
	"context"
	"maps"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/mqtt"
	"banyan/internal/backoff"
	"banyan/internal/liveness"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const (
	// sweepEvery is how soon a value is marked once it is overdue.
	sweepEvery = 30 * time.Second
	// lastSaveTimeout is how long a stopping node tries to store its notes.
	lastSaveTimeout = 3 * time.Second
)

// goesByRhythm reports whether a device's values are pushed, and no setting makes them expire.
func (h *Hub) goesByRhythm(device *tree.Context) bool {
	expiry := max(device.SettingNamed("expire").Duration(), device.SettingNamed("stale_after").Duration())
	return h.isPushed(device) && expiry == 0
}

func (h *Hub) isPushed(device *tree.Context) bool {
	return h.kinds.Declared(device.Schema.Kind).Traits.Pushed && h.kinds.IsDevice(device.Schema.Kind)
}

// senderOf returns the pushed device whose readings a context holds. It may be a mounted one. Sparkplug
// is left out: it sends only changes, and announces a death.
func (h *Hub) senderOf(c *tree.Context) (tree.Context, bool) {
	switch kind := c.Schema.Kind; {
	case !model.IsPart(kind):
		return *c, h.isPushed(c)
	case kind == mqtt.KindSparkplug, kind == devices.KindAvailability, kind == devices.KindScraped:
		return tree.Context{}, false
	}

	for path := c.Path.Parent(); !path.IsRoot(); path = path.Parent() {
		if above, exists := h.tree.Lookup(path); exists && h.kinds.IsDevice(above.Schema.Kind) {
			return above, h.isPushed(&above)
		}
	}
	return tree.Context{}, false
}

// isReported reports whether a variable comes from the equipment, and is not the node's report on it.
func (h *Hub) isReported(schema *model.Schema, variable string, ofDevice bool) bool {
	if ofDevice {
		return h.kinds.Declared(schema.Kind).VariableIndex(variable) < 0
	}
	return variable != mqtt.VariableOnline
}

// rhythmsFor returns the rhythms of a context that is being bound, or nil if it is not pushed. The
// caller holds the hub's mu.
func (p *contextSink) rhythmsFor(c *tree.Context) *rhythms {
	if s := p.slots.Load(); s != nil && s.rhythms != nil {
		return s.rhythms
	}
	device, isPushed := p.hub.senderOf(c)
	if !isPushed {
		return nil
	}

	r := &rhythms{device: p}
	if device.ID != c.ID {
		r.device = p.hub.sinkLocked(device.ID)
	}
	p.hub.pushed[p.id] = p
	return r
}

// watchFreshness marks overdue values until ctx ends.
func (h *Hub) watchFreshness(ctx context.Context) {
	for backoff.Sleep(ctx, sweepEvery) {
		h.sweep(false)
	}
}

func (h *Hub) sweep(stopping bool) {
	h.mu.Lock()
	all := slices.Collect(maps.Values(h.pushed))
	h.mu.Unlock()

	count := int64(0)
	for _, p := range all {
		count += p.sweep(stopping)
	}
	h.rhythmCount.Store(count)
}

// saveLast stores what was learned, once the devices have stopped.
func (h *Hub) saveLast(ctx context.Context) {
	h.sweep(true)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastSaveTimeout)
	defer cancel()
	if err := h.saveNotes(ctx); err != nil {
		h.log.Debug("the latest notes about devices were not stored", "error", err)
	}
}

// FellSilent reports whether a value is stale because it is overdue by its rhythm. For a mounted value,
// that is inferred from how long after its reading the owner marked it.
func (h *Hub) FellSilent(at model.Address) bool {
	reading, _ := h.tree.Read(at)
	c, exists := h.tree.Lookup(at.Path)
	if !exists || reading.Sample.Quality != model.QualityStale {
		return false
	}
	if !controller.Own(&c) {
		device, isPushed := h.senderOf(&c)
		markedAfter := time.Duration(reading.Sample.Owner - reading.Sample.Source)
		return isPushed && h.goesByRhythm(&device) && markedAfter >= liveness.MinSilence
	}

	s := h.contextSink(c.ID).slots.Load()
	if s == nil || !s.rhythms.isJudged() {
		return false
	}
	s.rhythms.mu.Lock()
	defer s.rhythms.mu.Unlock()
	v := s.rhythms.byName[at.Name]
	return v != nil && v.Silent
}

// keepTimesOfRepeats returns live, in which each retained value that only repeats the stored one has
// that one's time. It is no reading, so it does not make the value younger.
func (p *contextSink) keepTimesOfRepeats(s *sinkSlots, live []devices.Update, readings []devices.Reading) []devices.Update {
	if !slices.ContainsFunc(readings, func(r devices.Reading) bool { return r.Retained && !r.Timed }) {
		return live
	}

	live = slices.Clone(live)
	for i := range live {
		u := &live[i]
		if !s.has(u.Variable) || u.Value.IsNone() {
			continue
		}
		stored, _ := p.hub.tree.Read(model.Address{Path: s.path, Name: s.schema.Variables[u.Variable].Name})
		if stored.Sample.Source != 0 && stored.Sample.Value.Equal(u.Value) {
			u.Source = stored.Sample.Source
		}
	}
	return live
}

// limitToLive returns readings, in which a repeat is stale if its live value has stayed so.
func limitToLive(readings []devices.Reading, live []devices.Update) []devices.Reading {
	for _, u := range live {
		if u.Quality != model.QualityStale {
			continue
		}
		isRepeat := func(r devices.Reading) bool {
			return r.Variable == u.Variable && r.Retained && !r.Timed && r.Quality.Level == model.Good
		}
		if i := slices.IndexFunc(readings, isRepeat); i >= 0 {
			readings = slices.Clone(readings)
			readings[i].Quality = u.Quality
		}
	}
	return readings
}
