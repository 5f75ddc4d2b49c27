package subscription

import (
	"hash/fnv"
	"sync"
	"sync/atomic"

	"banyan/access"
	"banyan/internal/fault"
	"banyan/model"
	"banyan/tree"
)

// Selection decides what a view shows. It is consulted when a context is created or changes, never
// per sample. It must be immutable: a new policy needs a new selection and a new view.
type Selection interface {
	// Key is equal for equivalent selections. The view's ID is derived from it and sent to
	// subscribers, so the key must be unguessable if the ID must not reveal what is selected.
	Key() string
	// Selects reports whether a context of this kind at path is visible.
	Selects(path model.Path, kind string) bool
	// Schema returns the visible part of a schema: the schema itself, or one derived from it.
	Schema(*model.Schema) (*model.Schema, error)
}

// Naming is a Selection that shows only part of what the subscriber may know about. References to
// the rest are sent too.
type Naming interface {
	Selection
	// Names reports whether a context of this kind at path may be referenced. It is true wherever
	// Selects is.
	Names(path model.Path, kind string) bool
}

// View is one selection of a tree below a root, with the keys that identify its variables in
// samples. All followers with the same selection share it. Keys are assigned when a sample first
// needs one, and are valid for the life of the process.
type View struct {
	ID   uint64 // equal for equal selections, even across restarts
	Root model.Path
	// Mask, if set before the view is used, rewrites the value of each setting. It may call the tree.
	Mask func(c *tree.Context, setting string, value model.Value) model.Value

	tree      *tree.Tree
	selection Selection
	names     func(path model.Path, kind string) bool

	mu        sync.RWMutex
	last      uint64   // highest change number that affects a visible context
	seen      uint64   // change number up to which members is current
	newest    uint64   // highest definedAt among the members
	members   []member // by tree.Index
	pages     []*keyPage
	bindings  []tree.Index // in key order; the context may be gone
	nextKey   uint32
	batches   batchCache
	drops     uint64                             // counts dropped members; invalidates data built from them
	withdrawn uint64                             // counts withdrawals of contexts or of parts of them
	schemas   map[model.SchemaHash]*model.Schema // visible part of each schema
	reduced   map[model.SchemaHash]*model.Schema // the same without summaries
	idle      []*encoder                         // encoders not in use
	everShown map[contextAt]bool                 // contexts of varying kinds that were ever visible
	pruneAt   int                                // size of everShown at which it is pruned
	firstSeen uint64                             // change number that the first advance reached

	snapshot  atomic.Pointer[viewSnapshot] // readable without mu
	followers atomic.Int64                 // open followers
}

// viewSnapshot allows checking, without a lock, whether cached data is still valid.
type viewSnapshot struct {
	viewState
	seen  uint64
	bound int // number of key bindings
}

// publishSnapshot publishes the current viewSnapshot. The caller holds View.mu for writing.
func (v *View) publishSnapshot() { v.snapshot.Store(&viewSnapshot{v.state(), v.seen, len(v.bindings)}) }

// member is a context as the view sees it. Its schema is nil if it is not visible.
type member struct {
	id        model.ContextID
	path      model.Path    // path relative to the view's root
	schema    *model.Schema // the visible part of the schema
	full      *model.Schema // the complete schema, including hidden entries
	slots     tree.SlotRun
	change    uint64 // number of its last change
	definedAt uint64 // change number that gave it this ID and schema
	key       uint32 // key of its first variable; 0 until a sample needs it
	reduced   bool   // its schema lacks the summaries
}

const (
	pageBits = 12
	pageSize = 1 << pageBits
	pageMask = pageSize - 1
)

// keyPage maps slots to keys. hidden marks an invisible slot, and unbound a visible one without a
// key.
type keyPage struct {
	key    [pageSize]uint32
	member [pageSize]tree.Index
}

const (
	hidden  = 0
	unbound = 1
)

// NewView returns a view of what selection shows at and below root.
func NewView(t *tree.Tree, root model.Path, selection Selection) *View {
	v := &View{
		ID: viewID(root, selection), Root: root, tree: t, selection: selection, names: selection.Selects, nextKey: unbound + 1,
		schemas: make(map[model.SchemaHash]*model.Schema), reduced: make(map[model.SchemaHash]*model.Schema), everShown: map[contextAt]bool{},
	}
	v.publishSnapshot()
	if wider, ok := selection.(Naming); ok {
		v.names = wider.Names
	}
	return v
}

// viewID hashes the root and the selection. It is never 0.
func viewID(root model.Path, selection Selection) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(root.String() + "\x00" + selection.Key()))
	return h.Sum64() | 1
}

