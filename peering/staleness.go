package peering

import (
	"cmp"
	"math"
	"slices"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
)

// staleness maintains the staleness markers (tree overlays) below one mount. They have three
// sources: an outage of this link, the provider's reports on hops behind it, and a restart of the
// provider. Data turns stale at once, but turns fresh only after the updates sent with the end of
// the marker have been applied.
type staleness struct {
	tree         *tree.Tree
	mount        model.Path
	storeOutages func([]tree.Overlay) // see MirrorConfig.KeepOutages
	stored       []tree.Overlay       // last passed to storeOutages

	link     *tree.Overlay   // set while the link is down or has not caught up
	restart  *tree.Overlay   // covers the samples from before the provider's restart
	reported []reportedStale // the provider's markers
	next     *reportedSet    // replaces reported once its heads are applied
	catchUp  *heads          // link is cleared once these heads are applied
	changes  uint64          // applied so far
	samples  uint64          // applied so far
}

// reportedStale is a marker from the provider. before is a position in the provider's ring, and
// overlay.Before the matching one in this node's.
type reportedStale struct {
	overlay tree.Overlay
	before  uint64
	reached bool // all samples before it are applied, so overlay.Before is final
}

// heads are positions in the provider's lanes of changes and of samples.
type heads struct{ changes, samples uint64 }

// reportedSet is a full set of the provider's markers, valid from the given heads.
type reportedSet struct {
	at      heads
	markers []reportedStale
}

func (s *staleness) hasApplied(h heads) bool { return s.changes >= h.changes && s.samples >= h.samples }

// beginOutage marks everything stale since the given time. A continuing outage keeps its first time.
func (s *staleness) beginOutage(since model.Time, hop string, nodes tree.Ends) {
	s.catchUp = nil
	if s.link != nil || fault.Planted(fault.StaleNeverSet) {
		return
	}
	s.link = &tree.Overlay{Path: s.mount, Since: since, Hop: hop, Nodes: nodes}
	s.install()
}

// endOutageAt ends the outage once the heads of the first heartbeat after it are applied.
func (s *staleness) endOutageAt(at heads) {
	if s.link == nil || s.catchUp != nil {
		return
	}
	if fault.Planted(fault.GoodBeforeCatchUp) {
		at = heads{}
	}
	s.catchUp = &at
	s.settle()
}

// resetPositions invalidates the markers' provider positions, which will be sent again. Positions
// from an ended epoch are meaningless, and earlier samples may be resent.
func (s *staleness) resetPositions() {
	for _, t := range s.limited() {
		t.before, t.reached = math.MaxUint64, true
	}
	s.samples = 0
}

// beginComparison drops the provider's markers, since it resends them for the new set of contexts.
// The link's own marker covers the mount meanwhile, but it is newer than the outages behind it. So
// those outages stay until they are replaced, unless their paths belong to another view.
func (s *staleness) beginComparison(sameView bool) {
	var outages []tree.Overlay
	if sameView {
		outages = s.outages()
	}
	s.reported, s.next = toMarkers(outages), nil
	s.install()
}

// outages returns the provider's markers that have no position limit, by path. Of two on the same
// path, it returns the older.
func (s *staleness) outages() (list []tree.Overlay) {
	all := s.reported
	if s.next != nil {
		all = slices.Concat(all, s.next.markers)
	}
	for _, t := range all {
		if t.before == 0 {
			list = append(list, t.overlay)
		}
	}

	slices.SortStableFunc(list, func(a, b tree.Overlay) int { return cmp.Or(a.Path.Compare(b.Path), cmp.Compare(a.Since, b.Since)) })
	return slices.CompactFunc(list, func(a, b tree.Overlay) bool { return a.Path == b.Path })
}

func toMarkers(outages []tree.Overlay) (markers []reportedStale) {
	for _, o := range outages {
		markers = append(markers, reportedStale{overlay: o})
	}
	return markers
}

// restarted handles a new provider epoch. Samples published from now on are fresh; older ones are
// unconfirmed since the given time.
func (s *staleness) restarted(since model.Time, peer tree.Hop) {
	if s.restart != nil {
		since = min(since, s.restart.Since)
	}
	s.resetPositions()
	s.restart = &tree.Overlay{
		Path: s.mount, Since: since, Hop: peer.Name + " was restarted", Nodes: tree.Ends{1: peer.Node}, Before: s.tree.Head(),
	}
	s.install()
}

// maxStale limits a provider's markers: one per mount on the way to the owners, and one per
// restart.
const maxStale = 2 * maxReportedHops

