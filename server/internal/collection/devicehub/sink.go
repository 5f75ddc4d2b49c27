package devicehub

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/collection/disks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/migration"
	"banyan/store"
	"banyan/tree"
)

// contextSink is the sink of a device or of one of its children. All publishers of one context share it.
type contextSink struct {
	id              model.ContextID
	hub             *Hub
	slots           atomic.Pointer[sinkSlots]   // nil before the context is created and after it is removed
	pendingChildren *pendingChildren            // for a newly discovered child: the batch that creates it
	clock           atomic.Pointer[deviceClock] // nil until a timestamp could not be used
	byRhythm        atomic.Bool                 // of a device: see Hub.goesByRhythm

	// order is held for writing while all variables are marked, so that marking cannot overwrite a
	// newer value with an older one.
	order sync.RWMutex
}

// sinkSlots says where a context and its slots are.
type sinkSlots struct {
	path   model.Path
	run    tree.SlotRun
	listed atomic.Pointer[[]tree.Slot] // nil until list is called
	disk   *disks.Disk                 // nil unless the context has a forecast

	schema  *model.Schema
	rhythms *rhythms // nil unless the context's values are pushed
}

func (s *sinkSlots) has(variable int) bool { return variable >= 0 && variable < int(s.run.Count) }

// list returns the slots by variable index.
func (s *sinkSlots) list() []tree.Slot {
	if listed := s.listed.Load(); listed != nil {
		return *listed
	}

	slots := make([]tree.Slot, s.run.Count)
	for i := range slots {
		slots[i] = s.run.First + tree.Slot(i)
	}
	s.listed.Store(&slots)
	return slots
}

var (
	_ devices.Sink        = (*contextSink)(nil)
	_ devices.ChildLister = (*contextSink)(nil)
)

// Sink returns the sink for a new run of a device.
func (h *Hub) Sink(id model.ContextID) devices.Sink {
	h.Alarms.Forget(id)

	h.mu.Lock()
	defer h.mu.Unlock()
	sink := &deviceSink{contextSink: h.sinkLocked(id)}
	if sink.slots.Load() != nil {
		h.deviceSinks[id] = sink
	}
	if c, exists := sink.context(); exists {
		sink.byRhythm.Store(h.goesByRhythm(&c))
	}
	return sink
}

func (h *Hub) contextSink(id model.ContextID) *contextSink {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sinkLocked(id)
}

// sinkLocked returns a context's sink. The caller holds the hub's mu.
func (h *Hub) sinkLocked(id model.ContextID) *contextSink {
	if p := h.sinks.Get(id); p != nil {
		return p
	}
	p := &contextSink{id: id, hub: h}
	if c, exists := p.context(); exists {
		p.bind(&c)
		h.sinks.Set(id, p)
	}
	return p
}

// bind adopts the context's current slots.
func (p *contextSink) bind(c *tree.Context) {
	if s := p.slots.Load(); s != nil && s.run == c.Slots && s.path == c.Path && s.schema == c.Schema {
		return
	}
	p.slots.Store(&sinkSlots{
		path: c.Path, run: c.Slots, disk: p.hub.Disks.Follow(c, p.publishForecast), schema: c.Schema, rhythms: p.rhythmsFor(c),
	})
}

// current returns the slots to publish to. It first creates a child that is still pending.
func (p *contextSink) current() (*sinkSlots, error) {
	s := p.slots.Load()
	if s == nil && p.pendingChildren != nil {
		if err := p.pendingChildren.commit(); err != nil {
			return nil, err
		}
		s = p.slots.Load()
	}
	if s == nil {
		return nil, model.Errorf(model.KindNotFound, "the device was removed")
	}
	return s, nil
}

// Publish publishes one batch.
func (p *contextSink) Publish(updates []devices.Update) {
	s, err := p.current()
	if err != nil || len(updates) == 0 {
		return
	}
	p.order.RLock()
	defer p.order.RUnlock()
	batch := s.batchOf(p.hear(s, updates, updates))
	defer batches.Put(batch)
	p.hub.tree.Publish(batch)
}

