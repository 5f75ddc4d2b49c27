package subscription

import (
	"math"
	"slices"

	"banyan/model"
	"banyan/tree"
)

// throttle is a follower's state for reduced update rates: each context's rate, each variable's
// last sent value, and what is waiting. Fully live followers have none, and pay nothing for it.
//
// The first sample after a definition, and any change of quality, pass at every rate, so that
// nothing looks better than it is. Withheld samples are only flagged, not stored: when one is due,
// the newest value is read from the tree.
type throttle struct {
	rules      []InterestRule
	paces      []*rateGroup // the first is live, for contexts that match no rule
	members    []memberPace
	pages      []*throttlePage
	due        []tree.Slot // slots whose samples are due to be sent now
	count      uint64      // samples withheld
	unrecorded bool        // was live until now, so the last sent values are unknown: each next sample passes
}

// rateGroup is one update rate and the slots waiting for it. All its variables are sent together: at
// once after a quiet period, otherwise when the interval has elapsed.
type rateGroup struct {
	Pace
	sentAt  model.Time
	waiting []tree.Slot
}

// memberPace caches a context's rate for one definition.
type memberPace struct {
	definedAt uint64
	pace      *rateGroup
}

// throttlePage holds the last sent values of one page of slots.
type throttlePage struct {
	bits    [pageSize]uint64
	quality [pageSize]uint16
	state   [pageSize]uint8
}

const (
	isKnown   = 1 << iota // the value in bits and the quality have been sent
	isPending             // a newer sample was withheld
	isListed              // the slot is in a waiting list
	isOverdue             // let the sample with the version in bits, or a later one, pass
)

func newThrottle(rules []InterestRule) *throttle {
	h := &throttle{rules: rules, paces: []*rateGroup{{}}}
	for _, r := range rules {
		if _, exists := h.find(r.Pace); !exists {
			h.paces = append(h.paces, &rateGroup{Pace: r.Pace})
		}
	}
	return h
}

// find returns the index of a rate.
func (h *throttle) find(pace Pace) (int, bool) {
	i := slices.IndexFunc(h.paces, func(p *rateGroup) bool { return p.Pace == pace })
	return i, i >= 0
}

// live reports whether nothing needs withholding.
func (h *throttle) live() bool {
	for _, p := range h.paces {
		if !p.Live() {
			return false
		}
	}
	return true
}

// paceOf returns a member's rate, and clears state left by a previous owner of its slots. The
// caller holds View.mu.
func (h *throttle) paceOf(index tree.Index, m *member) *rateGroup {
	if n := int(index) + 1; n > len(h.members) {
		h.members = append(h.members, make([]memberPace, n-len(h.members)+n/2)...)
	}
	d := &h.members[index]
	if d.definedAt != m.definedAt {
		for slot := m.slots.First; slot < m.slots.First+tree.Slot(m.slots.Count); slot++ {
			p, s := h.locate(slot)
			p.state[s] &= isListed
		}
		*d = memberPace{definedAt: m.definedAt}
	}
	if d.pace == nil {
		i, _ := h.find(h.decide(m.path))
		d.pace = h.paces[i]
	}
	return d.pace
}

func (h *throttle) decide(path model.Path) Pace {
	for _, v := range slices.Backward(h.rules) {
		if v.Pattern.Matches(path) {
			return v.Pace
		}
	}
	return Pace{}
}

// locate returns a slot's page and its index there.
func (h *throttle) locate(slot tree.Slot) (*throttlePage, int) {
	page := int(slot >> pageBits)
	for len(h.pages) <= page {
		h.pages = append(h.pages, nil)
	}
	if h.pages[page] == nil {
		h.pages[page] = &throttlePage{}
	}
	return h.pages[page], int(slot & pageMask)
}

// pass records that a slot's sample is being sent.
func (h *throttle) pass(slot tree.Slot, bits uint64, quality uint16) {
	p, s := h.locate(slot)
	p.bits[s], p.quality[s] = bits, quality
	p.state[s] = p.state[s]&isListed | isKnown
}

// admits reports whether to send a new sample now, and otherwise flags it as withheld.
func (h *throttle) admits(pace *rateGroup, slot tree.Slot, kind model.Type, bits uint64, quality uint16, version uint64) bool {
	p, s := h.locate(slot)
	known, overdue := p.state[s]&isKnown != 0, p.state[s]&isOverdue != 0
	qualityChanged := known && quality != p.quality[s]
	firstMustPass := !known && (quality != 0 || h.unrecorded)
	switch {
	case pace.Live(), overdue && version >= p.bits[s], qualityChanged, firstMustPass:
		h.pass(slot, bits, quality)
		return true
	case overdue, pace.Interval < 0, known && pace.within(kind, bits, p.bits[s]):
		p.state[s] |= isPending
	case pace.Interval == 0:
		h.pass(slot, bits, quality)
		return true
	default:
		h.wait(pace, slot)
	}
	h.count++
	return false
}

// wait adds a slot to its rate's waiting list.
func (h *throttle) wait(pace *rateGroup, slot tree.Slot) {
	p, s := h.locate(slot)
	p.state[s] |= isPending
	if p.state[s]&isListed == 0 {
		p.state[s] |= isListed
		pace.waiting = append(pace.waiting, slot)
	}
}

// within reports whether a number differs from the last one sent by less than the deadband. It is
// false for other types.
func (p Pace) within(kind model.Type, bits, sent uint64) bool {
	if p.Deadband <= 0 {
		return false
	}
	switch kind {
	case model.TypeInt64:
		return math.Abs(float64(int64(bits))-float64(int64(sent))) < p.Deadband
	case model.TypeFloat64:
		return bits == sent || math.Abs(math.Float64frombits(bits)-math.Float64frombits(sent)) < p.Deadband
	default:
		return false
	}
}

// undoPass handles admitted samples that were not sent after all: their replacements pass too.
func (h *throttle) undoPass(run *tree.Run) {
	for _, slot := range run.Slots {
		h.expect(slot, 0)
	}
}

// passFresh records the latest samples sent with a definition. Those still ahead in the ring will
// pass when they arrive.
func (h *throttle) passFresh(run *tree.Run, at uint64) {
	for i, slot := range run.Slots {
		if run.Versions[i] <= at {
			h.pass(slot, run.Bits[i], run.Quality[i])
			continue
		}
		h.expect(slot, run.Versions[i])
	}
}

// expect lets the sample with this version pass when it is read from the ring.
func (h *throttle) expect(slot tree.Slot, version uint64) {
	p, s := h.locate(slot)
	p.bits[s] = version
	p.state[s] = p.state[s]&isListed | isOverdue
}
