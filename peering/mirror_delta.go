package peering

import (
	"banyan/internal/fault"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/tree"
	"maps"
	"slices"
)

// Schema cache limits. Above maxSchemas, or a quarter of the mirror's memory limit, unused schemas
// are evicted. A provider may send at most maxSchemas before it resets its schema list.
const (
	maxSchemas  = 65_536
	schemaShare = 4
)

// addSchema stores a schema from the provider.
func (m *Mirror) addSchema(body *linkv1.SchemaBody) error {
	s, err := proto.ToSchema(body.GetBody())
	if err != nil {
		return err
	}
	if string(s.Hash[:]) != string(body.GetHash()) {
		return model.Errorf(model.KindCorrupt, "received a schema that does not match its hash")
	}
	if m.learned == nil {
		m.learned = make(map[model.SchemaHash]bool)
	}
	m.learned[s.Hash] = true
	if len(m.learned) > maxSchemas {
		return model.Errorf(model.KindExhausted, "the provider sent more than %d schemas", maxSchemas)
	}
	if _, known := m.schemas[s.Hash]; known {
		return nil
	}
	cost := func() int64 {
		return schemaCost*int64(m.schemaBytes+len(s.Raw)) + schemaBaseCost*int64(len(m.schemas)+1)
	}
	if len(m.schemas) >= maxSchemas || cost() > m.memoryLimit()/schemaShare {
		m.forgetSchemas()
	}
	if len(m.schemas) >= maxSchemas {
		return model.Errorf(model.KindExhausted, "the provider sent more than %d schemas", maxSchemas)
	}
	if err := m.checkMemory(schemaCost*int64(len(s.Raw)) + schemaBaseCost); err != nil {
		return err
	}
	m.schemas[s.Hash] = shareSchema(s)
	m.schemaBytes += len(s.Raw)
	return nil
}

// dropWithdrawnSchemas erases the schemas of withdrawn contexts after a delta or a comparison.
// Schemas that the provider believes it has sent are retained.
func (m *Mirror) dropWithdrawnSchemas() {
	for hash, s := range m.schemas {
		if !m.learned[hash] {
			delete(m.schemas, hash)
			m.schemaBytes -= len(s.Raw)
		}
	}
	m.each(func(_ model.ContextID, c *mirrored) {
		if _, known := m.schemas[c.schema.Hash]; !known {
			m.schemas[c.schema.Hash] = c.schema
			m.schemaBytes += len(c.schema.Raw)
		}
	})
}

// forgetSchemas evicts unused schemas. If the provider later refers to one, the session fails, and
// the next session sends the schema again.
func (m *Mirror) forgetSchemas() {
	m.schemas, m.schemaBytes = make(map[model.SchemaHash]*model.Schema), 0
	m.each(func(_ model.ContextID, c *mirrored) {
		if _, known := m.schemas[c.schema.Hash]; !known {
			m.schemas[c.schema.Hash] = c.schema
			m.schemaBytes += len(c.schema.Raw)
		}
	})
}

// apply applies a delta to the tree.
func (m *Mirror) apply(delta *linkv1.Delta) error {
	r, err := m.acceptDelta(delta)
	if err != nil {
		return err
	}
	m.applyToTree(r)
	for i := range r.puts {
		put := &r.puts[i]
		c := m.find(put.ID, r.rows[i].Path)
		if c.slots != put.Slots {
			m.unbind(c)
			m.releaseSlots(c.slots)
			c.slots = put.Slots
		}
		r.rows[i].Local = put.Number
	}
	m.applied = max(m.applied, delta.GetThrough())
	m.newest = max(m.newest, m.applied)
	m.place.Changes = max(m.place.Changes, m.applied)
	if m.comparison != nil && delta.GetThrough() >= delta.GetHead() {
		m.comparison.ended, m.comparison.at = true, max(m.comparison.at, delta.GetThrough())
	}
	bindErr := m.bindWaiting()
	if delta.GetAnew() {
		m.learned = nil
	}
	if m.finishComparison() || delta.GetAnew() {
		m.dropWithdrawnSchemas()
	}
	m.updateStaleness()
	place := m.place
	if delta.GetThrough() == 0 {
		place.Chain = nil // not a safe resume point: restarting here needs a comparison
	}
	m.cfg.Keeper.Keep(r.gone, r.rows, place)
	if r.lostEntries || slices.ContainsFunc(delta.GetRemovals(), (*linkv1.Removal).GetWithdrawn) {
		m.losses.Add(1)
	}
	return bindErr
}

