package archive

import (
	"cmp"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"banyan/internal/idmap"
	"banyan/model"
	"banyan/tree"
)

// binder maps the slots of the tree to the series that record them. It is a part of the recorder.
//
// Each own context with recorded variables has a binding. When a context changes or disappears, its
// binding is first retired, and released only once the ring has been read past its last samples.
type binder struct {
	applied          *Settings     // the settings that the bindings reflect
	seen             uint64        // the tree's change number that the bindings reflect
	released         atomic.Uint64 // the value of seen when there were last no retired bindings
	capacityFreed    atomic.Bool   // variables beyond MaxSeries may fit now
	admitting        bool          // the next call of admit tries those variables
	leftOut          map[model.ContextID]leftOut
	excess           int       // number of series that must stop recording, because MaxSeries was lowered
	lastHousekeeping time.Time // when housekeep last did its once-a-second work
	slots            slotTable
	bound            idmap.Map[*binding]
	// retired bindings stay in the table until the ring was read up to retiredAt, so that the last
	// samples of a context are recorded too.
	retired   []retiredBinding
	retiredAt uint64
	former    map[model.ContextID]*binding // the retired bindings by context, to detect a move

	rates      rateTable
	exactRules map[Rule]*Rule // see ruleFor
}

// reserveFor is how long after a start a series counts against MaxSeries although its variable is
// not in the tree. A driver may not have discovered the variable yet.
const reserveFor = 15 * 60_000

// leftOut is a context with variables that are not recorded because of MaxSeries.
type leftOut struct {
	path      model.Path
	variables int
}

// binding is a context with recorded variables.
type binding struct {
	path   model.Path
	slots  tree.SlotRun
	series []*series // by index of the variable; nil for one that is not recorded
}

type retiredBinding struct {
	*binding
	id model.ContextID
}

// slotTable maps tree slots to series. It is sparse, because a node may have millions of mounted
// variables and only a few of its own.
type slotTable []*[slotPage]*series

const slotPage = 1024

func (t slotTable) at(slot tree.Slot) *series {
	if page := int(slot / slotPage); page < len(t) && t[page] != nil {
		return t[page][slot%slotPage]
	}
	return nil
}

func (t *slotTable) set(slot tree.Slot, s *series) {
	if t.at(slot) == s {
		return
	}
	page := int(slot / slotPage)
	*t = append(*t, make(slotTable, max(0, page+1-len(*t)))...)
	if (*t)[page] == nil {
		(*t)[page] = new([slotPage]*series)
	}
	(*t)[page][slot%slotPage] = s
}

// syncBindings brings the bindings up to date with the tree and the settings. It applies only the
// tree's changes if it can, and otherwise rebinds everything.
func (r *recorder) syncBindings() {
	t, settings := r.cfg.Tree, r.settings.Load()
	wanted := func(c *tree.Context) bool {
		if len(c.Route) > 0 {
			return false
		}
		return r.bound.Get(c.ID) != nil || r.leftOut[c.ID].variables > 0 || settings.Reaches(c.Path)
	}
	defer r.refreshRateRules()
	if settings == r.applied {
		defer r.admit()
		if t.ChangeHead() == r.seen {
			return
		}
		cursor := tree.Cursor{Seen: r.seen}
		if delta, missed := cursor.Next(t, wanted, nil); !missed {
			r.mu.Lock()
			defer r.mu.Unlock()
			for _, gone := range delta.Tombstones {
				if b := r.bound.Get(gone.ID); b != nil && b.path == gone.Path {
					r.retire(gone.ID, b)
				}
				if r.leftOut[gone.ID].path == gone.Path {
					r.leaveOut(gone.ID, leftOut{})
				}
			}
			for i := range delta.Contexts {
				r.bind(&delta.Contexts[i])
			}
			r.seen = delta.Through
			return
		}
	}
	r.applied, r.seen = settings, t.ChangeHead()
	r.rebindAll(wanted)
}

