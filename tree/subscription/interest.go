package subscription

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/tree"
)

// Pace is a requested update rate and deadband. The zero value means every sample.
type Pace struct {
	Interval time.Duration // minimum time between samples of a variable; negative for none at all
	Deadband float64       // numbers closer than this to the last one sent are skipped
}

// Never is the pace that sends no samples.
var Never = Pace{Interval: -1}

// Live reports whether every sample is requested.
func (p Pace) Live() bool { return p.Interval == 0 && p.Deadband == 0 }

// Or returns the pace that satisfies both.
func (p Pace) Or(other Pace) Pace {
	switch {
	case p.Interval < 0:
		return other
	case other.Interval < 0:
		return p
	}
	return Pace{min(p.Interval, other.Interval), min(p.Deadband, other.Deadband)}
}

// sendsMore reports whether p sends something that other does not.
func (p Pace) sendsMore(other Pace) bool {
	if p.Interval < 0 {
		return false
	}
	return other.Interval < 0 || p.Interval < other.Interval || p.Deadband < other.Deadband
}

// InterestRule requests a pace for the contexts that match a pattern. The last matching rule wins.
// Contexts that match none are live.
type InterestRule struct {
	Pattern model.Pattern // pattern relative to the view's root
	Pace    Pace
}

// SetInterest replaces the requested update rates. Variables whose rate rises get their latest
// value at once.
func (f *Follower) SetInterest(rules []InterestRule, now model.Time) {
	f.now = now
	previous, next := f.throttle, newThrottle(rules)
	if previous == nil && next.live() {
		return
	}
	for _, p := range next.paces {
		p.sentAt = now
		if !f.reading {
			p.sentAt -= model.Time(p.Interval) // nothing was sent yet, so the first samples need not wait
		}
		if previous != nil {
			if i, exists := previous.find(p.Pace); exists {
				p.sentAt = previous.paces[i].sentAt
			}
		}
	}
	next.unrecorded = previous == nil && f.reading
	if previous != nil {
		next.unrecorded = previous.unrecorded
		next.pages = previous.pages
		next.due = previous.due
		next.count = previous.count
		next.members = make([]memberPace, len(previous.members))
		for i := range previous.members {
			next.members[i].definedAt = previous.members[i].definedAt
		}
		f.view.mu.RLock()
		f.moveWithheld(previous, next)
		f.view.mu.RUnlock()
	}
	f.throttle = next
	f.dropThrottle()
}

// moveWithheld moves withheld samples from the old rates to the new ones. The caller holds View.mu.
func (f *Follower) moveWithheld(previous, next *throttle) {
	for i, p := range next.pages {
		if p == nil {
			continue
		}
		for s := range p.state {
			p.state[s] &^= isListed
			if p.state[s]&isPending == 0 {
				continue
			}
			slot := tree.Slot(i<<pageBits + s)
			index, m := f.memberAt(slot)
			if m == nil {
				p.state[s] = 0
				continue
			}
			if pace := next.paceOf(index, m); pace.sendsMore(previous.paceOf(index, m).Pace) {
				next.due = append(next.due, slot)
			} else if pace.Interval > 0 {
				next.wait(pace, slot)
			}
		}
	}
}

// memberAt returns the context that owns a slot, or nil if the slot is not visible. The caller
// holds View.mu.
func (f *Follower) memberAt(slot tree.Slot) (tree.Index, *member) {
	v := f.view
	if int(slot>>pageBits) >= len(v.pages) {
		return 0, nil
	}
	p, s := v.pages[slot>>pageBits], slot&pageMask
	if p.key[s] == hidden {
		return 0, nil
	}
	return p.member[s], &v.members[p.member[s]]
}

// dropThrottle removes the throttle once all rates are live and nothing is left to send.
func (f *Follower) dropThrottle() {
	if len(f.throttle.due) == 0 && f.throttle.live() {
		f.withheld += f.throttle.count
		f.throttle = nil
	}
}

// Advance sets the current time, which Samples uses to release due samples and Gather to time its
// pause.
func (f *Follower) Advance(now model.Time) { f.now = now }

// Due returns when the next withheld sample is due, and whether there is one.
func (f *Follower) Due() (due model.Time, ok bool) {
	if f.throttle == nil {
		return 0, false
	}
	if len(f.throttle.due) > 0 {
		return f.now, true
	}
	for _, p := range f.throttle.paces {
		if at := p.sentAt + model.Time(p.Interval); len(p.waiting) > 0 && (!ok || at < due) {
			due, ok = at, true
		}
	}
	return due, ok
}

// Paced reports whether reduced rates apply, in which case Advance must be called regularly.
func (f *Follower) Paced() bool { return f.throttle != nil }

// Withheld returns how many samples the requested rates have skipped. It excludes those that the
// follower was too slow for.
func (f *Follower) Withheld() uint64 {
	if f.throttle == nil {
		return f.withheld
	}
	return f.withheld + f.throttle.count
}

