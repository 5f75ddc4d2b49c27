package peering

import (
	"slices"
	"sync/atomic"

	"banyan/model"
	"banyan/tree"
	"banyan/tree/subscription"
)

// Place is a mirror's position in its provider's streams. Samples and Bindings are valid only
// within Epoch. Chain is empty during a comparison and partway through a group of changes, when the
// position is not safe to resume from.
type Place struct {
	View     uint64
	Epoch    model.Epoch
	Chain    model.Chain
	Changes  uint64
	Samples  uint64
	Bindings uint32
	Heard    model.Time // when the provider was last confirmed alive
}

// Row is the stored form of a mirrored context.
type Row struct {
	ID       model.ContextID
	Path     model.Path // path relative to the mount
	Label    string
	Schema   *model.Schema
	Settings []model.Value
	Version  model.Version
	Change   uint64 // provider's change number
	Local    uint64 // this node's change number
	Route    tree.Route
	Extra    string // unknown fields from a newer version, forwarded unchanged
	Narrowed bool   // its schema lacks an entry that the previous one had, which may be withdrawn
}

// Keeper stores mirrored data asynchronously, in batches. It is a cache: losing it only costs a
// comparison. Its methods must not block.
type Keeper interface {
	// Keep stores removals, then new or changed contexts, and the position that results.
	Keep(gone []Gone, rows []Row, at Place)
	// Forget deletes everything stored.
	Forget()
}

// Gone is a context that is no longer mirrored.
type Gone struct {
	ID      model.ContextID
	Path    model.Path // path relative to the mount
	Version model.Version
	Local   uint64 // this node's change number
	// Withdrawn means that access was revoked, so no trace of the context may be stored.
	Withdrawn bool
}

// MirrorConfig says where a mirror is mounted and who provides it.
type MirrorConfig struct {
	Tree     *tree.Tree
	Mount    model.Path
	Self     tree.Hop // this node
	Peer     tree.Hop // the provider
	Keeper   Keeper
	MostRows int // context limit; above it the mirror stays stale. Default 5,000,000
	// FixedName keeps the name in Peer, whatever the provider calls itself.
	FixedName bool
	// Room returns how many more contexts the whole tree may hold. If nil, there is no limit.
	Room func() int
	// Admit, if not nil, can refuse a delta because of the contexts that it adds and removes, whose
	// paths are relative to the mount. The mirror then stays stale.
	Admit func(coming, going []Row) error
	// KeepOutages, if not nil, stores the outages that the provider reports behind itself whenever
	// they change, so that a restart does not shorten them. It must not block.
	KeepOutages func([]tree.Overlay)
	// Outages are the stored outages. They apply until the provider reports again.
	Outages []tree.Overlay
}

// Mirror is the local copy of a provider's export, mounted in this node's tree. It outlives
// sessions, and is not safe for concurrent use.
type Mirror struct {
	cfg         MirrorConfig
	place       Place
	complete    model.Time // up to when the mirror is known to be complete; 0 after a start
	applied     uint64     // all changes up to this number are applied
	settled     uint64     // the latest samples of changes up to here are applied too; the next session resumes here
	exact       bool       // place.Samples describes exactly which samples are here
	paced       bool       // the session skips samples, so the mirror cannot become exact
	newest      uint64     // highest change number received
	contexts    map[model.ContextID]*mirrored
	count       int
	schemas     map[model.SchemaHash]*model.Schema
	schemaBytes int
	learned     map[model.SchemaHash]bool // schemas received since the provider last reset its schema list
	maxBytes    atomic.Int64              // memory limit in bytes; see Bound
	ring        tree.Share                // limits its samples in the tree's ring to the unused memory budget
	memory      memoryUse
	keys        keyTable
	waiting     waitingBindings
	comparison  *comparison // in progress, or nil
	purged      bool        // Purge ran since the last session, and cleared staleness too
	enrol       enrolment
	allowed     atomic.Pointer[Permission] // latest enrolment policy
	admitted    *Permission                // policy in force; nil if unrestricted
	refusedNow  []refusedContext           // refused in the current delta
	loop        string                     // route of the last context refused as a loop
	stale       staleness
	remoteHops  remoteHops // safe for concurrent use
	wanted      atomic.Pointer[[]subscription.InterestRule]
	wakeLink    atomic.Pointer[func()] // wakes the link after Want or Allow
	losses      atomic.Uint64
	revoked     atomic.Uint32 // a revocation
	notice      atomic.Uint64
	mute        atomic.Pointer[[]MuteNode]

	restarting atomic.Bool // the last session ended for a planned restart of the provider
}

// comparison is a resynchronisation that is in progress or was interrupted.
type comparison struct {
	chain     model.Chain
	sameEpoch bool   // the provider has not restarted, so it resends all current samples
	ended     bool   // all differences have arrived
	at        uint64 // change number at which the last difference arrived
}

// mirrored is the mirror's record of one context.
type mirrored struct {
	path    model.Path // path relative to the mount
	version model.Version
	schema  *model.Schema
	slots   tree.SlotRun
	key     uint32
	defined uint64    // change number of the definition that key is for; 0 if from an earlier session
	content uint64    // subscription.Content hash as received
	change  uint64    // the provider's change number
	next    *mirrored // same context at another path
	cost    int64     // estimated memory of this context; see memoryUse
}