// rebindAll retires all bindings, and binds every context that has a variable to record.
func (r *recorder) rebindAll(wanted func(*tree.Context) bool) {
	var contexts []tree.Context
	r.cfg.Tree.Walk(model.Root, r.applied.Reaches, func(c *tree.Context) bool {
		if wanted(c) && slices.ContainsFunc(c.Schema.Variables, func(v model.Variable) bool { return r.ruleOf(c, &v) != nil }) {
			contexts = append(contexts, *c)
		}
		return true
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unreserve(func(s *series) bool { return !r.applied.wants(s.key.unpack()) })
	staying := 0
	for id, b := range r.bound.All() {
		r.retire(id, b)
		for i := 0; i < len(b.series) && r.status.Series > r.applied.MaxSeries; i++ {
			if s := b.series[i]; s != nil && r.applied.wants(s.key.unpack()) {
				staying++
			}
		}
	}

	clear(r.leftOut)
	clear(r.exactRules)
	r.status.LeftOut = 0
	r.status.Full = false
	r.excess = max(0, staying-r.applied.MaxSeries)
	if r.excess > 0 { // the newest contexts are left out first
		slices.SortFunc(contexts, func(a, b tree.Context) int {
			return cmp.Or(cmp.Compare(b.ID.Epoch.Ordinal, a.ID.Epoch.Ordinal), cmp.Compare(b.ID.Number, a.ID.Number))
		})
	}
	for i := range contexts {
		r.bind(&contexts[i])
	}
	r.excess = 0
}

// admit starts recording variables that were left out, as far as MaxSeries now allows.
func (r *recorder) admit() {
	if !r.admitting {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.admitting = false
	for _, left := range slices.SortedFunc(maps.Values(r.leftOut), func(a, b leftOut) int { return a.path.Compare(b.path) }) {
		if r.status.Series+r.reserved >= r.applied.MaxSeries {
			return
		}
		if c, there := r.cfg.Tree.Lookup(left.path); there && r.leftOut[c.ID] == left {
			if b := r.bound.Get(c.ID); b != nil {
				r.retire(c.ID, b)
			}
			r.bind(&c)
		}
	}
}

// leaveOut records how many variables of a context exceed MaxSeries. mu is held.
func (r *recorder) leaveOut(id model.ContextID, left leftOut) {
	r.status.LeftOut += left.variables - r.leftOut[id].variables
	r.status.Full = r.status.LeftOut > 0
	if left.variables > 0 {
		r.leftOut[id] = left
	} else {
		delete(r.leftOut, id)
	}
}

// unreserve ends the reservations, made at the start, for which ends returns true. mu is held.
func (a *Archive) unreserve(ends func(*series) bool) {
	if a.reserved == 0 {
		return
	}
	for _, s := range a.series {
		if s.reserved && ends(s) {
			s.reserved = false
			a.reserved--
			a.freeCapacity(s)
		}
	}
}

// freeCapacity is called when a series no longer counts against MaxSeries, because its last
// binding or its reservation has ended. mu is held.
func (a *Archive) freeCapacity(s *series) {
	if s.number != 0 {
		a.markDirty(s)
	}
	a.dropIfUnused(s)
	if a.status.Full {
		a.recorder.capacityFreed.Store(true)
		signal(a.recorder.wake)
	}
}

// wants reports whether a variable is to be recorded from the tree.
func (s *Settings) wants(key Key) bool {
	fromTree := Recordable(key.Type) && key.Kind != KindReceived
	return s.RuleOf(key).Record && fromTree && s.Reaches(key.Path)
}

// ruleOf returns nil for a variable that is not to be recorded.
func (r *recorder) ruleOf(c *tree.Context, v *model.Variable) *Rule {
	if rule := r.applied.RuleOf(KeyOf(c, v)); rule.Record && Recordable(v.Type) && c.Schema.Kind != KindReceived {
		return rule
	}
	return nil
}

// bind records the variables of a context from now on. mu is held.
func (r *recorder) bind(c *tree.Context) {
	if old := r.bound.Get(c.ID); old != nil {
		if old.path == c.Path && old.slots == c.Slots {
			return
		}
		r.retire(c.ID, old)
	}

	// If the context has moved, its series move with it.
	if old := r.former[c.ID]; old != nil && old.path != c.Path {
		for _, s := range old.series {
			if s != nil && s.key.unpack().Context == c.ID {
				key := s.key.unpack()
				key.Path = c.Path
				r.rekey(s, key)
			}
		}
	}

	r.followRestored(c)

	b := &binding{path: c.Path, slots: c.Slots}
	left := leftOut{path: c.Path}
	for i := range c.Schema.Variables {
		var s *series
		v, slot := &c.Schema.Variables[i], c.Slots.First+tree.Slot(i)
		if rule := r.ruleOf(c, v); rule != nil {
			if s = r.seriesOf(KeyOf(c, v)); s == nil {
				left.variables++
			} else {
				s.rule, s.ringSlot = r.ruleFor(rule, c.Schema, i), slot
				s.setUnit(v.Unit)
				b.series = append(append(b.series, make([]*series, i-len(b.series))...), s)
			}
		}
		r.slots.set(slot, s)
	}

	r.leaveOut(c.ID, left)
	if len(b.series) == 0 {
		return
	}
	r.bound.Set(c.ID, b)
	// The reader may already be past a variable's current value. Record that value as of now.
	latest := r.cfg.Tree.Latest([]tree.SlotRun{c.Slots})
	for i, slot := range latest.Slots {
		s := r.slots.at(slot)
		unstarted := s != nil && s.since == 0
		if unstarted && latest.Versions[i] > s.takenUntil && latest.Versions[i] <= r.unread {
			r.record(s, s.rounded(pointAt(&latest, i, s.key.Type)), 0, r.now())
		}
	}
}

// followRestored moves the buffered series of a context that was removed, and has returned at another path.
func (r *recorder) followRestored(c *tree.Context) {
	tombstone, removed := r.cfg.Tree.Removed(c.ID)
	if !removed || tombstone.Path == c.Path {
		return
	}
	for i := range c.Schema.Variables {
		key := KeyOf(c, &c.Schema.Variables[i])
		before := key
		before.Path = tombstone.Path
		if s := r.inMemory(before); s != nil && s.key.unpack() == before {
			r.rekey(s, key)
		}
	}
}

// seriesOf returns the series of a variable, and counts one more binding for it. It returns nil if
// MaxSeries does not allow the series.
func (r *recorder) seriesOf(key Key) *series {
	s := r.inMemory(key)
	if s != nil && s.bindings > 0 && r.excess > 0 {
		r.excess--
		return nil
	}
	if s == nil || s.bindings == 0 {
		if s != nil && s.reserved {
			s.reserved = false
			r.reserved--
			if r.status.Series >= r.applied.MaxSeries { // MaxSeries was lowered since the reservation
				r.freeCapacity(s)
				return nil
			}
		} else if r.status.Series+r.reserved >= r.applied.MaxSeries {
			return nil
		}
		if s == nil {
			s = &series{}
		}
		r.status.Series++
		if s.takenUntil <= r.unread { // otherwise Take has just started the series
			s.since = 0
		}
	}
	if s.key.unpack() != key || s.displaced {
		r.rekey(s, key)
	}
	s.bindings++
	return s
}

// retire takes a binding out of use. Its slots are still recorded until release.
func (r *recorder) retire(id model.ContextID, b *binding) {
	if len(r.retired) == 0 {
		r.retiredAt = r.cfg.Tree.Head()
		r.former = map[model.ContextID]*binding{}
	}
	r.bound.Delete(id)
	r.retired = append(r.retired, retiredBinding{b, id})
	r.former[id] = b
}

// release drops the retired bindings, and ends the series that no context continues. mu is held.
func (r *recorder) release() {
	for _, b := range r.retired {
		successor := r.bound.Get(b.id)
		for i, s := range b.series {
			if s == nil {
				continue
			}
			if slot := b.slots.First + tree.Slot(i); r.slots.at(slot) == s && (successor == nil || successor.slots != b.slots) {
				r.slots.set(slot, nil)
			}
			s.bindings--
			if s.bindings > 0 {
				continue
			}
			if next := r.retyped(s.key.unpack()); s.since != 0 && (next == nil || next.bindings == 0) {
				r.gap(s, r.now(), GapDisabled)
			}
			r.status.Series--
			r.noteUnbound(s)
			r.freeCapacity(s)
		}
	}
	r.retired, r.former = nil, nil
}