// batchOf returns a batch from the pool.
func (s *sinkSlots) batchOf(updates []devices.Update) *tree.Batch {
	batch := batches.Get().(*tree.Batch)
	batch.Reset()
	s.add(batch, updates)
	return batch
}

func (s *sinkSlots) add(batch *tree.Batch, updates []devices.Update) {
	for i := range updates {
		u := &updates[i]
		if !s.has(u.Variable) {
			continue
		}
		sample := model.Sample{Value: u.Value, Quality: u.Quality, Source: u.Source}
		batch.Add(s.run.First+tree.Slot(u.Variable), sample)
		if s.disk != nil && u.Variable == s.disk.Used {
			s.addForecast(batch, sample)
		}
	}
}

var batches = sync.Pool{New: func() any { return &tree.Batch{} }}

// PublishScalars passes the columns straight to the tree. The only work per sample is filling in
// its source time.
func (p *contextSink) PublishScalars(first int, source model.Time, bits []uint64) {
	s, err := p.current()
	if err != nil || first < 0 || first+len(bits) > int(s.run.Count) {
		return
	}
	times := sourceTimes.Get().(*[]model.Time)
	defer sourceTimes.Put(times)
	if cap(*times) < len(bits) {
		*times = make([]model.Time, len(bits))
	}
	column := (*times)[:len(bits)]
	for i := range column {
		column[i] = source
	}
	p.order.RLock()
	defer p.order.RUnlock()
	p.hub.tree.Publish(&tree.Batch{Slots: s.list()[first : first+len(bits)], Bits: bits, Source: column})
}

var sourceTimes = sync.Pool{New: func() any { return new([]model.Time) }}

// Schema returns the context's current schema.
func (p *contextSink) Schema() *model.Schema {
	c, exists := p.context()
	if !exists {
		return nil
	}
	return c.Schema
}

// context returns the context's current state.
func (p *contextSink) context() (tree.Context, bool) {
	for _, path := range p.hub.tree.ByID(p.id) {
		if c, exists := p.hub.tree.Lookup(path); exists && controller.Own(&c) && c.ID == p.id {
			return c, true
		}
	}
	return tree.Context{}, false
}

