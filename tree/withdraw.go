package tree

import (
	"slices"

	"banyan/model"
)

// NoSlot is the slot of no variable. It replaces a withdrawn context's samples in the ring.
const NoSlot = ^Slot(0)

// wipe erases all samples of the given slots from the ring. Chunks are replaced rather than
// modified, because readers use them without a lock; an old chunk disappears once its readers are
// done. The caller holds Tree.mu.
func (t *Tree) wipe(runs []SlotRun) {
	if len(runs) == 0 {
		return
	}
	slices.SortFunc(runs, func(a, b SlotRun) int { return int(a.First) - int(b.First) })
	gone := func(slot Slot) bool {
		at, found := slices.BinarySearchFunc(runs, slot, func(run SlotRun, slot Slot) int {
			switch {
			case slot < run.First:
				return 1
			case slot >= run.First+Slot(run.Count):
				return -1
			}
			return 0
		})
		return found && runs[at].Count > 0
	}
	t.samples.Lock()
	defer t.samples.Unlock()
	t.ring.spare = nil
	for i, c := range t.ring.chunks {
		if slices.ContainsFunc(c.slots[:c.filled.Load()], gone) {
			t.ring.chunks[i] = c.without(gone)
		}
	}
}

// without returns a copy of the chunk in which the samples of some slots are blanked.
func (c *chunk) without(gone func(Slot) bool) *chunk {
	to := &chunk{
		first: c.first, began: c.began, bytes: c.bytes, full: c.full, usage: c.usage,
		slots: c.slots, bits: c.bits, source: c.source, owner: c.owner, quality: c.quality,
	}
	filled := c.filled.Load()
	to.filled.Store(filled)
	boxed := c.boxed.Load()
	if boxed != nil {
		copied := *boxed
		boxed = &copied
		to.boxed.Store(boxed)
	}
	for i := range filled {
		if !gone(to.slots[i]) {
			continue
		}
		to.slots[i] = NoSlot
		to.bits[i] = 0
		to.source[i] = 0
		to.owner[i] = 0
		to.quality[i] = flagNone
		if boxed != nil {
			boxed[i] = model.Value{}
		}
	}
	return to
}

// ForgetWithdrawn drops the tombstones of contexts withdrawn before the given time. Readers that
// have not seen them must compare everything.
func (t *Tree) ForgetWithdrawn(before model.Time) {
	t.mu.Lock()
	l := &t.changes
	forgotten := false
	for i := range l.entries {
		if e := &l.entries[i]; e.tombstone != nil && e.tombstone.Withdrawn && e.tombstone.removedAt < before {
			l.horizon = max(l.horizon, e.number+1)
			l.dropTombstone(e)
			forgotten = true
		}
	}
	t.mu.Unlock()
	if forgotten {
		t.wakeForStructure()
	}
}

// Withdrawn returns the number of tombstones of withdrawn contexts.
func (t *Tree) Withdrawn() int {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.changes.withdrawn
}

// Tombstones returns the tombstones whose paths wanted accepts. wanted must not call the tree.
func (t *Tree) Tombstones(wanted func(model.Path) bool) (found []Tombstone) {
	t.mu.RLock()
	defer t.mu.RUnlock()

	// Growing a slice of tens of thousands of tombstones would leave four times their size in garbage.
	var stones []*Tombstone
	for i := range t.changes.entries {
		if stone := t.changes.entries[i].tombstone; stone != nil && wanted(stone.Path) {
			stones = append(stones, stone)
		}
	}
	found = slices.Grow(found, len(stones))
	for _, stone := range stones {
		found = append(found, *stone)
	}
	return found
}

// WithdrawTombstones turns the removals with the given change numbers into withdrawals. They get
// new numbers, so that they reach consumers again. It returns the highest number involved.
func (t *Tree) WithdrawTombstones(changes map[uint64]bool) (last uint64) {
	t.mu.Lock()
	l := &t.changes
	for i := range len(l.entries) {
		e := &l.entries[i]
		if e.tombstone == nil || !changes[e.number] {
			continue
		}
		stone := *e.tombstone
		l.dropTombstone(e)
		if t.inUse(&stone) { // readers would mistake a new tombstone for the removal of the current context
			l.horizon = max(l.horizon, stone.Change+1)
		} else {
			stone.Index = none
			stone.Change = t.assignNumber(0)
			stone.Withdrawn = true
			stone.removedAt = t.now()
			t.addTombstone(&stone)
		}
		last = max(last, stone.Change)
	}
	l.head.Store(l.visible())
	t.mu.Unlock()
	t.wakeForStructure()
	return last
}

// inUse reports whether a context has the path or the ID of a tombstone. The caller holds Tree.mu.
func (t *Tree) inUse(stone *Tombstone) bool {
	c := &t.contexts
	if i, exists := c.lookup(stone.Path); exists && c.records[i].schema != nil {
		return true
	}
	o, known := c.origins.numbers[origin{stone.ID.Node, stone.ID.Epoch}]
	return known && c.firstWith(idKey{o, stone.ID.Number}) != none
}