// updateStaleness tells the staleness tracker how far the mirror has caught up. Once it has caught up
// in a session that skips no samples, the next session can resume from its position.
func (m *Mirror) updateStaleness() {
	m.stale.applied(m.settled, m.place.Samples)
	if m.stale.link == nil && !m.paced {
		m.exact = true
	}
}

// settle records that the provider has sent the latest samples for all changes up to a number.
func (m *Mirror) settle(changes uint64) {
	if changes = min(changes, m.applied); changes <= m.settled {
		return
	}
	m.settled = changes
	if m.finishComparison() {
		m.dropWithdrawnSchemas()
		m.cfg.Keeper.Keep(nil, nil, m.place)
	}
	m.updateStaleness()
}

// compare starts a comparison, or restarts an interrupted one.
func (m *Mirror) compare(view uint64, chain model.Chain, sameEpoch bool) (known []knownContext) {
	known = make([]knownContext, 0, m.count)
	m.each(func(id model.ContextID, c *mirrored) { known = append(known, knownContext{id, c}) })
	m.comparison = &comparison{chain: chain, sameEpoch: sameEpoch}
	m.stale.beginComparison(view == m.place.View)
	m.place.View = view // bindings belong to this view; the empty chain still forces a comparison
	m.applied = 0
	m.settled = 0
	m.newest = 0
	m.place.Changes = 0
	m.place.Chain = nil
	return known
}

// finishComparison ends the comparison if everything has arrived, and reports whether it did.
func (m *Mirror) finishComparison() bool {
	c := m.comparison
	if c == nil || !c.ended || m.settled < c.at {
		return false
	}
	m.place.Chain = c.chain
	m.comparison = nil
	m.losses.Add(1) // contexts may have been withdrawn while the link was down
	return true
}

// applyToTree applies the delta in one step, so that a context that moves is never missing.
func (m *Mirror) applyToTree(r *decodedDelta) {
	if len(r.removals)+len(r.puts) == 0 {
		return // without waiting for the tree's lock
	}

	m.cfg.Tree.Apply(r.puts, r.removals)
	for i := range r.removals {
		r.gone[i].Local = r.removals[i].Number
	}
}

// refusedContext is a context that the enrolment policy rejects.
type refusedContext struct {
	id   model.ContextID
	path model.Path
}

// decodedDelta is a delta ready to apply. rows and puts correspond by index, as do removals and
// gone.
type decodedDelta struct {
	puts     []tree.Put
	rows     []Row
	removals []tree.Removal
	gone     []Gone

	lostEntries bool // a context has a new schema that lacks something
}

// removedContext is a context that a delta takes out of the mirror.
type removedContext struct {
	id        model.ContextID
	withdrawn bool
}

