package tree

import (
	"slices"
	"sort"
	"sync/atomic"

	"banyan/model"
)

// Put is the complete new state of a created or changed context, never a difference.
type Put struct {
	ID       model.ContextID
	Path     model.Path
	Label    string
	Schema   *model.Schema
	Settings []model.Value
	Version  model.Version
	Route    Route
	Extra    string  // see Context.Extra
	Anew     bool    // discard its samples, even though the schema is unchanged
	Number   uint64  // change number from before a restart; if 0, Apply assigns and sets it
	Slots    SlotRun // set by Apply
}

// Removal removes a context. Number is as in Put.
type Removal struct {
	Path    model.Path
	Version model.Version
	Number  uint64
	// Withdrawn means that access was revoked. The context's samples are wiped from the ring, and
	// its tombstone is dropped soon after.
	Withdrawn bool
}

// Tombstone records a removed context.
type Tombstone struct {
	Index   Index // the removed context's former index; none after a restart
	ID      model.ContextID
	Path    model.Path
	Kind    string // kind of its schema; empty if unknown
	Version model.Version
	Change  uint64

	Withdrawn bool       // see Removal.Withdrawn
	removedAt model.Time // when it was removed
}

type logEntry struct {
	number    uint64
	index     Index // the context's index; none for a tombstone
	tombstone *Tombstone
}

// changeLog orders changes by number. Only each context's latest entry counts. Older entries are
// skipped, and swept once they are the majority. It is guarded by Tree.mu.
type changeLog struct {
	next          uint64        // number of the next change
	reserved      uint64        // first number of an outstanding reservation, 0 for none
	head          atomic.Uint64 // cached result of visible; readable without the lock
	entries       []logEntry
	live          int
	tombstones    int
	tombstoneByID map[model.ContextID]*Tombstone // latest tombstone per ID
	withdrawn     int                            // number of withdrawn tombstones
	maxTombstones int
	horizon       uint64 // removals below this change number have been forgotten
}

// visible returns the highest number up to which all changes are applied.
func (l *changeLog) visible() uint64 {
	if l.reserved != 0 {
		return l.reserved - 1
	}
	return l.next - 1
}

// Reserve takes count consecutive change numbers for changes that are made durable before they are
// applied. Readers see no higher change until the reservation is released. Only one reservation may
// be outstanding.
func (t *Tree) Reserve(count int) (first uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.changes.reserved != 0 {
		panic("tree: a reservation of change numbers is outstanding")
	}
	first = t.changes.next
	t.changes.reserved = first
	t.changes.next += uint64(count)
	return first
}

// Release ends the reservation; numbers that were not used stay unused.
func (t *Tree) Release() {
	t.mu.Lock()
	t.changes.reserved = 0
	t.changes.head.Store(t.changes.visible())
	t.mu.Unlock()
	t.wakeForStructure()
}

// Apply applies removals and then puts atomically. It writes the assigned change numbers and slots
// back into its arguments, and returns the first number that was available.
func (t *Tree) Apply(puts []Put, removals []Removal) (first uint64) {
	t.mu.Lock()
	first = t.changes.next
	var withdrawn []SlotRun
	for i := range removals {
		if slots := t.remove(&removals[i]); removals[i].Withdrawn {
			withdrawn = append(withdrawn, slots)
		}
	}
	t.wipe(withdrawn)
	var rebound []SlotRun
	for i := range puts {
		if slots := t.put(&puts[i]); slots.Count > 0 && len(puts[i].Route) > 0 {
			rebound = append(rebound, slots) // the provider may have hidden variables: wipe the old samples
		}
	}
	t.wipe(rebound)
	t.sweep()
	t.changes.head.Store(t.changes.visible())
	t.mu.Unlock()
	t.wakeForStructure()
	return first
}

// assignNumber returns the next change number, or restored if that is not 0.
func (t *Tree) assignNumber(restored uint64) uint64 {
	if restored != 0 {
		return restored
	}
	n := t.changes.next
	t.changes.next++
	return n
}

