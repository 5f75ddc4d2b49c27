package tree

import (
	"cmp"
	"iter"
	"math"
	"slices"
	"sync/atomic"

	"banyan/model"
)

// Overlay is a staleness marker: everything at and below a path may have changed since a given
// time. It is applied when samples are read, and does not modify them.
type Overlay struct {
	Path  model.Path
	Since model.Time // when the data was last confirmed
	Hop   string     // the broken hop, such as "region-north > berlin"
	Nodes Ends       // the nodes that Hop names

	// Before limits the overlay to samples at lower ring positions; 0 means no limit. It is used
	// when an owner restarts: later samples are fresh, earlier ones may be outdated.
	Before uint64
}

// Ends holds the two nodes of a hop, the nearer first. A single node goes in the second place.
type Ends [2]model.NodeID

// On reports whether a route crosses the hop. A subscriber that sees nothing from that hop must not
// learn the names of its nodes: an overlay can cover a path whose data comes by another route.
func (e Ends) On(route Route) bool {
	for i, hop := range route {
		if hop.Node == e[1] {
			return i == 0 || e[0] == model.NodeID{} || e[0] == route[i-1].Node // this node precedes the route's first
		}
	}
	return false
}

// overlayKey lets one path have both an outage overlay and a restart overlay.
type overlayKey struct {
	path    model.Path
	limited bool
}

func (o *Overlay) key() overlayKey { return overlayKey{o.Path, o.Before != 0} }

// overlaySet is guarded by Tree.mu.
type overlaySet struct {
	byKey      map[overlayKey]Overlay
	generation atomic.Uint64 // readable without the lock
	// lengths is a filter with one bit for the length of each path that has had an overlay.
	// Overlays are at mount points, so a read can skip the map lookup for nearly all other ancestors.
	lengths uint64
}

func lengthBit(path model.Path) uint64 { return 1 << (len(path.String()) % 64) }

func (s *overlaySet) put(o Overlay) {
	if s.byKey == nil {
		s.byKey = make(map[overlayKey]Overlay)
	}
	s.byKey[o.key()] = o
	s.lengths |= lengthBit(o.Path)
}

// candidates yields the paths at and above a path that may have an overlay, the nearest first.
func (s *overlaySet) candidates(path model.Path) iter.Seq[model.Path] {
	return func(yield func(model.Path) bool) {
		for at := path; len(s.byKey) > 0; at = at.Parent() {
			stopped := s.lengths&lengthBit(at) != 0 && !yield(at)
			if stopped || at.IsRoot() {
				return
			}
		}
	}
}

// SetOverlay adds an overlay, replacing one of the same type on the same path.
func (t *Tree) SetOverlay(o Overlay) {
	t.mu.Lock()
	changed := t.overlays.byKey[o.key()] != o
	if changed {
		t.overlays.put(o)
		t.overlays.generation.Add(1)
	}
	t.mu.Unlock()
	if changed {
		t.wakeForStructure()
	}
}

// ClearOverlay removes the overlay without a limit from exactly this path.
func (t *Tree) ClearOverlay(path model.Path) {
	t.ReplaceOverlays(func(o Overlay) bool { return o.Path == path && o.Before == 0 }, nil)
}

// ReplaceOverlays atomically removes the overlays that drop selects and adds others.
func (t *Tree) ReplaceOverlays(drop func(Overlay) bool, add []Overlay) {
	t.mu.Lock()
	changed := false
	next := make(map[overlayKey]Overlay, len(add))
	for _, o := range add {
		next[o.key()] = o
	}
	for key, o := range t.overlays.byKey { // in place: a thousand may be removed one by one as links reconnect
		if _, again := next[key]; !again && drop(o) {
			delete(t.overlays.byKey, key)
			changed = true
		}
	}
	for key, o := range next {
		if was, exists := t.overlays.byKey[key]; !exists || was != o {
			t.overlays.put(o)
			changed = true
		}
	}
	if changed {
		t.overlays.generation.Add(1)
	}
	t.mu.Unlock()
	if changed {
		t.wakeForStructure()
	}
}

// OverlaysSince returns all overlays in path order, if their generation differs from the given one.
// The change and sample heads are from the same instant; the set is valid for a reader that has
// reached them.
func (t *Tree) OverlaysSince(generation uint64) (all []Overlay, now uint64, change, sample uint64) {
	if t.overlays.generation.Load() == generation {
		return nil, generation, 0, 0
	}
	t.mu.RLock()
	defer t.mu.RUnlock()
	now = t.overlays.generation.Load()
	for _, o := range t.overlays.byKey {
		all = append(all, o)
	}
	slices.SortFunc(all, func(a, b Overlay) int {
		return cmp.Or(a.Path.Compare(b.Path), cmp.Compare(a.Before, b.Before))
	})
	return all, now, t.changes.visible(), t.ring.head.Load()
}

// OverlayGeneration returns the current generation of the overlays.
func (t *Tree) OverlayGeneration() uint64 {
	return t.overlays.generation.Load()
}

// staleBefore returns the position up to which overlays at and above path make samples stale. The
// caller holds Tree.mu.
func (s *overlaySet) staleBefore(path model.Path) (position uint64) {
	for at := range s.candidates(path) {
		position = max(position, s.byKey[overlayKey{at, true}].Before)
	}
	return position
}

// restartedSince returns the oldest Since of the overlays that make a sample with this version (ring
// position + 1) stale at path, or 0. The caller holds Tree.mu.
func (s *overlaySet) restartedSince(path model.Path, version uint64) (since model.Time) {
	for at := range s.candidates(path) {
		o, exists := s.byKey[overlayKey{at, true}]
		applies := exists && version <= o.Before
		if applies && (since == 0 || o.Since < since) {
			since = o.Since
		}
	}
	return since
}

// outage returns the oldest overlay without a limit at or above path. The caller holds Tree.mu.
func (s *overlaySet) outage(path model.Path) (found Overlay, unreachable bool) {
	for at := range s.candidates(path) {
		if o, exists := s.byKey[overlayKey{at, false}]; exists && (!unreachable || o.Since < found.Since) {
			found, unreachable = o, true
		}
	}
	return found, unreachable
}

// staleRule decides which samples of one context are stale.
type staleRule struct {
	unreachable bool
	since       model.Time // of the outage
	restarted   uint64     // see overlaySet.staleBefore
}

// settingVersion is the version of every setting: an owner's restart does not make settings stale.
const settingVersion = math.MaxUint64

// ruleAt returns the rule for the context at path. The caller holds Tree.mu.
func (s *overlaySet) ruleAt(path model.Path) staleRule {
	o, unreachable := s.outage(path)
	return staleRule{unreachable, o.Since, s.staleBefore(path)}
}

// apply downgrades a sample to uncertain at best if its owner is unreachable, or if it is outdated:
// from before a restart of its owner, or restored and not published again.
func (r staleRule) apply(s *model.Sample, version uint64) (outdated bool) {
	outdated = version <= r.restarted && (r.restarted != 0 || !s.Value.IsNone())
	if (r.unreachable || outdated) && s.Quality.Level == model.Good {
		s.Quality = model.QualityStale
	}
	return outdated
}
