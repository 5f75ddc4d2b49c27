package peering

import (
	"fmt"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/tree"
)

// Approximate memory costs of a mirror's parts in bytes, including the live tree, the pending disk
// batch and indexes. Data beyond the mount's memory limit is refused. The limit is a setting
// because only the operator can tell a large network from a memory exhaustion attack.
const (
	contextCost        = 1200
	variableCost       = 64
	removedCost        = 256 // per removed context, excluding its variables
	schemaCost         = 12  // per encoded byte: a 3-byte entry decodes to hundreds
	schemaBaseCost     = 1024
	bindingCost        = 112
	pageCost           = 4*keyPageSize + 64
	learnedCost        = 64
	longText           = 64 // values up to this size are covered by variableCost
	defaultMemoryLimit = 2 << 30
	maxBindings        = 1 << 18 // in one message
)

// memoryUse accounts for a mirror's memory.
type memoryUse struct {
	contexts        int64
	long            map[tree.Slot]int32 // sizes of values longer than longText
	texts           int64               // total of the sizes in long
	removedEarlier  retainedMemory      // memory charged for contexts that were removed earlier
	removedRecently retainedMemory      // the same for recent removals; separate, or steady removals would never expire
}

// retainedMemory is the memory that removed contexts still hold. Their slots cannot be reused until
// the sample ring has passed position at.
type retainedMemory struct {
	bytes int64
	at    uint64
}

// Bound sets the mount's approximate memory limit in bytes; 0 means 2 GiB. It is safe for
// concurrent use.
func (m *Mirror) Bound(bytes int64) { m.maxBytes.Store(bytes) }

// memoryUsed returns the mirror's approximate memory use.
func (m *Mirror) memoryUsed() int64 {
	h := &m.memory
	if h.removedEarlier.bytes > 0 && !m.cfg.Tree.Holds(h.removedEarlier.at-1) {
		h.removedEarlier = retainedMemory{}
	}
	if h.removedEarlier.bytes == 0 && !fault.Planted(fault.GoneCountsForever) {
		h.removedEarlier, h.removedRecently = h.removedRecently, retainedMemory{}
	}
	values := h.contexts + h.texts + h.removedEarlier.bytes + h.removedRecently.bytes
	schemas := schemaCost*int64(m.schemaBytes) + schemaBaseCost*int64(len(m.schemas)) + learnedCost*int64(len(m.learned))
	keys := bindingCost*int64(len(m.waiting)) + pageCost*int64(m.keys.count)
	return values + schemas + keys
}

func (m *Mirror) memoryLimit() int64 {
	if limit := m.maxBytes.Load(); limit > 0 {
		return limit
	}
	return defaultMemoryLimit
}

// checkMemory returns an error if more bytes would exceed the mount's memory limit.
func (m *Mirror) checkMemory(more int64) error {
	limit, used := m.memoryLimit(), m.memoryUsed()+more
	if used <= limit || fault.Planted(fault.MountsNotCounted) {
		return nil
	}
	return ownLimit{&model.Error{
		Kind: model.KindExhausted, Detail: fmt.Sprintf("the provider's data exceeds this mount's memory limit: it needs about %s, and the limit is %s", mebibytes(used), mebibytes(limit)),
		Remedy: "raise the mount's memory setting if that much data is expected",
	}}
}

func mebibytes(bytes int64) string { return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)) }

// rowCost estimates the memory of one context.
func rowCost(row *Row) int64 {
	cost := contextCost + variableCost*len(row.Schema.Variables) + len(row.Path.String()) + len(row.Label) + len(row.Extra) + 48*len(row.Settings)
	for _, v := range row.Settings {
		cost += footprint(v)
	}
	return int64(cost)
}

// footprint estimates a value's memory outside its slot. A table takes far more than its text.
func footprint(v model.Value) int {
	if v.Type() == model.TypeTable {
		return 6 * v.Size()
	}
	return v.Size()
}

// chargeValue accounts for a variable's large value, and refuses it if it exceeds the memory limit.
func (m *Mirror) chargeValue(slot tree.Slot, v model.Value) error {
	size, h := footprint(v), &m.memory
	before, was := h.long[slot]
	switch {
	case size <= longText && !was:
		return nil
	case size <= longText:
		h.texts -= int64(before)
		delete(h.long, slot)
		return nil
	}
	if err := m.checkMemory(int64(size) - int64(before)); err != nil {
		return err
	}
	if h.long == nil {
		h.long = make(map[tree.Slot]int32)
	}
	h.long[slot] = int32(size)
	h.texts += int64(size) - int64(before)
	return nil
}

// releaseSlots stops counting the values of removed variables.
func (m *Mirror) releaseSlots(slots tree.SlotRun) {
	h := &m.memory
	h.removedRecently = retainedMemory{h.removedRecently.bytes + removedCost + variableCost*int64(slots.Count), m.cfg.Tree.Head()}
	if len(h.long) == 0 {
		return
	}
	for slot := slots.First; slot < slots.First+tree.Slot(slots.Count); slot++ {
		if size, was := h.long[slot]; was {
			h.texts -= int64(size)
			delete(h.long, slot)
		}
	}
}