// put stores a context, and returns its old slots if they were replaced.
func (t *Tree) put(p *Put) (oldSlots SlotRun) {
	c := &t.contexts
	i := c.ensure(p.Path)
	r := &c.records[i]
	key := idKey{c.origins.acquire(origin{p.ID.Node, p.ID.Epoch}), p.ID.Number}
	if r.schema != nil && (idKey{r.origin, r.number}) != key {
		t.replace(i, p)
	}
	epoch := c.epochs.acquire(p.Version.Epoch)
	if r.schema == nil {
		c.count++
		t.changes.live++
		c.addID(key, i)
	} else {
		c.origins.release(r.origin)
		c.epochs.release(r.epoch)
	}
	if r.schema == nil || r.schema.Hash != p.Schema.Hash || p.Anew {
		if t.observes(r) && r.schema.Kind != p.Schema.Kind {
			t.observer.Remove(r.path)
		}
		oldSlots = r.slots
		t.bind(r, p.Schema)
	}
	r.origin, r.number = key.origin, key.number
	r.label = p.Label
	r.settings = p.Settings
	r.extra = p.Extra
	r.epoch, r.version = epoch, p.Version.Number
	route := c.internRoute(p.Route)
	c.releaseRoute(r.route)
	r.route = route
	r.change = t.assignNumber(p.Number)
	p.Number, p.Slots = r.change, r.slots
	t.log(logEntry{number: r.change, index: i})
	if t.observes(r) {
		t.observer.Put(c.context(i))
	}
	return oldSlots
}

func (t *Tree) observes(r *record) bool {
	return t.observer != nil && r.schema != nil && t.observer.Observes(r.schema.Kind)
}

// replace evicts the context at a path to make room for one with another ID. Readers get a normal
// tombstone, unless the new context keeps its number from before a restart: then the tombstone is
// restored separately.
func (t *Tree) replace(i Index, successor *Put) {
	r := &t.contexts.records[i]
	if successor.Number == 0 {
		t.addTombstone(&Tombstone{Index: i, ID: t.contexts.id(r), Path: r.path, Kind: r.schema.Kind, Version: successor.Version, Change: t.assignNumber(0)})
	}
	t.clear(i)
	t.changes.live--
}

// addTombstone appends a tombstone to the change log.
func (t *Tree) addTombstone(stone *Tombstone) {
	t.changes.tombstones++
	t.changes.tombstoneByID[stone.ID] = stone
	if stone.Withdrawn {
		t.changes.withdrawn++
	}
	t.log(logEntry{number: stone.Change, tombstone: stone})
}

// bind gives a record new slots for a schema, so that handles to the old slots cannot reach them.
func (t *Tree) bind(r *record, s *model.Schema) {
	t.samples.Lock()
	defer t.samples.Unlock()
	if r.schema != nil {
		t.freeSlots(r)
		t.contexts.releaseSchema(r.schema)
	}
	r.schema = t.contexts.internSchema(s)
	r.slots = SlotRun{t.slots.allocate(s.Variables, t.ring.oldest()), uint32(len(s.Variables))}
}

func (t *Tree) freeSlots(r *record) {
	t.dropWatchers(r.slots.First, r.slots.Count)
	t.slots.release(r.slots.First, r.slots.Count, t.ring.head.Load())
	r.slots = SlotRun{}
}

// clear turns a context into a placeholder.
func (t *Tree) clear(i Index) {
	c := &t.contexts
	r := &c.records[i]
	if t.observes(r) {
		t.observer.Remove(r.path)
	}
	c.removeID(i)
	t.samples.Lock()
	t.freeSlots(r)
	t.samples.Unlock()
	c.releaseSchema(r.schema)
	c.releaseRoute(r.route)
	c.origins.release(r.origin)
	c.epochs.release(r.epoch)
	c.count--
	*r = record{path: r.path, parent: r.parent, child: r.child, next: r.next, previous: r.previous}
}

// remove removes a context and returns its slots.
func (t *Tree) remove(m *Removal) SlotRun {
	c := &t.contexts
	i, exists := c.lookup(m.Path)
	if !exists || c.records[i].schema == nil {
		return SlotRun{}
	}
	m.Number = t.assignNumber(m.Number)
	r := &c.records[i]
	slots := r.slots
	stone := &Tombstone{
		Index: i, ID: c.id(r), Path: m.Path, Kind: r.schema.Kind, Version: m.Version, Change: m.Number, Withdrawn: m.Withdrawn, removedAt: t.now(),
	}
	t.clear(i)
	t.changes.live--
	c.prune(i)
	t.addTombstone(stone)
	return slots
}