// takeThrottled builds batches from the samples of a run that the throttle admits.
func (f *Follower) takeThrottled(run *tree.Run, oldest uint64) {
	passing := f.filter(run)
	f.encode(&passing, f.cuts(&passing))
	if !f.view.tree.Holds(oldest) {
		f.ready = nil
		f.throttle.undoPass(&passing)
		f.reader.Unread(run)
		return
	}
	f.markConflated(run)
}

// filter returns a run without the withheld samples.
func (f *Follower) filter(run *tree.Run) tree.Run {
	v, h := f.view, f.throttle
	passing := *run
	passing.Lapped, passing.Boxed = true, nil
	passing.Slots = nil
	passing.Bits = nil
	passing.Source = nil
	passing.Owner = nil
	passing.Quality = nil
	passing.Versions = nil
	v.refresh()
	v.mu.RLock()
	defer v.mu.RUnlock()
	for i, slot := range run.Slots {
		index, m := f.memberAt(slot)
		if m == nil {
			continue
		}
		version := run.First + uint64(i) + 1
		if run.Lapped {
			version = run.Versions[i]
		}
		// Samples without an acknowledged definition are left to translate, which records the skip.
		if f.active(m) && !h.admits(h.paceOf(index, m), slot, m.typeAt(slot), run.Bits[i], run.Quality[i], version) {
			continue
		}
		appendSample(&passing, run, i, version)
	}
	return passing
}

// typeAt returns the type of the variable in one of the member's slots.
func (m *member) typeAt(slot tree.Slot) model.Type {
	return m.full.Variables[slot-m.slots.First].Type
}

func appendSample(to, from *tree.Run, i int, version uint64) {
	if len(from.Boxed) > i && !from.Boxed[i].IsNone() {
		for len(to.Boxed) < len(to.Slots) {
			to.Boxed = append(to.Boxed, model.Value{})
		}
		to.Boxed = append(to.Boxed, from.Boxed[i])
	} else if to.Boxed != nil {
		to.Boxed = append(to.Boxed, model.Value{})
	}
	to.Slots = append(to.Slots, from.Slots[i])
	to.Bits = append(to.Bits, from.Bits[i])
	to.Source = append(to.Source, from.Source[i])
	to.Owner = append(to.Owner, from.Owner[i])
	to.Quality = append(to.Quality, from.Quality[i])
	to.Versions = append(to.Versions, version)
}

// takeDue builds batches of the withheld samples that are due, and reports whether there were any.
func (f *Follower) takeDue() bool {
	h := f.throttle
	for _, p := range h.paces {
		if len(p.waiting) == 0 || f.now < p.sentAt+model.Time(p.Interval) {
			continue
		}
		for _, slot := range p.waiting {
			page, s := h.locate(slot)
			page.state[s] &^= isListed
		}
		h.due = append(h.due, p.waiting...)
		p.waiting = nil
		p.sentAt = f.now
	}
	if len(h.due) == 0 {
		return false
	}
	part := h.due[:min(maxBatch, len(h.due))]
	h.due = h.due[len(part):]
	if run := f.latestOf(part); len(run.Slots) > 0 {
		head := run.Next
		run.Lapped = true
		run.First = f.position
		run.Next = f.position
		f.encode(&run, f.cuts(&run))
		if !f.view.tree.Holds(head) {
			f.ready = nil
			h.undoPass(&run)
			h.count += uint64(len(run.Slots))
			h.due = append(h.due, run.Slots...)
		}
	}
	f.dropThrottle()
	return true
}

// latestOf collects the latest samples of due slots. Samples still ahead in the ring are left to
// arrive from there, and those within the deadband stay withheld.
func (f *Follower) latestOf(slots []tree.Slot) tree.Run {
	h := f.throttle
	var contexts []tree.Index
	paces := make(map[tree.Slot]*rateGroup, len(slots))
	f.view.mu.RLock()
	for _, slot := range slots {
		index, m := f.memberAt(slot)
		if p, s := h.locate(slot); m != nil && f.active(m) && p.state[s]&(isPending|isOverdue) != 0 {
			contexts = appendNew(contexts, index)
			paces[slot] = h.paceOf(index, m)
		}
	}
	f.view.mu.RUnlock()
	slices.Sort(contexts)
	all := f.view.tree.LatestIn(slices.Compact(contexts))
	run := tree.Run{Next: all.Next}
	f.view.mu.RLock()
	defer f.view.mu.RUnlock()
	for i, slot := range all.Slots {
		pace := paces[slot]
		_, m := f.memberAt(slot)
		if pace == nil || m == nil {
			continue
		}
		p, s := h.locate(slot)
		switch {
		case all.Versions[i] > f.position:
			h.expect(slot, all.Versions[i])
		case p.state[s]&isKnown != 0 && all.Quality[i] == p.quality[s] && pace.within(m.typeAt(slot), all.Bits[i], p.bits[s]):
		default:
			h.pass(slot, all.Bits[i], all.Quality[i])
			h.count -= min(h.count, 1)
			appendSample(&run, &all, i, all.Versions[i])
		}
	}
	return run
}
