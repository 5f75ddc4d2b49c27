package peering

import (
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
	"banyan/tree/subscription"
	"container/heap"
	"slices"
)

// bind processes a frame of bindings.
func (m *Mirror) bind(b *linkv1.Bindings) error {
	origins, err := readOrigins(b.GetOrigins())
	if err != nil {
		return err
	}
	count := len(b.GetKey())
	sameLengths := len(b.GetOrigin()) == count && len(b.GetNumberSteps()) == count && len(b.GetDefined()) == count
	if b.GetFirst() != m.place.Bindings || !sameLengths {
		return model.Errorf(model.KindCorrupt, "received bindings out of sequence")
	}
	if count > maxBindings {
		return model.Errorf(model.KindExhausted, "received more than %d handles in one message", maxBindings)
	}
	if err := m.checkMemory(bindingCost * int64(count)); err != nil {
		return err
	}
	paths := b.GetPaths()
	last := uint64(0)
	for i, key := range b.GetKey() {
		last += uint64(b.GetNumberSteps()[i]) + 1
		entry := binding{defined: b.GetDefined()[i], key: key}
		if entry.id, err = origins.id(b.GetOrigin()[i], last); err != nil {
			return err
		}
		if len(paths) > 0 && int(paths[0].GetIndex()) == i {
			if entry.path, err = model.ParsePath(paths[0].GetPath()); err != nil {
				return err
			}
			entry.ambiguous, paths = true, paths[1:]
		}
		if key > 0 {
			heap.Push(&m.waiting, entry)
		}
	}
	m.place.Bindings += uint32(count)
	return m.bindWaiting()
}

// bindWaiting activates the keys whose definitions have arrived. During a comparison that is
// unknown, so it waits for the end.
func (m *Mirror) bindWaiting() error {
	if m.comparison != nil && !m.comparison.ended {
		return nil
	}
	for len(m.waiting) > 0 && m.waiting[0].defined <= m.applied {
		entry := heap.Pop(&m.waiting).(binding)
		c := m.contexts[entry.id]
		if entry.ambiguous {
			c = m.find(entry.id, entry.path)
		}
		if c != nil && entry.defined >= c.defined {
			m.unbind(c)
			if err := m.checkMemory(pageCost); err != nil && m.keys.needsPage(entry.key, c.slots) {
				return err // keys this sparse would cost more memory than their contexts
			}
			m.keys.set(entry.key, c.slots)
			c.key, c.defined = entry.key, entry.defined
		}
	}
	if len(m.waiting) == 0 {
		m.waiting = nil // an idle link need not keep the array
	}
	return nil
}

// unbind releases a context's key, so that samples still in flight are ignored.
func (m *Mirror) unbind(c *mirrored) {
	if c.key != 0 {
		m.keys.clear(c.key, c.slots)
		c.key = 0
	}
}

// unbindAll forgets all keys.
func (m *Mirror) unbindAll() {
	m.each(func(_ model.ContextID, c *mirrored) { c.key, c.defined = 0, 0 })
	m.keys = keyTable{}
	m.waiting = nil
	m.place.Bindings = 0
}

// publish publishes the batch in b.columns to the tree.
func (m *Mirror) publish(b *sampleBuffers, through uint64) error {
	m.ring.Bound((m.memoryLimit() - m.memoryUsed()) / tree.SampleCost)
	b.batch.Of = &m.ring
	if m.publishScalars(b) {
		m.place.Samples = max(m.place.Samples, through)
		m.updateStaleness()
		return nil
	}
	boxed := b.columns.Boxed
	for i, key := range b.columns.Keys {
		var value model.Value
		if len(boxed) > 0 && boxed[0].Index == i {
			value, boxed = m.toLocal(boxed[0].Value), boxed[1:]
		}
		slot, bound := m.keys.slot(key)
		if !bound {
			continue
		}
		if len(b.columns.Boxed) > 0 {
			if err := m.chargeValue(slot, value); err != nil {
				return err
			}
		}
		b.batch.Slots = append(b.batch.Slots, slot)
		b.batch.Bits = append(b.batch.Bits, b.columns.Bits[i])
		b.batch.Source = append(b.batch.Source, b.columns.Source[i])
		b.batch.Owner = append(b.batch.Owner, b.columns.Owner[i])
		if len(b.columns.Quality) > 0 {
			b.batch.Quality = append(b.batch.Quality, b.columns.Quality[i])
		}
		if len(b.columns.Boxed) > 0 {
			b.batch.Boxed = append(b.batch.Boxed, value)
		}
	}
	if len(b.batch.Slots) > 0 {
		m.cfg.Tree.Publish(&b.batch)
	}
	m.place.Samples = max(m.place.Samples, through)
	m.updateStaleness()
	return nil
}

// publishScalars is the fast path for the usual batch, in which every key is bound and no value is
// boxed. It reports whether it published the batch.
func (m *Mirror) publishScalars(b *sampleBuffers) bool {
	if len(b.columns.Boxed) > 0 || len(b.columns.Keys) == 0 {
		return false
	}
	slots := slices.Grow(b.batch.Slots, len(b.columns.Keys))
	for _, key := range b.columns.Keys {
		slot, bound := m.keys.slot(key)
		if !bound {
			return false
		}
		slots = append(slots, slot)
	}
	b.batch.Slots = slots[:0]
	m.cfg.Tree.Publish(&tree.Batch{Slots: slots, Bits: b.columns.Bits, Source: b.columns.Source, Owner: b.columns.Owner, Quality: b.columns.Quality, Of: &m.ring})
	return true
}

// contentHash returns the hash of a row's definition as the provider sent it.
func (m *Mirror) contentHash(row *Row) uint64 {
	var settings []subscription.Setting
	for i, value := range row.Settings {
		if !value.IsNone() {
			settings = append(settings, subscription.Setting{Index: i, Value: m.toRelative(value)})
		}
	}
	return subscription.Content(row.Label, row.Schema.Hash, settings, row.Route[min(1, len(row.Route)):], row.Extra)
}

// toLocal translates a reference from below the export's root to below the mount.
func (m *Mirror) toLocal(value model.Value) model.Value {
	return translate(value, func(to model.Path) (model.Path, bool) {
		path, err := m.cfg.Mount.Join(to)
		return path, err == nil
	})
}

// toRelative undoes toLocal.
func (m *Mirror) toRelative(value model.Value) model.Value {
	return translate(value, m.cfg.Mount.Below)
}

// translate maps the paths of references, including those in tables. A reference that cannot be
// mapped becomes "outside".
func translate(value model.Value, to func(model.Path) (model.Path, bool)) model.Value {
	switch value.Type() {
	case model.TypeRef:
		address, inside := value.Ref()
		path, exists := to(address.Path)
		if !inside || !exists {
			return model.RefOutside()
		}
		return model.Ref(model.Address{Path: path, Name: address.Name})
	case model.TypeTable:
		table := value.Table()
		copied := &model.Table{Columns: table.Columns}
		for _, row := range table.Rows {
			cells := make([]model.Value, len(row))
			for i, cell := range row {
				cells[i] = translate(cell, to)
			}
			copied.Rows = append(copied.Rows, cells)
		}
		return model.TableValue(copied)
	default:
		return value
	}
}