// receive takes the provider's full set of markers. Those no longer listed end when the
// accompanying heads are applied.
func (s *staleness) receive(wire *linkv1.Overlays) error {
	if len(wire.GetStale()) > maxStale {
		return model.Errorf(model.KindExhausted, "the provider reports more than %d stale paths", maxStale)
	}
	set := &reportedSet{at: heads{wire.GetChanges(), wire.GetSamples()}}
	reached := s.reached()
	for _, w := range wire.GetStale() {
		below, err := model.ParsePath(w.GetPath())
		if err != nil {
			return err
		}
		path, err := s.mount.Join(below)
		if err != nil {
			return err
		}
		nodes, err := readEnds(w.GetNodes())
		if err != nil {
			return err
		}
		t := reportedStale{overlay: tree.Overlay{Path: path, Since: model.Time(w.GetSince()), Hop: cleanText(w.GetHop()), Nodes: nodes}, before: w.GetBefore()}
		if t.before != 0 {
			t.overlay.Before = s.tree.Head()
			t.reached = s.samples >= t.before
			if here, was := reached[markerKey{path, t.before}]; was {
				t.overlay.Before, t.reached = here, true
			}
		}
		set.markers = append(set.markers, t)
	}
	s.next = set
	s.install()
	s.settle()
	return nil
}

// applied records the mirror's position, and ends the markers that were waiting for it.
func (s *staleness) applied(changes, samples uint64) {
	s.changes, s.samples = changes, samples
	if s.next != nil || s.catchUp != nil || s.unreached() {
		s.settle()
	}
}

// limited returns the markers that have a position limit, from the current and the pending set.
func (s *staleness) limited() (list []*reportedStale) {
	add := func(markers []reportedStale) {
		for i := range markers {
			if markers[i].before != 0 {
				list = append(list, &markers[i])
			}
		}
	}
	add(s.reported)
	if s.next != nil {
		add(s.next.markers)
	}
	return list
}

// markerKey identifies a provider's marker across reports.
type markerKey struct {
	path   model.Path
	before uint64 // position in the provider's sample ring
}

// reached returns the local ring position of each marker whose limit has been reached.
func (s *staleness) reached() map[markerKey]uint64 {
	here := make(map[markerKey]uint64)
	for _, t := range s.limited() {
		if t.reached {
			here[markerKey{t.overlay.Path, t.before}] = t.overlay.Before
		}
	}
	return here
}

func (s *staleness) unreached() bool {
	return slices.ContainsFunc(s.limited(), func(t *reportedStale) bool { return !t.reached })
}

// settle applies the changes of markers whose positions the mirror has reached.
func (s *staleness) settle() {
	changed := false
	if s.next != nil && s.hasApplied(s.next.at) {
		s.reported = s.next.markers
		s.next = nil
		changed = true
	}
	for _, t := range s.limited() {
		if !t.reached && s.samples >= t.before {
			t.overlay.Before = s.tree.Head()
			t.reached = true
			changed = true
		}
	}
	if s.catchUp != nil && s.hasApplied(*s.catchUp) {
		s.link, s.catchUp, changed = nil, nil, true
	}
	if changed {
		s.install()
	}
}

// clear removes all markers.
func (s *staleness) clear() {
	s.link = nil
	s.restart = nil
	s.reported = nil
	s.next = nil
	s.catchUp = nil
	s.install()
}

// install puts the markers in the tree. Of two on the same path, the older one wins.
func (s *staleness) install() {
	type key struct {
		path    model.Path
		limited bool
	}
	merged := make(map[key]tree.Overlay)
	add := func(o tree.Overlay) {
		k := key{o.Path, o.Before != 0}
		if other, exists := merged[k]; exists {
			o.Before = max(o.Before, other.Before)
			if other.Since < o.Since {
				o.Since = other.Since
				o.Hop = other.Hop
				o.Nodes = other.Nodes
			}
		}
		merged[k] = o
	}
	if s.link != nil {
		add(*s.link)
	}
	if s.restart != nil {
		add(*s.restart)
	}
	for _, t := range s.reported {
		add(t.overlay)
	}
	if s.next != nil {
		for _, t := range s.next.markers {
			add(t.overlay)
		}
	}
	list := make([]tree.Overlay, 0, len(merged))
	for _, o := range merged {
		list = append(list, o)
	}
	s.tree.ReplaceOverlays(func(o tree.Overlay) bool { return s.mount.Contains(o.Path) }, list)

	if outages := s.outages(); s.storeOutages != nil && !slices.Equal(outages, s.stored) {
		s.stored = outages
		s.storeOutages(outages)
	}
}
