package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerts/lifecycle"
	"banyan/server/internal/controller"
	"banyan/tree"
)

// index is the open alerts of all tiers. It reads own and mounted alerts alike from the tree, so it
// shows only what is committed, and adds what only this node knows: staleness, pending actions and
// its own maintenance windows.
type index struct {
	*Config
	windows *atomic.Pointer[[]*window]
	wake    chan struct{} // capacity 1

	mu          sync.Mutex // guards the rest
	seen        uint64
	basis       basis
	expiry      model.Time // when time alone changes an alert next
	entries     map[model.Path]*stored
	byID        map[string][]*stored // several if an alert is mounted more than once
	covering    map[model.Path][]*stored
	queued      queuedActions
	open        map[string]*Alert
	sorted      []*Alert // nil after a change
	subscribers map[*subscription]bool
}

// basis is what all alerts are derived from, besides their own records.
type basis struct {
	overlays uint64
	windows  *[]*window
	decider  *access.Decider
}

// stored is the context of an alert.
type stored struct {
	lifecycle.Record // with paths translated to this node's tree
	id               string
	context          model.Path
	contextID        model.ContextID
	route            tree.Route
}

// run keeps the index current until ctx ends.
func (x *index) run(ctx context.Context) error {
	ticker := time.NewTicker(sweepEvery)
	defer ticker.Stop()
	for {
		changed, queue := x.Commits.Pulse.Next(), x.Router.QueueChanged()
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
func (x *index) refresh(ctx context.Context) {
	now := model.TimeOf(x.Now())
	current := basis{x.Tree.OverlayGeneration(), x.windows.Load(), x.Router.Decider()}
	all := current != x.basis || x.expiry != 0 && now >= x.expiry
	x.basis = current
	touched, ended := map[string]bool{}, map[string]*stored{}
	replace := func(path model.Path, next *stored) {
		for _, s := range []*stored{x.entries[path], next} {
			if s != nil {
				all = all || len(s.Covers) > 0
			}
		}
		if old := x.unlink(path); old != nil {
			touched[old.id] = true
		}
		if next != nil && next.Open() {
			x.link(next)
			touched[next.id] = true
		} else if next != nil {
			ended[next.ID] = next
		}
	}
	delta := x.Tree.ChangesSince(x.seen, math.MaxInt32, func(c *tree.Context) bool { return c.Schema.Kind == KindOpen })
	if x.seen+1 < delta.Horizon {
		for path := range x.entries {
			if _, there := x.Tree.Lookup(path); !there {
				replace(path, nil)
			}
		}
	}
	x.seen = delta.Through
	for i := range delta.Tombstones {
		if t := &delta.Tombstones[i]; x.entries[t.Path] != nil && x.entries[t.Path].contextID == t.ID {
			replace(t.Path, nil)
		}
	}
	for i := range delta.Contexts {
		replace(delta.Contexts[i].Path, x.load(&delta.Contexts[i]))
	}
	x.queued.update(ctx, x.Router, now, touched)
	if all {
		x.expiry = 0
		for id := range x.byID {
			touched[id] = true
		}
	}
	for id := range touched {
		x.update(id, ended[id], now)
	}
}

// load reads an alert's context. It returns nil for one that is unreadable or not for this tier.
func (x *index) load(c *tree.Context) *stored {
	s := &stored{context: c.Path, contextID: c.ID, route: c.Route}
	state := c.SettingNamed(settingState).Text()
	if json.Unmarshal([]byte(state), &s.Record) != nil || len(s.ID) > 2*idLength || model.CheckName(s.ID) != nil || s.Local && !controller.Own(c) {
		return nil
	}
	s.id, s.Severity = s.ID, min(max(s.Severity, model.SeverityDebug), model.SeverityCritical)
	s.Message = shorten(s.Message, maxMessageBytes)
	if point, mounted := x.Router.Forward.MountPoint(c.Path); mounted {
		s.translate(point)
	}
	return s
}

// translate converts the owner's paths. The owner's root is found by comparing where the context is
// here with where its owner has it. Whatever the record says, all paths end up below the mount
// point: a provider cannot suppress the alerts of another site.
func (s *stored) translate(point model.Path) {
	original := contextPath(s.Definition, s.Path, s.Key)
	definition := s.context
	for range original.Depth() - s.Definition.Depth() {
		definition = definition.Parent()
	}
	root := point
	if prefix, whole := strings.CutSuffix(s.context.String(), original.String()); whole {
		if path, err := model.ParsePath(prefix); err == nil && point.Contains(path) {
			root = path
		}
	}
	below := func(path model.Path) model.Path {
		if joined, err := root.Join(path); err == nil {
			return joined
		}
		return s.context
	}
	if s.Path, s.Definition = below(s.Path), definition; !point.Contains(definition) {
		s.Definition = point
	}
	for _, path := range []*model.Path{&s.Behind, &s.Maintenance} {
		if !path.IsRoot() {
			*path = below(*path)
		}
	}
	for i := range s.Covers {
		s.Covers[i] = below(s.Covers[i])
	}
}

func (x *index) link(s *stored) {
	// IDs are random, so only a faulty or hostile node repeats one. Neither alert may hide the other.
	if others := x.byID[s.id]; len(others) > 0 && others[0].contextID != s.contextID {
		s.id += "-" + digest(s.context.String())
	}
	x.entries[s.context], x.byID[s.id] = s, append(x.byID[s.id], s)
	for i := 0; i < len(s.Covers) && s.Active; i++ {
		x.covering[s.Covers[i]] = append(x.covering[s.Covers[i]], s)
	}
}

func (x *index) unlink(path model.Path) *stored {
	s := x.entries[path]
	if s == nil {
		return nil
	}
	delete(x.entries, path)
	drop(x.byID, s.id, s)
	for _, covered := range s.Covers {
		drop(x.covering, covered, s)
	}
	return s
}

func drop[K, V comparable](lists map[K][]V, key K, v V) {
	if lists[key] = slices.DeleteFunc(lists[key], func(other V) bool { return other == v }); len(lists[key]) == 0 {
		delete(lists, key)
	}
}

// update derives an alert anew and tells the subscribers. ended is its closed record, if seen.
func (x *index) update(id string, ended *stored, now model.Time) {
	before := x.open[id]
	var after *Alert
	for _, s := range x.byID[id] { // prefer a route that is up, then a short one
		if a := x.derive(s, now); after == nil || after.Unknown && !a.Unknown || after.Unknown == a.Unknown && len(a.Via) < len(after.Via) {
			after = a
		}
	}
	closed := after == nil
	switch {
	case closed && before == nil, !closed && before != nil && same(before, after):
		return
	case !closed:
		x.open[id] = after
	case ended != nil:
		after = x.derive(ended, now)
		delete(x.open, id)
	default:
		after = x.replaced(before)
		delete(x.open, id)
	}
	x.sorted = nil
	for s := range x.subscribers {
		s.add(id, Change{before, after, closed})
	}
}

// replaced is the final state of an alert whose closed record was never seen. If its context holds
// a later occurrence, it must have cleared.
func (x *index) replaced(last *Alert) *Alert {
	if c, there := x.Tree.Lookup(last.Context); !last.Active || len(last.Via) > 0 && (!there || c.SettingNamed(settingState).IsNone()) {
		return last
	}
	final := *last
	final.Active, final.Unknown, final.UnknownReason, final.ClearedAt = false, false, "", model.TimeOf(x.Now())
	return &final
}

// same reports whether two states of an occurrence look the same.
func same(a, b *Alert) bool {
	return a.record == b.record && a.UnknownReason == b.UnknownReason && a.Suppressed == b.Suppressed && a.Cause == b.Cause && slices.Equal(a.Pending, b.Pending)
}

// derive combines a record with what this node knows.
func (x *index) derive(s *stored, now model.Time) *Alert {
	a := &Alert{
		ID: s.id, Path: s.Path, Variable: s.Variable, Definition: s.Definition, Context: s.context, Node: x.Name, Via: s.route.Names(),
		Severity: s.Severity, Message: s.Message, Value: s.Value, Labels: s.Labels, Since: s.Since, Updated: s.Updated, Count: s.Count,
		Affected: s.Affected, Active: s.Active, ClearedAt: s.ClearedAt, Flapping: s.Flapping, Escalated: s.Escalated, UnknownReason: s.Unknown,
		AcknowledgedBy: s.AcknowledgedBy, AcknowledgedAt: s.AcknowledgedAt, AssignedTo: s.AssignedTo, Pending: x.queued.of(s), record: s,
	}
	for _, e := range s.Timeline {
		if e.Alert == s.ID {
			a.Timeline = append(a.Timeline, Entry{e.Time, e.Kind, e.By, e.Via, e.Text})
		}
	}
	behind, window := s.Behind, s.Maintenance
	if len(a.Via) > 0 {
		a.Node = a.Via[len(a.Via)-1]
		if overlay, stale := x.Tree.Staleness(s.context); stale && overlay.Before == 0 {
			a.UnknownReason, behind = a.Node+" is unreachable since "+overlay.Since.Std().Format(time.RFC3339), overlay.Path
		}
		window = cmp.Or(coveringWindow(*x.basis.windows, x.basis.decider, s.context, s.Path, s.Covers), window)
	}
	a.Unknown = a.UnknownReason != ""
	switch cause := x.causeOf(s, behind); {
	case s.ShelvedUntil > now:
		a.Suppressed, a.ShelvedUntil = SuppressedShelved, s.ShelvedUntil
		x.expiry = min(cmp.Or(x.expiry, s.ShelvedUntil), s.ShelvedUntil)
	case !window.IsRoot():
		a.Suppressed, a.Cause = SuppressedMaintenance, window.String()
	case cause != nil:
		a.Suppressed, a.Cause = SuppressedRootCause, cause.id
	}
	return a
}

// causeOf returns the active alert that explains why the subtree at behind is dark.
func (x *index) causeOf(s *stored, behind model.Path) *stored {
	for ; !behind.IsRoot(); behind = behind.Parent() {
		for _, cause := range x.covering[behind] {
			// Two alerts on the same subject must not silence each other.
			if cause.id != s.id && (cause.Path != s.Path || cause.Unknown == "" && len(s.Covers) == 0) {
				return cause
			}
		}
	}
	return nil
}

// compareAlerts orders by severity, then the newest first.
func compareAlerts(a, b *Alert) int {
	return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(b.Since, a.Since), strings.Compare(a.ID, b.ID))
}

// list returns all open alerts in order. The slice is shared.
func (x *index) list(ctx context.Context) []*Alert {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.refresh(ctx)
	if x.sorted == nil {
		x.sorted = make([]*Alert, 0, len(x.open))
		for _, a := range x.open {
			x.sorted = append(x.sorted, a)
		}
		slices.SortFunc(x.sorted, compareAlerts)
	}
	return x.sorted
}

func (x *index) lookup(ctx context.Context, id string) (*Alert, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.refresh(ctx)
	a, found := x.open[id]
	return a, found
}
