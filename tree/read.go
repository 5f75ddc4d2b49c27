package tree

import (
	"slices"
	"strings"

	"banyan/model"
)

// Lookup returns the context at path.
func (t *Tree) Lookup(path model.Path) (Context, bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	i, exists := t.contexts.lookup(path)
	if !exists || t.contexts.records[i].schema == nil {
		return Context{}, false
	}
	return t.contexts.context(i), true
}

// ByID returns the paths of the context with this ID; several if it is mounted more than once.
func (t *Tree) ByID(id model.ContextID) []model.Path {
	t.mu.RLock()
	defer t.mu.RUnlock()
	c := &t.contexts
	o, known := c.origins.numbers[origin{id.Node, id.Epoch}]
	if !known {
		return nil
	}
	var paths []model.Path
	for i := c.firstWith(idKey{o, id.Number}); i != none; i = c.records[i].nextSameID {
		paths = append(paths, c.records[i].path)
	}
	return paths
}

// Removed returns the latest tombstone for an ID. The context may have been recreated since.
func (t *Tree) Removed(id model.ContextID) (Tombstone, bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	stone, exists := t.changes.tombstoneByID[id]
	if !exists {
		return Tombstone{}, false
	}
	return *stone, true
}

// Count returns the number of contexts, and of distinct IDs: a context mounted twice has one ID.
func (t *Tree) Count() (contexts, identities int) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.contexts.count, t.contexts.byID.count
}

// Schema returns the schema with a hash, if any context uses it.
func (t *Tree) Schema(hash model.SchemaHash) (*model.Schema, bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	s, exists := t.contexts.schemas[hash]
	return s, exists
}

// Child is one entry of a listing.
type Child struct {
	Context Context // Schema is nil if the path is only a placeholder
	Path    model.Path
	Parent  bool // the context has children
}

// Children returns up to limit direct children of path in name order, starting after the name after.
// more reports whether others follow.
func (t *Tree) Children(path model.Path, after string, limit int) (children []Child, more bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	c := &t.contexts
	i, exists := c.lookup(path)
	if !exists {
		return nil, false
	}
	var found []Index
	for child := c.records[i].child; child != none; child = c.records[child].next {
		if c.records[child].path.Base() > after {
			found = append(found, child)
		}
	}
	slices.SortFunc(found, func(a, b Index) int { return strings.Compare(c.records[a].path.Base(), c.records[b].path.Base()) })
	if len(found) > limit {
		found, more = found[:limit], true
	}
	for _, child := range found {
		r := &c.records[child]
		entry := Child{Path: r.path, Parent: r.child != none}
		if r.schema != nil {
			entry.Context = c.context(child)
		}
		children = append(children, entry)
	}
	return children, more
}

// Walk calls visit for every context at and below path, parents first, until it returns false.
// descend, if not nil, decides whether to go below a path. The tree is locked meanwhile, so visit
// must be quick and must not call the tree. Its argument is reused between calls.
func (t *Tree) Walk(path model.Path, descend func(model.Path) bool, visit func(*Context) bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	defer t.mu.walk()()
	if i, exists := t.contexts.lookup(path); exists {
		t.walk(i, descend, visit, new(Context))
	}
}

// Snapshot returns every context at and below path as of one instant, and that instant's change
// number.
func (t *Tree) Snapshot(path model.Path) (contexts []Context, head uint64) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if i, exists := t.contexts.lookup(path); exists {
		contexts = slices.Grow(contexts, t.contexts.countFrom(i))
		t.walk(i, nil, func(c *Context) bool {
			contexts = append(contexts, *c)
			return true
		}, new(Context))
	}
	return contexts, t.changes.visible()
}

func (t *Tree) walk(i Index, descend func(model.Path) bool, visit func(*Context) bool, at *Context) bool {
	r := &t.contexts.records[i]
	if r.schema != nil {
		*at = t.contexts.context(i)
		if !visit(at) {
			return false
		}
	}
	if r.child == none || descend != nil && !descend(r.path) {
		return true
	}
	for child := r.child; child != none; child = t.contexts.records[child].next {
		if !t.walk(child, descend, visit, at) {
			return false
		}
	}
	return true
}

