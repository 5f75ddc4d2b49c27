package tree

import (
	"slices"

	"banyan/model"
)

// LatestSince scans the contexts from index from, and returns up to limit that have a sample at or
// after position since, with their latest samples as in LatestIn. next is the index to continue
// from, or 0 at the end. The results overwrite and reuse contexts and latest.
func (t *Tree) LatestSince(from Index, since uint64, limit int, contexts []Context, latest *Run) (found []Context, next Index) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	t.samples.Lock()
	defer t.samples.Unlock()

	// Counting first lets the columns be allocated once. Growing them would leave five times their size
	// as garbage, which decides the memory of an idle central node.
	chosen, samples, next := t.changedSince(from, since, limit)
	found = slices.Grow(contexts[:0], len(chosen))
	*latest = Run{
		Next: t.ring.head.Load(), Slots: latest.Slots[:0], Bits: latest.Bits[:0], Source: latest.Source[:0], Owner: latest.Owner[:0],
		Quality: latest.Quality[:0], Versions: latest.Versions[:0], spareBoxed: latest.boxedMemory(),
	}
	if samples > cap(latest.Slots) {
		latest.reserve(samples + samples/8)
	}

	for _, i := range chosen {
		r := &t.contexts.records[i]
		found = append(found, t.contexts.context(i))
		t.appendRun(latest, r.slots, t.overlays.staleBefore(r.path))
	}
	return found, next
}

// changedSince selects the contexts for LatestSince, and counts their slots.
func (t *Tree) changedSince(from Index, since uint64, limit int) (chosen []Index, slots int, next Index) {
	records := t.contexts.records
	last := min(len(records), int(from)+maxScanned)
	for i := max(int(from), int(root)); i < last; i++ {
		r := &records[i]
		if r.schema == nil || !t.publishedSince(r.slots, since) {
			continue
		}
		if len(chosen) == limit || slots >= maxScanned {
			return chosen, slots, Index(i)
		}
		chosen = append(chosen, Index(i))
		slots += int(r.slots.Count)
	}
	if last < len(records) {
		next = Index(last)
	}
	return chosen, slots, next
}

// boxedMemory returns an empty column that reuses the run's memory.
func (run *Run) boxedMemory() []model.Value {
	if run.Boxed == nil {
		return run.spareBoxed
	}
	clear(run.Boxed)
	return run.Boxed[:0]
}

// maxScanned limits the contexts scanned, and roughly the samples collected, while publishers are
// blocked.
const maxScanned = 65_536

func (t *Tree) publishedSince(slots SlotRun, since uint64) bool {
	for slot := slots.First; slot < slots.First+Slot(slots.Count); slot++ {
		if p, s := t.slots.page(slot); p.newest <= since {
			slot |= pageMask // skip the rest of the page
		} else if p.version[s] > since {
			return true
		}
	}
	return false
}