// acceptDelta decodes and validates a delta, and then updates the mirror's index. A delta that is
// refused changes nothing. The caller applies the result to the tree.
func (m *Mirror) acceptDelta(delta *linkv1.Delta) (*decodedDelta, error) {
	origins, err := readOrigins(delta.GetOrigins())
	if err != nil {
		return nil, err
	}
	routes := make([]tree.Route, len(delta.GetRoutes()))
	for i, wire := range delta.GetRoutes() {
		route, err := readRoute(wire)
		if err != nil {
			return nil, err
		}
		routes[i] = append(tree.Route{m.cfg.Peer}, route...)
	}

	gone := make(map[*mirrored]removedContext)
	for _, wire := range delta.GetRemovals() {
		id, err := origins.id(wire.GetOrigin(), wire.GetNumber())
		if err != nil {
			return nil, err
		}
		path, err := model.ParsePath(wire.GetPath())
		if err != nil {
			return nil, err
		}
		if c := m.find(id, path); c != nil {
			// A removal found by comparison has no known cause, so it counts as withdrawn.
			gone[c] = removedContext{id, wire.GetWithdrawn() || wire.GetChange() == 0}
		}
	}
	// Decode the definitions, and count the contexts and the memory that the mirror would then have.
	rows := make([]*Row, len(delta.GetDefinitions()))
	m.refusedNow = m.refusedNow[:0]
	m.enrol.counted = false
	m.enrol.added = m.enrol.added[:0]
	count, cost := m.count-len(gone), int64(0)
	for c := range gone {
		cost -= c.cost
	}
	seen, adds := make(map[model.Path]bool, len(rows)), false
	for i, wire := range delta.GetDefinitions() {
		if rows[i], err = m.readDefinition(delta, wire, origins, routes); err != nil {
			return nil, err
		}
		if rows[i] == nil {
			continue
		}
		if seen[rows[i].Path] {
			return nil, model.Errorf(model.KindCorrupt, "received two contexts for one path")
		}
		seen[rows[i].Path] = true
		cost += rowCost(rows[i])
		if c := m.find(rows[i].ID, rows[i].Path); c == nil {
			count, adds = count+1, true
		} else if _, removed := gone[c]; !removed {
			cost -= c.cost
		}
	}
	for _, refused := range m.refusedNow { // it may have been accepted earlier by another route
		if c := m.find(refused.id, refused.path); c != nil {
			gone[c] = removedContext{refused.id, true}
		}
	}
	if err := m.checkLimits(count, cost, adds); err != nil {
		return nil, err
	}
	if err := m.admitRows(rows, slices.Collect(maps.Keys(gone))); err != nil {
		return nil, ownLimit{err}
	}
	return m.updateIndex(delta, rows, gone), nil
}

// updateIndex records an accepted delta in the mirror, and returns the changes for the tree. rows has
// one entry for each definition, which is nil if the context was refused.
func (m *Mirror) updateIndex(delta *linkv1.Delta, rows []*Row, gone map[*mirrored]removedContext) *decodedDelta {
	r := &decodedDelta{}
	for _, wire := range delta.GetRemovals() {
		m.newest = max(m.newest, wire.GetChange())
	}
	for c, removed := range gone {
		m.remove(r, removed.id, c, removed.withdrawn)
	}
	occupants := m.occupants(rows)
	for i, wire := range delta.GetDefinitions() {
		if rows[i] != nil {
			m.queuePut(r, rows[i], wire.GetDefined(), occupants)
		}
	}
	return r
}

// occupants returns the contexts that already occupy the paths of rows that are new to the mirror.
func (m *Mirror) occupants(rows []*Row) map[model.Path]model.ContextID {
	paths := make([]model.Path, 0, len(rows))
	for _, row := range rows {
		if row != nil && m.find(row.ID, row.Path) == nil {
			path, _ := m.cfg.Mount.Join(row.Path) // readDefinition has checked it
			paths = append(paths, path)
		}
	}
	return m.cfg.Tree.Occupants(paths)
}

// checkLimits refuses a delta that would exceed the mirror's context or memory limit.
func (m *Mirror) checkLimits(count int, cost int64, adds bool) error {
	if count > m.cfg.MostRows {
		return ownLimit{model.Errorf(model.KindExhausted, "the provider sent more than %d contexts", m.cfg.MostRows)}
	}
	if more := count - m.count; more > 0 && m.cfg.Room != nil && more > m.cfg.Room() {
		return ownLimit{&model.Error{
			Kind: model.KindExhausted, Detail: "the provider's contexts exceed this node's limit", Remedy: "raise limits: contexts in the node's configuration file and start it again",
		}}
	}
	if err := m.checkMemory(cost); (cost > 0 || adds) && err != nil { // a delta that adds nothing passes even under a lowered limit
		return err
	}
	return nil
}

