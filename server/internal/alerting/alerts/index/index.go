// Package index lists the open alerts of all tiers, as this node sees them. It only reads: it does
// not raise, clear or change an alert, which package alerts does for those that this node owns.
package index

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/fault"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/store"
	"banyan/tree"
)

// Index is the open alerts of all tiers. It reads own and mounted alerts alike from the tree, so it
// shows only what is committed, and adds what only this node knows: staleness, pending actions and
// its own maintenance windows.
type Index struct {
	Config
	wake chan struct{} // capacity 1

	mu          sync.Mutex // guards the rest
	cursor      tree.Cursor
	inputs      derivationInputs
	expiry      model.Time                   // when the next shelving or window ends, or 0
	entries     map[model.Path]*alertEntry   // open alerts, by context path
	byID        map[string][]*alertEntry     // several if an alert is mounted more than once
	covering    map[model.Path][]*alertEntry // active root causes, by covered path
	closed      map[model.Path]*alertEntry   // records that are not open
	ends        map[string]*alertEntry       // by the ID of an occurrence whose end the record holds
	drills      map[model.Path]*alertEntry   // the entries that are drills
	moving      map[model.Path]*alertEntry   // the entries whose contexts are on their way to another worker
	gaps        map[model.Path]gap
	queued      queuedActions
	open        map[string]*Alert
	sorted      []*Alert // nil after a change
	subscribers map[*subscription]bool
}

// Config is what an index needs of a node.
type Config struct {
	controller.Env
	Router *router.Router
	// Windows returns this node's maintenance windows that are in effect. Results compare equal
	// until the windows change.
	Windows func() Windows
	// WindowsAt returns those that were in effect at a past time.
	WindowsAt func(model.Time) Windows
}

// Windows is a set of maintenance windows.
type Windows interface {
	// Covering returns the path of a window that covers the alert whose context is at, or the root.
	Covering(d *access.Decider, at, subject model.Path, covers []model.Path) model.Path
}

// New makes an index.
func New(cfg Config) *Index {
	return &Index{
		Config: cfg, wake: make(chan struct{}, 1), drills: map[model.Path]*alertEntry{}, moving: map[model.Path]*alertEntry{},
		entries: map[model.Path]*alertEntry{}, byID: map[string][]*alertEntry{}, covering: map[model.Path][]*alertEntry{},
		ends: map[string]*alertEntry{}, closed: map[model.Path]*alertEntry{}, open: map[string]*Alert{}, subscribers: map[*subscription]bool{},
		gaps: map[model.Path]gap{}, queued: queuedActions{map[store.RequestID]*queuedAction{}, map[string][]*queuedAction{}},
	}
}

// Wake tells the index that the maintenance windows have changed.
func (x *Index) Wake() { controller.Signal(x.wake) }

// derivationInputs is what all alerts are derived from, besides their own records.
type derivationInputs struct {
	overlays uint64
	windows  Windows
	decider  *access.Decider
}

// alertEntry is the parsed context of an alert.
type alertEntry struct {
	lifecycle.Record // with paths translated to this node's tree
	id               string
	context          model.Path
	contextID        model.ContextID
	route            tree.Route
	root             model.Path // where its owner's tree is
	event            momentaryEvent
	loadedAt         model.Time // set only for drills
}

// momentaryEvent is the latest event of a mounted momentary alert, with the local window that
// covered the alert when this node first saw the event. This works even if the two clocks differ.
type momentaryEvent struct {
	happened model.Time
	window   model.Path
	isLate   bool    // this node has not seen it happen, so its time decides
	searched Windows // those in effect when the past was last searched for its window
}

