package tree

import "slices"

// Backfill publishes samples of one context from before a restart, while newer ones may be arriving.
// It skips the slots that were published since the start, and everything if the context has changed
// since it was looked up, because it may have been withdrawn.
func (t *Tree) Backfill(c *Context, b *Batch) {
	now := t.now()
	defer t.wakeReaders()
	t.mu.RLock()
	defer t.mu.RUnlock()
	if i, exists := t.contexts.lookup(c.Path); !exists || t.contexts.records[i].change != c.Change {
		return
	}

	t.samples.Lock()
	defer t.samples.Unlock()
	missing := *b
	missing.Slots = slices.Clone(b.Slots)
	for i, slot := range b.Slots {
		if t.slots.version(slot) != 0 {
			missing.Slots[i] = t.slots.next // unallocated, and so skipped
		}
	}
	t.publish(&missing, now)
}
