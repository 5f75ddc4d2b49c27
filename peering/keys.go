package peering

import (
	"container/heap"

	"banyan/model"
	"banyan/tree"
)

// keyTable maps the provider's sample keys to local slots. Keys are never reused, so the table
// allocates pages only where keys are live, and released keys cost no memory.
type keyTable struct {
	pages []*keyPage
	count int // allocated pages
}

const (
	keyPageBits = 12
	keyPageSize = 1 << keyPageBits
)

// keyPage stores slot + 1 for each key; 0 means unused. It grows only as far as its highest key,
// since a node may have a thousand small mounts.
type keyPage struct {
	slots []tree.Slot
	used  int
}

const minKeys = 64

// grow makes the page long enough for a key.
func (p *keyPage) grow(at uint32) {
	if int(at) < len(p.slots) {
		return
	}
	size := max(minKeys, len(p.slots))
	for size <= int(at) {
		size *= 2
	}
	p.slots = append(p.slots, make([]tree.Slot, size-len(p.slots))...)
}

// slot returns the slot of a key, and whether the key is bound.
func (t *keyTable) slot(key uint32) (tree.Slot, bool) {
	if at := int(key >> keyPageBits); at < len(t.pages) && t.pages[at] != nil {
		if slots := t.pages[at].slots; int(key%keyPageSize) < len(slots) && slots[key%keyPageSize] != 0 {
			return slots[key%keyPageSize] - 1, true
		}
	}
	return 0, false
}

// set binds consecutive keys to consecutive slots. Keys that overflow 32 bits are skipped.
func (t *keyTable) set(key uint32, slots tree.SlotRun) {
	for i := range slots.Count {
		k := key + i
		if k < key {
			return
		}
		at := int(k >> keyPageBits)
		for len(t.pages) <= at {
			t.pages = append(t.pages, nil)
		}
		if t.pages[at] == nil {
			t.pages[at] = &keyPage{}
			t.count++
		}
		p := t.pages[at]
		p.grow(k % keyPageSize)
		if p.slots[k%keyPageSize] == 0 {
			p.used++
		}
		p.slots[k%keyPageSize] = slots.First + tree.Slot(i) + 1
	}
}

// needsPage reports whether binding these keys would allocate a page.
func (t *keyTable) needsPage(key uint32, slots tree.SlotRun) bool {
	first := int(key >> keyPageBits)
	last := int((key + max(1, slots.Count) - 1) >> keyPageBits)
	for at := first; at <= last; at++ {
		if at >= len(t.pages) || t.pages[at] == nil {
			return true
		}
	}
	return false
}

// clear unbinds the keys that still map to these slots.
func (t *keyTable) clear(key uint32, slots tree.SlotRun) {
	for i := range slots.Count {
		k := key + i
		if s, exists := t.slot(k); !exists || s != slots.First+tree.Slot(i) {
			continue
		}
		p := t.pages[k>>keyPageBits]
		p.slots[k%keyPageSize] = 0
		p.used--
		if p.used == 0 {
			t.pages[k>>keyPageBits] = nil
			t.count--
		}
	}
}

// binding is a key received for a context, valid from change number defined.
type binding struct {
	id        model.ContextID
	path      model.Path // relative to the export; set only if the ID is ambiguous
	ambiguous bool
	defined   uint64
	key       uint32
}

// waitingBindings are bindings whose definition has not arrived, the earliest definition first.
type waitingBindings []binding

var _ heap.Interface = (*waitingBindings)(nil)

// Len implements heap.Interface.
func (w waitingBindings) Len() int { return len(w) }

// Less orders by the change number of the definition.
func (w waitingBindings) Less(i, j int) bool { return w[i].defined < w[j].defined }

// Swap implements heap.Interface.
func (w waitingBindings) Swap(i, j int) { w[i], w[j] = w[j], w[i] }

// Push implements heap.Interface.
func (w *waitingBindings) Push(b any) { *w = append(*w, b.(binding)) }

// Pop implements heap.Interface.
func (w *waitingBindings) Pop() any {
	last := len(*w) - 1
	b := (*w)[last]
	(*w)[last] = binding{}
	*w = (*w)[:last]
	return b
}