// Rebind binds the context to another schema, unless it already has it, and carries over the last
// values of the variables that remain.
func (p *contextSink) Rebind(ctx context.Context, schema *model.Schema) error {
	encoded, err := p.hub.encoded(schema)
	if err != nil {
		return model.Errorf(model.KindInvalid, "the device's variables do not form a valid schema: %w", err)
	}
	before, exists := p.context()
	if !exists {
		return nil
	}
	if encoded, err = migration.Hold(before.Schema, encoded); err != nil {
		return err
	}
	p.hub.declareRates(schema, encoded)
	if before.Schema.Hash == encoded.Hash {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	p.order.Lock()
	defer p.order.Unlock()
	latest := p.hub.tree.Latest([]tree.SlotRun{before.Slots})
	_, err = p.hub.commits.Do(ctx, store.Commit{
		Class:   store.ClassSettings,
		Changes: []store.Change{store.PutSchema{Schema: encoded}, store.Rebind{Target: controller.Target(&before), Schema: encoded.Hash}},
	})
	if err != nil {
		return err
	}
	if after, exists := p.context(); exists && after.Schema.Hash == encoded.Hash {
		carryValues(p.hub.tree, &latest, &before, &after)
	}
	return nil
}

// carryValues republishes the last values of the variables that have the same name and type in both
// schemas.
func carryValues(t *tree.Tree, latest *tree.Run, before, after *tree.Context) {
	var batch tree.Batch
	for i, slot := range latest.Slots {
		v := &before.Schema.Variables[slot-before.Slots.First]
		to := after.Schema.VariableIndex(v.Name)
		if to < 0 || after.Schema.Variables[to].Type != v.Type {
			continue
		}
		batch.Slots = append(batch.Slots, after.Slots.First+tree.Slot(to))
		batch.Bits = append(batch.Bits, latest.Bits[i])
		batch.Source = append(batch.Source, latest.Source[i])
		batch.Owner = append(batch.Owner, latest.Owner[i])
		batch.Quality = append(batch.Quality, latest.Quality[i])
		value := model.Value{}
		if latest.Boxed != nil {
			value = latest.Boxed[i]
		}
		batch.Boxed = append(batch.Boxed, value)
	}
	if len(batch.Slots) > 0 {
		t.Publish(&batch)
	}
}

// commitTimeout is the timeout for creating a child, so that a stalled disk does not make a device
// hang.
const commitTimeout = 10 * time.Second

// Fail marks all variables of the device and its descendants. Those that already have the quality
// are left alone.
func (p *contextSink) Fail(quality model.Quality, _ model.Time) {
	s := p.slots.Load()
	if s == nil {
		return
	}
	var runs []tree.SlotRun
	var ids []model.ContextID
	reported := p.hub.reportsFailure(s.path, quality)
	p.hub.tree.Walk(s.path, nil, func(c *tree.Context) bool {
		if controller.Own(c) && (!reported || c.Schema.Kind != devices.KindScrapeTarget) {
			runs = append(runs, slotsToFail(c, c.ID == p.id)...)
			ids = append(ids, c.ID)
		}
		return true
	})
	for _, id := range ids {
		below := p.hub.contextSink(id)
		below.order.Lock()
		defer below.order.Unlock()
		if s := below.slots.Load(); s != nil {
			s.rhythms.interrupt()
		}
	}
	var batch tree.Batch
	markQuality(p.hub.tree, runs, quality, &batch)
	if len(batch.Slots) > 0 {
		p.hub.tree.Publish(&batch)
	}
}

// reportsFailure reports whether a device has published that its scrape failed, which stays true.
func (h *Hub) reportsFailure(device model.Path, quality model.Quality) bool {
	path, err := device.Child(devices.SegmentScrapeTarget)
	if err != nil || quality != model.QualityNoReply && quality.Reason != model.ReasonFailed {
		return false
	}
	up, _ := h.tree.Read(model.Address{Path: path, Name: devices.VariableScrapeUp})
	return up.Sample.Value.Equal(model.Bool(false))
}

// slotsToFail returns the slots that a failure marks. What a device reports about its own polling
// stays good: marking it until the next report would look like a change of state after every failed
// poll. Every device's schema has those variables in a row, from state to polls.
func slotsToFail(c *tree.Context, device bool) []tree.SlotRun {
	first := c.Schema.VariableIndex(devices.VariableState)
	last := c.Schema.VariableIndex(devices.VariablePolls)
	if !device || first < 0 || last < first {
		return []tree.SlotRun{c.Slots}
	}
	return []tree.SlotRun{
		{First: c.Slots.First, Count: uint32(first)},
		{First: c.Slots.First + tree.Slot(last+1), Count: c.Slots.Count - uint32(last+1)},
	}
}

// markQuality adds to a batch the samples that give all slots a quality.
func markQuality(t *tree.Tree, runs []tree.SlotRun, quality model.Quality, to *tree.Batch) {
	latest := t.Latest(runs)
	code := quality.Code()
	seen := make(map[tree.Slot]bool, len(latest.Slots))
	for i, slot := range latest.Slots {
		seen[slot] = true
		none := latest.Quality[i] & tree.NoValue
		if latest.Quality[i]&^tree.NoValue == code {
			continue
		}
		to.Slots = append(to.Slots, slot)
		to.Bits = append(to.Bits, latest.Bits[i])
		to.Source = append(to.Source, latest.Source[i])
		to.Quality = append(to.Quality, code|none)
		value := model.Value{}
		if latest.Boxed != nil {
			value = latest.Boxed[i]
		}
		to.Boxed = append(to.Boxed, value)
	}
	for _, run := range runs {
		for slot := run.First; slot < run.First+tree.Slot(run.Count); slot++ {
			if !seen[slot] {
				to.Slots = append(to.Slots, slot)
				to.Bits = append(to.Bits, 0)
				to.Source = append(to.Source, 0)
				to.Quality = append(to.Quality, code|tree.NoValue)
				to.Boxed = append(to.Boxed, model.Value{})
			}
		}
	}
}