// Run keeps the index current until ctx ends.
func (x *Index) Run(ctx context.Context) error {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		changed := x.Commits.Pulse.Next()
		queue := x.Router.QueueChanged()
		x.mu.Lock()
		x.refresh(ctx)
		x.mu.Unlock()
		select {
		case <-changed:
		case <-queue:
		case <-x.wake:
		case <-ticker.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// refresh catches up with the tree and the request queue. mu is held.
func (x *Index) refresh(ctx context.Context) {
	now := model.TimeOf(x.Now())
	current := derivationInputs{x.Tree.OverlayGeneration(), x.Windows(), x.Router.Decider()}
	x.noteGaps(now)
	// Derive all alerts again if a shared input has changed, or (below) a root cause.
	all := current != x.inputs || x.expiry != 0 && now >= x.expiry
	x.inputs = current

	touched := map[string]bool{}
	replace := func(path model.Path, next *alertEntry) {
		for _, s := range []*alertEntry{x.entries[path], next} {
			if s != nil {
				all = all || len(s.Covers) > 0
			}
		}
		x.reportUnseen(cmp.Or(x.entries[path], x.closed[path]), next, now)
		x.forgetEnds(path)
		if old := x.unlink(path); old != nil {
			touched[old.id] = true
			if next != nil && next.ID == old.ID {
				next.event = old.event
			}
		}
		if next != nil && next.Open() {
			x.link(next)
			touched[next.id] = true
		}
		x.noteEnds(path, next)
	}

	remove := func(path model.Path) {
		if s := x.entries[path]; s != nil && isolation.IsMoving(x.Tree, path) {
			x.moving[path] = s
			touched[s.id] = true
		} else {
			replace(path, nil)
		}
	}

	delta, missed := x.cursor.Next(x.Tree, func(c *tree.Context) bool { return c.Schema.Kind == access.KindOpenAlert }, nil)
	if missed {
		for _, path := range slices.AppendSeq(slices.Collect(maps.Keys(x.entries)), maps.Keys(x.closed)) {
			if _, there := x.Tree.Lookup(path); !there {
				remove(path)
			}
		}
	}
	for i := range delta.Tombstones {
		t := &delta.Tombstones[i]
		if s := cmp.Or(x.entries[t.Path], x.closed[t.Path]); s != nil && s.contextID == t.ID {
			remove(t.Path)
		}
	}
	for path := range x.moving { // first, so that the same alert can take its place
		now, moving := isolation.Moving(x.Tree, path)
		if !moving || slices.ContainsFunc(delta.Contexts, func(c tree.Context) bool { return c.Path == now }) {
			replace(path, nil)
		}
	}
	for i := range delta.Contexts {
		replace(delta.Contexts[i].Path, x.load(&delta.Contexts[i]))
	}
	for path, s := range x.drills {
		if x.isOverdue(s, now) {
			replace(path, s.ended(now))
		}
	}

	x.queued.update(ctx, x.Router, now, touched)
	if all {
		x.expiry = 0
		for id := range x.byID {
			touched[id] = true
		}
	}
	for id := range touched {
		x.update(id, now)
	}
}

// load reads an alert's context. It returns nil for one that is unreadable or not for this tier.
func (x *Index) load(c *tree.Context) *alertEntry {
	s := &alertEntry{context: c.Path, contextID: c.ID, route: c.Route}
	state := c.SettingNamed(lifecycle.SettingState).Text()
	if json.Unmarshal([]byte(state), &s.Record) != nil {
		return nil
	}
	validID := len(s.ID) <= 2*lifecycle.IDLength && model.CheckName(s.ID) == nil
	sharedDrill := s.SharedDrill && lifecycle.IsDrill(s.ID)
	localElsewhere := s.Local && !controller.Own(c) && !sharedDrill
	if !validID || localElsewhere {
		return nil
	}

	s.id = s.ID
	s.Severity = min(max(s.Severity, model.SeverityDebug), model.SeverityCritical)
	s.Message = lifecycle.Shorten(s.Message, lifecycle.MaxMessageBytes)
	s.Description = lifecycle.Shorten(s.Description, lifecycle.MaxMessageBytes)
	s.Runbook = lifecycle.Shorten(s.Runbook, lifecycle.MaxMessageBytes)
	s.Label = lifecycle.Shorten(s.Label, lifecycle.MaxValueBytes)
	s.Unit = lifecycle.Shorten(s.Unit, lifecycle.MaxValueBytes)
	s.Limit = lifecycle.Shorten(s.Limit, lifecycle.MaxValueBytes)

	if controller.Own(c) || fault.Planted(fault.AlertKeepsOwnersPath) && x.Now().Sub(x.Started) < time.Second {
		return s
	}
	// Take the mount point from the settings, not from the running links, which start only after
	// the mirrors are loaded.
	point := x.Subjects.PointOf(c.Path)
	if point.IsRoot() {
		return nil // its mount was removed, and the mirror is about to go
	}
	s.translate(subjects.Confined(point, c.Path, len(c.Route)))
	return s
}

// translate converts the owner's paths. The owner's root is found by comparing where the context is
// here with where its owner has it. Whatever the record says, all paths end up below the mount
// point: a provider cannot suppress the alerts of another site.
func (s *alertEntry) translate(point model.Path) {
	original := lifecycle.ContextPath(s.Definition, s.Path, s.Key)
	definition := s.context
	for range original.Depth() - s.Definition.Depth() {
		definition = definition.Parent()
	}

	root := point
	if prefix, found := strings.CutSuffix(s.context.String(), original.String()); found {
		if path, err := model.ParsePath(prefix); err == nil && point.Contains(path) {
			root = path
		}
	}
	s.root = root

	below := func(path model.Path) model.Path {
		if joined, err := root.Join(path); err == nil {
			return joined
		}
		return s.context
	}
	s.Path = below(s.Path)
	s.Definition = definition
	if !point.Contains(definition) {
		s.Definition = point
	}
	for _, path := range []*model.Path{&s.Behind, &s.Maintenance} {
		if !path.IsRoot() {
			*path = below(*path)
		}
	}
	for _, paths := range [][]model.Path{s.Covers, s.Named, s.Sources} {
		for i := range paths {
			paths[i] = below(paths[i])
		}
	}
	for i := range s.Blinded {
		limit := &s.Blinded[i]
		limit.Definition = below(limit.Definition)
		limit.Path = below(limit.Path)
	}
}

// link adds an open alert to the lookup maps.
func (x *Index) link(s *alertEntry) {
	// IDs are random, so only a faulty or hostile node repeats one. Neither alert may hide the other.
	if others := x.byID[s.id]; len(others) > 0 && others[0].contextID != s.contextID {
		s.id += "-" + lifecycle.Digest(s.context.String())
	}
	x.entries[s.context] = s
	if lifecycle.IsDrill(s.id) {
		s.loadedAt = model.TimeOf(x.Now())
		x.drills[s.context] = s
	}
	x.byID[s.id] = append(x.byID[s.id], s)
	for i := 0; i < len(s.Covers) && s.Active; i++ {
		x.covering[s.Covers[i]] = append(x.covering[s.Covers[i]], s)
	}
}

// unlink removes the open alert at a path from the lookup maps, and returns it or nil.
func (x *Index) unlink(path model.Path) *alertEntry {
	s := x.entries[path]
	if s == nil {
		return nil
	}
	delete(x.entries, path)
	delete(x.drills, path)
	delete(x.moving, path)
	drop(x.byID, s.id, s)
	for _, covered := range s.Covers {
		drop(x.covering, covered, s)
	}
	return s
}

// drop removes v from the list at key, and deletes the list if that leaves it empty.
func drop[K, V comparable](lists map[K][]V, key K, v V) {
	lists[key] = slices.DeleteFunc(lists[key], func(other V) bool { return other == v })
	if len(lists[key]) == 0 {
		delete(lists, key)
	}
}

// update derives an alert again and notifies the subscribers if it has changed.
func (x *Index) update(id string, now model.Time) {
	before := x.open[id]
	var after *Alert
	for _, s := range x.byID[id] {
		if a := x.derive(s, now); after == nil || preferred(a, after) {
			after = a
		}
	}

	closed := after == nil
	switch {
	case closed && before == nil:
		return
	case closed:
		after = x.finalState(before, now)
		delete(x.open, id)
	case before != nil && same(before, after):
		return
	default:
		x.open[id] = after
	}

	x.sorted = nil
	unseen := before == nil && !after.Active && x.inGap(after.Context, after.Since)
	for s := range x.subscribers {
		s.add(id, Change{Before: before, After: after, Closed: closed, Unseen: unseen})
	}
}

// preferred reports whether a is the better of two mounts of one alert. A known state wins, and
// then the shorter route.
func preferred(a, b *Alert) bool {
	if a.Unknown != b.Unknown {
		return b.Unknown
	}
	return len(a.Via) < len(b.Via)
}

// same reports whether two states of an occurrence look the same.
func same(a, b *Alert) bool {
	sameState := a.record == b.record && a.UnknownReason == b.UnknownReason
	sameSuppression := a.Suppressed == b.Suppressed && a.Cause == b.Cause && a.cause == b.cause
	return sameState && sameSuppression && slices.Equal(a.Pending, b.Pending)
}

// Compare orders by severity, then the newest first.
func Compare(a, b *Alert) int {
	return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(b.Since, a.Since), strings.Compare(a.ID, b.ID))
}

// List returns all open alerts in order, without drills. The slice is shared.
func (x *Index) List(ctx context.Context) []*Alert {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.refresh(ctx)
	if x.sorted == nil {
		x.sorted = make([]*Alert, 0, len(x.open))
		for _, a := range x.open {
			if !lifecycle.IsDrill(a.ID) {
				x.sorted = append(x.sorted, a)
			}
		}
		slices.SortFunc(x.sorted, Compare)
	}
	return x.sorted
}

// Lookup returns the open alert with exactly this ID, unless it is a drill.
func (x *Index) Lookup(ctx context.Context, id string) (*Alert, bool) {
	if lifecycle.IsDrill(id) {
		return nil, false
	}

	x.mu.Lock()
	defer x.mu.Unlock()
	x.refresh(ctx)
	a, found := x.open[id]
	return a, found
}

// Latest returns the current state of an alert, which may have just been closed.
func (x *Index) Latest(ctx context.Context, a *Alert) *Alert {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.refresh(ctx)
	if open := x.open[a.ID]; open != nil {
		return open
	}
	if c, there := x.Tree.Lookup(a.Context); there {
		if s := x.load(&c); s != nil && s.ID == a.ID {
			return x.derive(s, model.TimeOf(x.Now()))
		}
	}
	return a
}