// Bury restores tombstones from before a restart. Change numbers below the horizon are skipped, so
// that a reader which has reached the head is never behind the horizon.
func (t *Tree) Bury(stones []Tombstone, horizon uint64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range stones {
		t.addTombstone(&stones[i])
	}

	l := &t.changes
	l.horizon, l.next = max(l.horizon, horizon), max(l.next, horizon)
	l.head.Store(l.visible())
}

// log inserts an entry in number order. Entries restored after a restart may arrive out of order.
func (t *Tree) log(e logEntry) {
	l := &t.changes
	if n := len(l.entries); n == 0 || l.entries[n-1].number < e.number {
		l.entries = append(l.entries, e)
		return
	}
	at := sort.Search(len(l.entries), func(i int) bool { return l.entries[i].number > e.number })
	l.entries = slices.Insert(l.entries, at, e)
}

// isLatest reports whether an entry is the latest change of its context.
func (t *Tree) isLatest(e *logEntry) bool {
	if e.index == none {
		return e.tombstone != nil
	}
	return t.contexts.records[e.index].change == e.number
}

// sweep drops the oldest tombstones above the limit, and superseded entries.
func (t *Tree) sweep() {
	l := &t.changes
	for i := 0; i < len(l.entries) && l.tombstones > l.maxTombstones; i++ {
		if e := &l.entries[i]; e.tombstone != nil {
			l.horizon = max(l.horizon, e.number+1)
			l.dropTombstone(e)
		}
	}
	if len(l.entries) > 2*(l.live+l.tombstones)+1024 {
		l.entries = slices.DeleteFunc(l.entries, func(e logEntry) bool { return !t.isLatest(&e) })
	}
}

// dropTombstone forgets the tombstone of an entry.
func (l *changeLog) dropTombstone(e *logEntry) {
	if e.tombstone.Withdrawn {
		l.withdrawn--
	}
	if l.tombstoneByID[e.tombstone.ID] == e.tombstone {
		delete(l.tombstoneByID, e.tombstone.ID)
	}
	e.tombstone = nil
	l.tombstones--
}

// Delta is a range of the change log.
type Delta struct {
	Contexts   []Context
	Tombstones []Tombstone
	Through    uint64 // covers all changes up to this number
	Head       uint64 // newest visible change number
	Horizon    uint64 // removals below this number may be missing
}

// ChangesSince returns up to limit contexts and tombstones that changed after number, in change
// number order. keep, if not nil, filters the contexts.
func (t *Tree) ChangesSince(number uint64, limit int, keep func(*Context) bool) Delta {
	return t.ChangesOf(number, limit, keep, nil)
}

// ChangesOf is ChangesSince with a filter for tombstones too. Filtered entries do not affect where
// a range ends or whether another follows.
func (t *Tree) ChangesOf(number uint64, limit int, keep func(*Context) bool, keepTombstone func(*Tombstone) bool) Delta {
	t.mu.RLock()
	defer t.mu.RUnlock()
	l := &t.changes
	d := Delta{Head: l.visible(), Horizon: l.horizon}
	d.Through = d.Head
	at := sort.Search(len(l.entries), func(i int) bool { return l.entries[i].number > number })
	if keep == nil {
		d.Contexts = make([]Context, 0, min(limit, len(l.entries)-at))
	}
	var c Context // outside the loop, since passing it to keep allocates it
	for ; at < len(l.entries) && l.entries[at].number <= d.Head; at++ {
		e := &l.entries[at]
		if !t.isLatest(e) {
			continue
		}
		if e.tombstone != nil && keepTombstone != nil && !keepTombstone(e.tombstone) {
			continue
		}
		if e.tombstone == nil {
			if c = t.contexts.context(e.index); keep != nil && !keep(&c) {
				continue
			}
		}
		if len(d.Contexts)+len(d.Tombstones) >= limit {
			d.Through = e.number - 1
			break
		}
		if e.tombstone != nil {
			d.Tombstones = append(d.Tombstones, *e.tombstone)
			continue
		}
		if n := len(d.Contexts); n == cap(d.Contexts) { // append's small steps would allocate five times the result
			d.Contexts = slices.Grow(d.Contexts, min(n, len(l.entries)-at))
		}
		d.Contexts = append(d.Contexts, c)
	}
	return d
}

// ChangeHead returns the highest change number up to which all changes are visible.
func (t *Tree) ChangeHead() uint64 { return t.changes.head.Load() }

// Horizon returns the lowest change number from which all removals are known. A reader that stopped
// before it must compare everything.
func (t *Tree) Horizon() uint64 {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.changes.horizon
}