// advancePart is how many changes are read at a time. A million at once would take hundreds of MB,
// and block publishers meanwhile.
const advancePart = 4096

// advance applies the tree's new changes to the view. The caller holds View.mu.
func (v *View) advance() {
	before, horizon := v.drops, uint64(0)
	for first := true; ; first = false {
		d := v.tree.ChangesSince(v.seen, advancePart, nil)
		// An empty view cannot have missed removals, unless tombstones expired after its first
		// part.
		wasFilled := first && v.seen > 0
		expiredMeanwhile := !first && d.Horizon > horizon
		if v.seen+1 < d.Horizon && (wasFilled || expiredMeanwhile) {
			const all = 1<<31 - 1
			d = v.tree.ChangesSince(0, all, nil)
			v.dropMissing(d.Contexts)
			v.last = d.Head
		}
		horizon = d.Horizon
		v.applyDelta(&d)
		v.seen = d.Through
		if d.Through >= d.Head {
			break
		}
	}
	if v.firstSeen == 0 {
		v.firstSeen = v.seen
	}
	if v.drops != before {
		v.eraseDropped()
	}
	v.publishSnapshot()
}

// applyDelta applies a group of changes. Removals go first, since a new context may reuse an index.
func (v *View) applyDelta(d *tree.Delta) {
	for i := range d.Tombstones {
		if stone := &d.Tombstones[i]; v.selected(stone) {
			v.last = max(v.last, stone.Change)
			if stone.Withdrawn {
				v.withdrawn++
			}
		}
		if at := d.Tombstones[i].Index; int(at) < len(v.members) && v.members[at].id == d.Tombstones[i].ID {
			v.drop(at)
		}
	}
	for i := range d.Contexts {
		v.update(&d.Contexts[i])
	}
}

// eraseDropped erases what remains of dropped members: encoded samples, and unused schemas.
func (v *View) eraseDropped() {
	v.batches.clear()
	v.idle = nil
	for hash := range v.schemas {
		if _, exists := v.tree.Schema(hash); !exists {
			delete(v.schemas, hash)
			delete(v.reduced, hash)
		}
	}
}

// dropMissing drops members that are no longer in the tree and whose tombstones have expired. The
// caller holds View.mu.
func (v *View) dropMissing(contexts []tree.Context) {
	present := make(map[tree.Index]model.ContextID, len(contexts))
	for i := range contexts {
		present[contexts[i].Index] = contexts[i].ID
	}
	for i := range v.members {
		if index := tree.Index(i); v.members[i].schema != nil && present[index] != v.members[i].id {
			v.drop(index)
		}
	}
}

