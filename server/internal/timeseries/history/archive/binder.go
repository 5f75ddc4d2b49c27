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

// binder knows which slot of the tree is recorded into which series.
type binder struct {
	applied   *Settings
	seen      uint64        // change number
	released  atomic.Uint64 // what seen was when no binding was last retired
	roomFreed atomic.Bool   // variables beyond MaxSeries may fit now
	admitting bool          // and are to be tried
	leftOut   map[model.ContextID]leftOut
	excess    int // series that must give up their places, since MaxSeries was lowered
	settled   time.Time
	slots     slotTable
	bound     idmap.Map[*binding]
	// retired bindings stay in the table until the ring was read up to retiredAt, so that the last
	// samples of a context are recorded too.
	retired   []retiredBinding
	retiredAt uint64
	former    map[model.ContextID]*binding // the retired ones, to notice a move

	rates      rateTable
	exactRules map[Rule]*Rule // see ruleFor
}

// reserveFor is how long after a start a series keeps its place without its variable, which a
// driver may have yet to find.
const reserveFor = 15 * 60_000

// leftOut is a context of which MaxSeries keeps some variables out.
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

// slotTable is sparse: a node may have millions of mounted variables and a few of its own.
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

// follow brings the bindings up to date with the tree and the settings.
func (r *recorder) follow() {
	t, settings := r.cfg.Tree, r.settings.Load()
	wanted := func(c *tree.Context) bool {
		if len(c.Route) > 0 {
			return false
		}
		return r.bound.Get(c.ID) != nil || r.leftOut[c.ID].variables > 0 || settings.Reaches(c.Path)
	}
	defer r.followRates()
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
	if r.excess > 0 { // the newest contexts give way
		slices.SortFunc(contexts, func(a, b tree.Context) int {
			return cmp.Or(cmp.Compare(b.ID.Epoch.Ordinal, a.ID.Epoch.Ordinal), cmp.Compare(b.ID.Number, a.ID.Number))
		})
	}
	for i := range contexts {
		r.bind(&contexts[i])
	}
	r.excess = 0
}

// admit gives the places that have become free to variables that were left out.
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

// leaveOut notes how many variables of a context have no place. mu is held.
func (r *recorder) leaveOut(id model.ContextID, left leftOut) {
	r.status.LeftOut += left.variables - r.leftOut[id].variables
	if r.status.Full = r.status.LeftOut > 0; left.variables > 0 {
		r.leftOut[id] = left
	} else {
		delete(r.leftOut, id)
	}
}

// unreserve ends some of the reservations that a start has made. mu is held.
func (a *Archive) unreserve(ends func(*series) bool) {
	if a.reserved == 0 {
		return
	}
	for _, s := range a.series {
		if s.reserved && ends(s) {
			s.reserved = false
			a.reserved--
			a.unplaced(s)
		}
	}
}

// unplaced follows the end of a series' last binding or of its reservation. mu is held.
func (a *Archive) unplaced(s *series) {
	if s.number != 0 {
		a.markDirty(s)
	}
	a.dropIfUnused(s)
	if a.status.Full {
		a.recorder.roomFreed.Store(true)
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
	if old := r.former[c.ID]; old != nil && old.path != c.Path {
		for _, s := range old.series {
			if s != nil && s.key.unpack().Context == c.ID {
				key := s.key.unpack()
				key.Path = c.Path
				r.rekey(s, key)
			}
		}
	}
	b, left := &binding{path: c.Path, slots: c.Slots}, leftOut{path: c.Path}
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
	// A current value that the reader has passed already holds from now on.
	latest := r.cfg.Tree.Latest([]tree.SlotRun{c.Slots})
	for i, slot := range latest.Slots {
		s := r.slots.at(slot)
		unstarted := s != nil && s.since == 0
		if unstarted && latest.Versions[i] > s.taken && latest.Versions[i] <= r.unread {
			r.record(s, s.rounded(pointAt(&latest, i, s.key.Type)), 0, r.now())
		}
	}
}

// seriesOf adds a binding to the series of a variable. It returns nil if that has no place.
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
			if r.status.Series >= r.applied.MaxSeries { // it was lowered since
				r.unplaced(s)
				return nil
			}
		} else if r.status.Series+r.reserved >= r.applied.MaxSeries {
			return nil
		}
		if s == nil {
			s = &series{}
		}
		r.status.Series++
		if s.taken <= r.unread { // otherwise Take has just begun it
			s.since = 0
		}
	}
	if s.key.unpack() != key {
		r.rekey(s, key)
	}
	s.bindings++
	return s
}

func (r *recorder) retire(id model.ContextID, b *binding) {
	if len(r.retired) == 0 {
		r.retiredAt, r.former = r.cfg.Tree.Head(), map[model.ContextID]*binding{}
	}
	r.bound.Delete(id)
	r.retired, r.former[id] = append(r.retired, retiredBinding{b, id}), b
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
			r.unplaced(s)
		}
	}
	r.retired, r.former = nil, nil
}
