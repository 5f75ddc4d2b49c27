package tree

import (
	"cmp"
	"slices"

	"banyan/model"
)

// Slot is the storage index of one variable's latest sample. A context's slots are consecutive, in
// schema order. A slot is not reassigned until all its samples have left the ring.
type Slot uint32

const (
	pageBits  = 12
	pageSlots = 1 << pageBits
	pageMask  = pageSlots - 1
)

// flagNone in a quality code means "no value", which a scalar's bits cannot express.
const flagNone = 1 << 15

// page holds the samples of 4,096 slots by column. Only boxed contains pointers.
type page struct {
	bits     [pageSlots]uint64
	source   [pageSlots]model.Time
	owner    [pageSlots]model.Time
	received [pageSlots]model.Time
	version  [pageSlots]uint64 // ring position of the latest sample + 1; 0 if never published
	quality  [pageSlots]uint16
	kind     [pageSlots]model.Type
	watched  [pageSlots / 64]uint64
	newest   uint64                  // highest version in the page; lets a lapped reader skip unchanged pages
	boxed    *[pageSlots]model.Value // values that do not fit in 64 bits; nil until there is one
}

// freeRun is a run of released slots.
type freeRun struct {
	first   Slot
	count   uint32
	freedAt uint64 // ring head when it was freed
}

// slotTable allocates runs of slots. It is guarded by Tree.samples.
type slotTable struct {
	pages      []*page
	next       Slot
	free       map[uint32][]freeRun // by run length, oldest first
	freedSlots int                  // slots freed since the last coalesce
	coalesced  []freeRun            // coalesced free runs of any length
}

// coalesceFrom is the number of freed slots that triggers coalescing. Without it, contexts with
// ever different variable counts would each leave an unusable gap.
const coalesceFrom = 1 << 16

// reuse finds a free run of slots that the ring no longer refers to.
func (s *slotTable) reuse(count uint32, oldest uint64) (Slot, bool) {
	if runs := s.free[count]; len(runs) > 0 && runs[0].freedAt <= oldest {
		s.free[count] = runs[1:]
		return runs[0].first, true
	}
	if s.freedSlots >= coalesceFrom && s.freedSlots > int(s.next)/4 {
		s.coalesce(oldest)
	}
	for i := len(s.coalesced) - 1; i >= 0; i-- {
		if w := &s.coalesced[i]; w.count >= count {
			w.count -= count
			first := w.first + Slot(w.count)
			if w.count == 0 {
				s.coalesced = slices.Delete(s.coalesced, i, i+1)
			}
			return first, true
		}
	}
	return 0, false
}

// coalesce merges adjacent free runs.
func (s *slotTable) coalesce(oldest uint64) {
	all := s.coalesced
	s.freedSlots = 0
	for count, runs := range s.free {
		n := 0
		for n < len(runs) && runs[n].freedAt <= oldest {
			n++
		}
		all = append(all, runs[:n]...)
		s.free[count] = slices.Clone(runs[n:])
		if len(runs) == n {
			delete(s.free, count)
		}
	}
	slices.SortFunc(all, func(a, b freeRun) int { return cmp.Compare(a.first, b.first) })
	s.coalesced = all[:0]
	for _, run := range all {
		if last := len(s.coalesced) - 1; last >= 0 && s.coalesced[last].first+Slot(s.coalesced[last].count) == run.first {
			s.coalesced[last].count += run.count
		} else {
			s.coalesced = append(s.coalesced, run)
		}
	}
}

func (s *slotTable) page(slot Slot) (*page, uint32) {
	return s.pages[slot>>pageBits], uint32(slot) & pageMask
}

// allocate returns a run of slots for a schema's variables. oldest is the ring's oldest position.
func (s *slotTable) allocate(variables []model.Variable, oldest uint64) Slot {
	count := uint32(len(variables))
	if count == 0 {
		return 0
	}
	first, reused := s.reuse(count, oldest)
	if !reused {
		first = s.next
		s.next += Slot(count)
		for len(s.pages)<<pageBits < int(s.next) {
			s.pages = append(s.pages, &page{})
		}
	}
	for i, v := range variables {
		p, at := s.page(first + Slot(i))
		p.bits[at] = 0
		p.source[at] = 0
		p.owner[at] = 0
		p.received[at] = 0
		p.version[at] = 0
		p.quality[at] = model.QualityNotRead.Code() | flagNone
		p.kind[at] = v.Type
		if p.boxed != nil {
			p.boxed[at] = model.Value{}
		}
	}
	return first
}

// release frees a run for reuse once the ring has moved past head.
func (s *slotTable) release(first Slot, count uint32, head uint64) {
	if count == 0 {
		return
	}
	if s.free == nil {
		s.free = make(map[uint32][]freeRun)
	}
	for slot := first; slot < first+Slot(count); slot++ {
		p, at := s.page(slot)
		p.bits[at] = 0
		p.source[at] = 0
		p.owner[at] = 0
		p.received[at] = 0
		p.version[at] = 0
		p.quality[at] = model.QualityNotRead.Code() | flagNone
		if p.boxed != nil {
			p.boxed[at] = model.Value{}
		}
	}
	s.free[count] = append(s.free[count], freeRun{first, count, head})
	s.freedSlots += int(count)
}

// sample reads a slot.
func (s *slotTable) sample(slot Slot) (model.Sample, model.Time) {
	p, at := s.page(slot)
	sample := model.Sample{
		Quality: model.QualityFromCode(p.quality[at] &^ flagNone),
		Source:  p.source[at],
		Owner:   p.owner[at],
	}
	switch {
	case p.quality[at]&flagNone != 0:
	case p.kind[at].IsScalar():
		sample.Value = model.Scalar(p.kind[at], p.bits[at])
	case p.boxed != nil:
		sample.Value = p.boxed[at]
	}
	return sample, p.received[at]
}

// version returns the ring position of the slot's latest sample + 1, or 0 if it has not been
// published since the start.
func (s *slotTable) version(slot Slot) uint64 {
	p, at := s.page(slot)
	return p.version[at]
}