// refresh advances the view if the tree has changed.
func (v *View) refresh() {
	if v.snapshot.Load().seen >= v.tree.ChangeHead() {
		return
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.advance()
}

// update adds, updates or drops the member for a context.
func (v *View) update(c *tree.Context) {
	for int(c.Index) >= len(v.members) {
		v.members = append(v.members, make([]member, max(64, len(v.members)/2))...)
	}
	m := &v.members[c.Index]
	if m.change >= c.Change {
		return
	}
	if !v.shows(c) {
		if v.everShown[contextAt{c.ID, c.Path}] {
			v.last = max(v.last, c.Change)
		}
		v.drop(c.Index)
		m.change = c.Change
		return
	}
	reduced := v.hidesSummaries(c)
	isNew := m.schema == nil || m.id != c.ID
	redefined := isNew || m.full.Hash != c.Schema.Hash || m.slots != c.Slots
	if redefined || m.reduced != reduced {
		shown, err := v.schemaOf(c, reduced)
		if fault.Planted(fault.ReboundShowsAll) && m.schema != nil && m.id == c.ID {
			shown, err = c.Schema, nil
		}
		if m.schema != nil && m.id == c.ID && len(c.Route) > 0 {
			v.withdrawn++
		}
		v.drop(c.Index)
		if err != nil {
			return // hide a context whose visible schema cannot be derived
		}
		below, _ := v.Root.Below(c.Path)
		*m = member{id: c.ID, path: below, schema: shown, full: c.Schema, slots: c.Slots, definedAt: c.Change, reduced: reduced}
		v.newest = max(v.newest, c.Change)
		v.registerSlots(c.Index, m)
		v.remember(c)
	}
	m.change = c.Change
	v.last = max(v.last, c.Change)
}

// Head returns the highest change number that affects visible contexts. Hidden changes do not
// advance it.
func (v *View) Head() uint64 {
	v.refresh()
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.last
}

func (v *View) shows(c *tree.Context) bool {
	return v.Root.Contains(c.Path) && v.selection.Selects(c.Path, c.Schema.Kind)
}

// showed reports whether a removed context was visible.
func (v *View) showed(stone *tree.Tombstone) bool {
	return v.selected(stone) || fault.Planted(fault.HiddenRemovalTold) && v.Root.Contains(stone.Path)
}

func (v *View) selected(stone *tree.Tombstone) bool {
	// A tombstone from before a restart has no kind, so it may be of one that varies.
	kindUnknown := stone.Kind == "" && !stone.Withdrawn
	if v.varies(stone.Kind) || kindUnknown && v.varies(access.KindMaintenance) {
		return v.everShown[contextAt{stone.ID, stone.Path}]
	}
	return v.Root.Contains(stone.Path) && v.selection.Selects(stone.Path, stone.Kind)
}

func (v *View) shownSchema(s *model.Schema) (*model.Schema, error) {
	if shown := v.schemas[s.Hash]; shown != nil {
		return shown, nil
	}
	shown, err := v.selection.Schema(s)
	if err == nil {
		v.schemas[s.Hash] = shown
	}
	return shown, err
}

// registerSlots registers the member's visible variables by slot.
func (v *View) registerSlots(index tree.Index, m *member) {
	for i := range m.full.Variables {
		slot := m.slots.First + tree.Slot(i)
		for len(v.pages) <= int(slot>>pageBits) {
			v.pages = append(v.pages, &keyPage{})
		}
		p := v.pages[slot>>pageBits]
		p.member[slot&pageMask] = index
		p.key[slot&pageMask] = hidden
		if m.schema == m.full || m.schema.VariableIndex(m.full.Variables[i].Name) >= 0 {
			p.key[slot&pageMask] = unbound
		}
	}
}

// drop removes a member. Its keys are never reused.
func (v *View) drop(index tree.Index) {
	m := &v.members[index]
	if m.schema == nil {
		return
	}
	for slot := m.slots.First; slot < m.slots.First+tree.Slot(m.slots.Count); slot++ {
		if p := v.pages[slot>>pageBits]; p.member[slot&pageMask] == index {
			p.key[slot&pageMask] = hidden
		}
	}
	*m = member{change: m.change}
	v.drops++
}

// bind assigns a member its keys. The caller holds View.mu for writing.
func (v *View) bind(index tree.Index) {
	m := &v.members[index]
	if m.schema == nil || m.key != 0 || len(m.schema.Variables) == 0 {
		return
	}
	m.key = v.nextKey
	v.nextKey += uint32(len(m.schema.Variables))
	v.bindings = append(v.bindings, index)
	next := m.key
	for i := range m.full.Variables {
		slot := m.slots.First + tree.Slot(i)
		if p := v.pages[slot>>pageBits]; p.key[slot&pageMask] == unbound {
			p.key[slot&pageMask] = next
			next++
		}
	}
	v.publishSnapshot()
}

// Binding is a context and the key of its first variable.
type Binding struct {
	ID      model.ContextID
	Key     uint32
	Defined uint64     // change number of the definition that the key is for
	Path    model.Path // path relative to the view's root
	Several bool       // the context is at several paths, so its ID is ambiguous
}

// Bindings returns up to limit bindings in key order, skipping the first after. A context that has
// since been removed has no ID.
func (v *View) Bindings(after, limit int) []Binding {
	if after >= v.Bound() {
		return nil
	}
	v.mu.RLock()
	defer v.mu.RUnlock()
	limit = min(limit, len(v.bindings)-after)
	list := make([]Binding, 0, limit)
	for _, index := range v.bindings[after : after+limit] {
		m := &v.members[index]
		list = append(list, Binding{m.id, m.key, m.definedAt, m.path, m.schema != nil && len(v.tree.ByID(m.id)) > 1})
	}
	return list
}

// Bound returns the number of bindings.
func (v *View) Bound() int { return v.snapshot.Load().bound }

// Keys assigns keys to entries at once, for subscribers that receive definitions and keys together.
// An entry without variables gets 0. So does one that has changed meanwhile; its new state is sent
// next.
func (v *View) Keys(entries []Entry) []uint32 {
	keys := make([]uint32, len(entries))
	v.mu.Lock()
	defer v.mu.Unlock()
	for i := range entries {
		e := &entries[i]
		if int(e.Context.Index) >= len(v.members) {
			continue
		}
		m := &v.members[e.Context.Index]
		if m.id != e.Context.ID || m.schema != e.Schema {
			continue
		}
		v.bind(e.Context.Index)
		keys[i] = m.key
	}
	return keys
}