// NewMirror restores a mirror from stored rows and their position. The rows' contexts must already
// be in the tree.
func NewMirror(cfg MirrorConfig, rows []Row, place Place) *Mirror {
	if cfg.MostRows == 0 {
		cfg.MostRows = 5_000_000
	}
	m := &Mirror{
		cfg: cfg, place: place, applied: place.Changes, settled: place.Changes, newest: place.Changes, contexts: make(map[model.ContextID]*mirrored, len(rows)),
		schemas: make(map[model.SchemaHash]*model.Schema),
	}
	m.place.Bindings, m.place.Samples = 0, 0 // keys and values are not stored with the rows, so all are resent
	for i := range rows {
		r := &rows[i]
		path, err := cfg.Mount.Join(r.Path)
		if err != nil {
			continue
		}
		c, exists := cfg.Tree.Lookup(path)
		if !exists || c.ID != r.ID {
			continue
		}
		if _, known := m.schemas[r.Schema.Hash]; !known {
			m.schemas[r.Schema.Hash] = r.Schema
			m.schemaBytes += len(r.Schema.Raw)
		}
		m.newest = max(m.newest, r.Change)
		restored := &mirrored{path: r.Path, version: r.Version, schema: r.Schema, slots: c.Slots, content: m.contentHash(r), change: r.Change, cost: rowCost(r)}
		m.memory.contexts += restored.cost
		m.add(r.ID, restored)
	}
	m.stale = staleness{tree: cfg.Tree, mount: cfg.Mount, storeOutages: cfg.KeepOutages, stored: cfg.Outages, reported: toMarkers(cfg.Outages)}
	since := place.Heard
	m.stale.beginOutage(since, m.hopLabel(), m.ends())
	return m
}

// Want sets the requested update rates, by path below the mount, for the current and future
// sessions. It is safe for concurrent use.
func (m *Mirror) Want(rules []subscription.InterestRule) {
	if !slices.EqualFunc(rules, m.Wanted(), sameRule) {
		m.wanted.Store(&rules)
		m.wake()
	}
}

// setWake sets the function to call when Want or Allow changes something.
func (m *Mirror) setWake(wake func()) { m.wakeLink.Store(&wake) }

func (m *Mirror) wake() {
	if wake := m.wakeLink.Load(); wake != nil {
		(*wake)()
	}
}

// Wanted returns the rules last passed to Want.
func (m *Mirror) Wanted() []subscription.InterestRule {
	if rules := m.wanted.Load(); rules != nil {
		return *rules
	}
	return nil
}

// find returns the context with this ID at a path below the mount, or nil.
func (m *Mirror) find(id model.ContextID, path model.Path) *mirrored {
	for c := m.contexts[id]; c != nil; c = c.next {
		if c.path == path {
			return c
		}
	}
	return nil
}

func (m *Mirror) add(id model.ContextID, c *mirrored) {
	c.next = m.contexts[id]
	m.contexts[id] = c
	m.count++
}

func (m *Mirror) drop(id model.ContextID, c *mirrored) {
	m.unbind(c)
	m.releaseSlots(c.slots)
	m.memory.contexts -= c.cost
	m.count--
	first := m.contexts[id]
	if first == c && c.next == nil {
		delete(m.contexts, id)
		return
	}
	if first == c {
		m.contexts[id] = c.next
		return
	}
	for first.next != c {
		first = first.next
	}
	first.next = c.next
}

// each calls visit for every context.
func (m *Mirror) each(visit func(model.ContextID, *mirrored)) {
	for id, c := range m.contexts {
		for ; c != nil; c = c.next {
			visit(id, c)
		}
	}
}

// hopLabel names this link in staleness markers.
func (m *Mirror) hopLabel() string {
	hop := m.cfg.Self.Name + " > " + m.cfg.Peer.Name
	if m.restarting.Load() {
		hop += restartHop
	}
	return hop
}

func (m *Mirror) ends() tree.Ends { return tree.Ends{m.cfg.Self.Node, m.cfg.Peer.Node} }

// Place returns the mirror's position in the provider's streams.
func (m *Mirror) Place() Place { return m.place }

// Count returns the number of mirrored contexts.
func (m *Mirror) Count() int { return m.count }

// Loop returns the route by which this node's own export came back to it, or "".
func (m *Mirror) Loop() string { return m.loop }

// Losses returns a counter that rises after anything that may be a withdrawal, on this link or
// further down. A resynchronisation raises it too. It is safe for concurrent use.
func (m *Mirror) Losses() uint64 { return m.losses.Load() }

// Revoked reports whether the provider has said, since the last session, that it revoked the link.
// It is safe for concurrent use.
func (m *Mirror) Revoked() bool { return m.revoked.Load() != notRevoked }

// PurgeConfirmed reports whether the provider has also said that all it sent is to be deleted.
func (m *Mirror) PurgeConfirmed() bool { return m.revoked.Load() == revokedAndPurged }

// Purge removes all mirrored data from the tree and from storage.
func (m *Mirror) Purge() {
	r := &decodedDelta{}
	m.each(func(id model.ContextID, c *mirrored) { m.queueRemoval(r, id, c, true) })
	m.applyToTree(r)
	m.contexts, m.count = make(map[model.ContextID]*mirrored), 0
	m.keys = keyTable{}
	m.waiting = nil
	m.place = Place{}
	m.comparison = nil
	m.memory = memoryUse{}
	m.applied = 0
	m.settled = 0
	m.newest = 0
	m.exact = false
	m.loop = ""
	m.schemas, m.schemaBytes = make(map[model.SchemaHash]*model.Schema), 0
	m.stale.clear()
	m.remoteHops.forget()
	m.purged = true
	m.losses.Add(1)
	m.cfg.Keeper.Forget()
}