// Read returns the current value of a setting or variable, with staleness applied. It does not
// check rights. A secret setting always reads as no value.
func (t *Tree) Read(address model.Address) (model.Reading, bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	i, exists := t.contexts.lookup(address.Path)
	if !exists || t.contexts.records[i].schema == nil {
		return model.Reading{}, false
	}
	c := t.contexts.context(i)
	reading := model.Reading{Path: c.Path, Name: address.Name, Via: c.Route.Names()}
	version := uint64(settingVersion)
	if at := c.Schema.SettingIndex(address.Name); at >= 0 {
		definition := &c.Schema.Settings[at]
		reading.Setting = true
		reading.Unit = definition.Unit
		reading.Revision = c.Version
		if !definition.Secret {
			reading.Sample.Value = c.Setting(at)
		}
	} else if at := c.Schema.VariableIndex(address.Name); at >= 0 {
		reading.Unit = c.Schema.Variables[at].Unit
		t.samples.Lock()
		reading.Sample, reading.Received = t.slots.sample(c.Slots.First + Slot(at))
		version = t.slots.version(c.Slots.First + Slot(at))
		t.samples.Unlock()
	} else {
		return model.Reading{}, false
	}
	t.applyStaleness(&reading, t.overlays.ruleAt(c.Path), version)
	return reading, true
}

// applyStaleness applies the rule to a reading, and says since when it is stale: the earlier of the
// outage and the restart. The caller holds Tree.mu.
func (t *Tree) applyStaleness(reading *model.Reading, rule staleRule, version uint64) {
	confirmed := reading.Received
	if version != 0 && reading.Sample.Quality == model.QualityStale {
		confirmed = reading.Sample.Owner // it was already stale when it was resent or loaded
	}

	reading.Since = rule.since
	if rule.apply(&reading.Sample, version) {
		since := max(t.overlays.restartedSince(reading.Path, version), confirmed)
		if !rule.unreachable || since < rule.since {
			reading.Since = since
		}
	}
}

// Freshness summarises how far a context's variables can be trusted.
type Freshness struct {
	Quality model.Quality // the worst quality, ignoring unsupported and unconfigured variables
	Newest  model.Time    // source time of the newest sample
	Stale   model.Time    // since when any of it is stale; 0 if none is
	Unread  int           // variables with no value yet; they affect Quality only if no variable has one
}

// Freshness summarises the variables of the context at path. Without a context there, it reports
// only whether the path is stale.
func (t *Tree) Freshness(path model.Path) (f Freshness, variables int) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	rule := t.overlays.ruleAt(path)
	f.Stale = rule.since
	i, exists := t.contexts.lookup(path)
	if !exists || t.contexts.records[i].schema == nil {
		return f, 0
	}
	run := t.contexts.records[i].slots
	t.samples.Lock()
	defer t.samples.Unlock()
	for slot := run.First; slot < run.First+Slot(run.Count); slot++ {
		reading := model.Reading{Path: path}
		reading.Sample, reading.Received = t.slots.sample(slot)
		t.applyStaleness(&reading, rule, t.slots.version(slot))
		quality := reading.Sample.Quality
		nothing := quality.Level == model.Uncertain && quality.Reason == model.ReasonNotSet && reading.Sample.Value.IsNone()
		if quality == model.QualityNotRead && reading.Sample.Value.IsNone() {
			f.Unread, nothing = f.Unread+1, true
		}
		if nothing || quality.Reason == model.ReasonUnsupported {
			quality = model.QualityGood
		}
		if slot == run.First {
			f.Quality = quality
		}
		f.Quality = f.Quality.Worse(quality)
		f.Newest = max(f.Newest, reading.Sample.Source)
		if reading.Since != 0 && (f.Stale == 0 || reading.Since < f.Stale) {
			f.Stale = reading.Since
		}
	}
	if f.Unread > 0 && f.Unread == int(run.Count) {
		f.Quality = model.QualityNotRead
	}
	return f, int(run.Count)
}

// Staleness returns the overlay that covers everything at and below path, if any.
func (t *Tree) Staleness(path model.Path) (Overlay, bool) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.overlays.outage(path)
}

// Names returns the names of the route's nodes, in order.
func (r Route) Names() []string {
	if len(r) == 0 {
		return nil
	}
	names := make([]string, len(r))
	for i, hop := range r {
		names[i] = hop.Name
	}
	return names
}