// admitRows asks MirrorConfig.Admit about a delta. A context that changes its kind counts as both
// removed and added.
func (m *Mirror) admitRows(rows []*Row, gone []*mirrored) error {
	if m.cfg.Admit == nil {
		return nil
	}
	var added, removed []Row
	vacated := map[model.Path]bool{}
	for _, c := range gone {
		vacated[c.path] = true
	}
	for _, row := range rows {
		if row == nil {
			continue
		}
		if c := m.find(row.ID, row.Path); c == nil || c.schema.Kind != row.Schema.Kind || vacated[row.Path] {
			added = append(added, *row)
			vacated[row.Path] = true // it replaces what is at its path
		}
	}

	for below := range vacated {
		path, _ := m.cfg.Mount.Join(below) // readDefinition has checked it
		if c, exists := m.cfg.Tree.Lookup(path); exists {
			removed = append(removed, Row{ID: c.ID, Path: below, Schema: c.Schema, Settings: c.Settings})
		}
	}
	return m.cfg.Admit(added, removed)
}

// readDefinition decodes one context. It returns a nil row, without an error, for a context that is
// refused as a loop or by the enrolment policy.
func (m *Mirror) readDefinition(delta *linkv1.Delta, wire *linkv1.Definition, origins originTable, routes []tree.Route) (*Row, error) {
	id, err := origins.id(wire.GetOrigin(), wire.GetNumber())
	if err != nil {
		return nil, err
	}
	version, err := origins.version(wire.GetVersionEpoch(), wire.GetVersion())
	if err == nil {
		err = checkNumber(wire.GetChange())
	}
	if err != nil {
		return nil, err
	}
	path, err := model.ParsePath(wire.GetPath())
	if err != nil {
		return nil, err
	}
	if _, err := m.cfg.Mount.Join(path); err != nil {
		return nil, err
	}
	if uint(wire.GetSchema()) >= uint(len(delta.GetSchemas())) || uint(wire.GetRoute()) >= uint(len(routes)) {
		return nil, model.Errorf(model.KindCorrupt, "received an unknown schema or route index")
	}
	var hash model.SchemaHash
	copy(hash[:], delta.GetSchemas()[wire.GetSchema()])
	schema := m.schemas[hash]
	if schema == nil {
		return nil, model.Errorf(model.KindCorrupt, "received a context with an unknown schema")
	}
	if m.refuseLoop(routes[wire.GetRoute()]) {
		return nil, nil
	}
	if m.refusePermit(path, routes[wire.GetRoute()]) {
		m.refusedNow = append(m.refusedNow, refusedContext{id, path})
		return nil, nil
	}
	row := &Row{
		ID: id, Path: path, Label: cleanText(wire.GetLabel()), Schema: schema, Version: version, Change: wire.GetChange(), Route: routes[wire.GetRoute()],
		Extra: string(wire.ProtoReflect().GetUnknown()),
	}
	if len(row.Extra) > maxExtra {
		return nil, model.Errorf(model.KindExhausted, "received a context with %d bytes of unknown fields, at most %d are forwarded", len(row.Extra), maxExtra)
	}
	return row, m.readSettings(row, wire.GetSettings())
}

// maxExtra limits the unknown fields forwarded per context, in bytes.
const maxExtra = 64 << 10

func (m *Mirror) readSettings(row *Row, settings []*linkv1.SettingValue) error {
	for _, s := range settings {
		if uint(s.GetIndex()) >= uint(len(row.Schema.Settings)) {
			return model.Errorf(model.KindCorrupt, "received a setting that its schema does not have")
		}
		value, err := proto.ToValue(s.GetValue())
		if err != nil {
			return err
		}
		if value.Type() != row.Schema.Settings[s.GetIndex()].Type {
			return model.Errorf(model.KindCorrupt, "received a setting with a value of the wrong type")
		}
		if row.Settings == nil {
			row.Settings = make([]model.Value, len(row.Schema.Settings))
		}
		row.Settings[s.GetIndex()] = m.toLocal(value)
	}
	return nil
}

// refuseLoop reports whether a route already contains this node, or is too long.
func (m *Mirror) refuseLoop(route tree.Route) bool {
	for i, hop := range route {
		if hop.Node == m.cfg.Self.Node && !fault.Planted(fault.LoopComesBack) {
			names := m.cfg.Self.Name
			for _, h := range route[:i] {
				names += " > " + h.Name
			}
			m.loop = names + " > " + m.cfg.Self.Name
			return true
		}
	}
	return len(route) > MaxHops
}

// queuePut records a context in the mirror and queues it to be put into the tree.
func (m *Mirror) queuePut(r *decodedDelta, row *Row, defined uint64, occupants map[model.Path]model.ContextID) {
	path, err := m.cfg.Mount.Join(row.Path)
	if err != nil {
		return // unreachable: readDefinition has checked the path
	}
	c := m.find(row.ID, row.Path)
	if c == nil {
		if id, exists := occupants[path]; exists {
			other := m.find(id, row.Path)
			if other == nil && !r.removes(path) {
				return // the path belongs to something else
			}
			if other != nil {
				m.remove(r, id, other, false)
			}
		}
	}
	if c != nil && c.schema.Kind != row.Schema.Kind {
		m.remove(r, row.ID, c, false) // the kind changed, and our own consumers may be allowed to see only one of the two
		c = nil
	}
	anew := false
	if c == nil {
		c = &mirrored{}
		m.add(row.ID, c)
	} else {
		anew = m.redefined(c, defined)
		row.Narrowed = losesEntries(c.schema, row.Schema)
		r.lostEntries = r.lostEntries || row.Narrowed
	}
	m.newest = max(m.newest, row.Change)
	c.content = m.contentHash(row)
	c.path = row.Path
	c.version = row.Version
	c.schema = row.Schema
	c.defined = defined
	c.change = row.Change
	m.memory.contexts -= c.cost
	c.cost = rowCost(row)
	m.memory.contexts += c.cost
	r.puts = append(r.puts, tree.Put{
		ID: row.ID, Path: path, Label: row.Label, Schema: row.Schema, Settings: row.Settings, Version: row.Version, Route: row.Route, Extra: row.Extra,
		Anew: anew,
	})
	r.rows = append(r.rows, *row)
}

// losesEntries reports whether a schema may lack a variable, setting or event of the one before.
func losesEntries(before, after *model.Schema) bool {
	if before.Hash == after.Hash {
		return false
	}
	return !startsWith(after.Variables, before.Variables, func(a, b model.Variable) bool { return a.Name == b.Name }) ||
		!startsWith(after.Settings, before.Settings, func(a, b model.Setting) bool { return a.Name == b.Name }) ||
		len(after.Events) < len(before.Events)
}

func startsWith[T any](list, prefix []T, equal func(a, b T) bool) bool {
	return len(list) >= len(prefix) && slices.EqualFunc(list[:len(prefix)], prefix, equal)
}

// redefined reports whether the provider has recreated a context. The local samples are then
// unconfirmed, and the provider sends those it has.
func (m *Mirror) redefined(c *mirrored, defined uint64) bool {
	if c.defined != 0 {
		return defined > c.defined
	}
	return m.comparison != nil && m.comparison.sameEpoch
}

// removes reports whether the delta removes the context at path.
func (r *decodedDelta) removes(path model.Path) bool {
	return slices.ContainsFunc(r.removals, func(m tree.Removal) bool { return m.Path == path })
}

// remove drops a context from the mirror and queues its removal from the tree.
func (m *Mirror) remove(r *decodedDelta, id model.ContextID, c *mirrored, withdrawn bool) {
	m.queueRemoval(r, id, c, withdrawn)
	m.drop(id, c)
}

func (m *Mirror) queueRemoval(r *decodedDelta, id model.ContextID, c *mirrored, withdrawn bool) {
	if path, err := m.cfg.Mount.Join(c.path); err == nil {
		r.removals = append(r.removals, tree.Removal{Path: path, Version: c.version, Withdrawn: withdrawn})
		r.gone = append(r.gone, Gone{ID: id, Path: c.path, Version: c.version, Withdrawn: withdrawn})
	}
}
