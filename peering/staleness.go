package peering

import (
	"cmp"
	"math"
	"slices"

	"banyan/fault"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
)

// staleness maintains the staleness markers (tree overlays) below one mount. They have three
// sources: an outage of this link, the provider's reports on hops behind it, and a restart of the
// provider. Data turns stale at once, but turns fresh only after the updates sent with the end of
// the marker have been applied.
type staleness struct {
	tree  *tree.Tree
	mount model.Path
	keep  func([]tree.Overlay) // see MirrorConfig.KeepOutages
	kept  []tree.Overlay       // last passed to keep

	link    *tree.Overlay // staleness marker set while the link is down or has not caught up
	restart *tree.Overlay
	told    []reportedStale
	next    *reportedSet // replaces told once its heads are applied
	catchUp *heads       // the link's staleness marker is cleared once these heads are applied
	changes uint64
	samples uint64
}

// reportedStale is a marker from the provider. before is a position in the provider's ring, and
// overlay.Before the matching one in this node's.
type reportedStale struct {
	overlay tree.Overlay
	before  uint64
	reached bool // all samples before it are applied, so overlay.Before is final
}

type heads struct{ changes, samples uint64 }

type reportedSet struct {
	at   heads
	told []reportedStale
}

func (s *staleness) has(h heads) bool { return s.changes >= h.changes && s.samples >= h.samples }

// cut marks everything stale since the given time. A continuing outage keeps its original time.
func (s *staleness) cut(since model.Time, hop string, nodes tree.Ends) {
	s.catchUp = nil
	if s.link != nil || fault.Planted(fault.StaleNeverSet) {
		return
	}
	s.link = &tree.Overlay{Path: s.mount, Since: since, Hop: hop, Nodes: nodes}
	s.install()
}

// heal ends the outage once the heads of the first heartbeat after it are applied.
func (s *staleness) heal(at heads) {
	if s.link == nil || s.catchUp != nil {
		return
	}
	if fault.Planted(fault.GoodBeforeCatchUp) {
		at = heads{}
	}
	s.catchUp = &at
	s.settle()
}

// again invalidates the markers' provider positions, which will be sent again. Positions from an
// ended epoch are meaningless, and earlier samples may be resent.
func (s *staleness) again() {
	for _, t := range s.limited() {
		t.before, t.reached = math.MaxUint64, true
	}
	s.samples = 0
}

// compared drops the provider's markers at the start of a comparison, since it resends them for the
// new set of contexts. The link's own marker covers the mount meanwhile, but is younger than the
// outages behind it, so those stay until they are replaced, unless their paths are of another view.
func (s *staleness) compared(sameView bool) {
	var outages []tree.Overlay
	if sameView {
		outages = s.outages()
	}
	s.told, s.next = reported(outages), nil
	s.install()
}

// outages returns the provider's markers that have no position limit, by path. Of two on the same
// path, it returns the older.
func (s *staleness) outages() (list []tree.Overlay) {
	all := s.told
	if s.next != nil {
		all = slices.Concat(all, s.next.told)
	}
	for _, t := range all {
		if t.before == 0 {
			list = append(list, t.overlay)
		}
	}

	slices.SortStableFunc(list, func(a, b tree.Overlay) int { return cmp.Or(a.Path.Compare(b.Path), cmp.Compare(a.Since, b.Since)) })
	return slices.CompactFunc(list, func(a, b tree.Overlay) bool { return a.Path == b.Path })
}

func reported(outages []tree.Overlay) (told []reportedStale) {
	for _, o := range outages {
		told = append(told, reportedStale{overlay: o})
	}
	return told
}

// restarted handles a new provider epoch. Samples published from now on are fresh; older ones are
// unconfirmed since the given time.
func (s *staleness) restarted(since model.Time, peer tree.Hop) {
	if s.restart != nil {
		since = min(since, s.restart.Since)
	}
	s.again()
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
	set, reached := &reportedSet{at: heads{wire.GetChanges(), wire.GetSamples()}}, s.reached()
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
			if here, was := reached[positioned{path, t.before}]; was {
				t.overlay.Before, t.reached = here, true
			}
		}
		set.told = append(set.told, t)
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
	add := func(told []reportedStale) {
		for i := range told {
			if told[i].before != 0 {
				list = append(list, &told[i])
			}
		}
	}
	add(s.told)
	if s.next != nil {
		add(s.next.told)
	}
	return list
}

// positioned identifies a provider's marker across reports.
type positioned struct {
	path   model.Path
	before uint64 // position in the provider's sample ring
}

// reached returns the local ring position of each marker whose limit has been reached.
func (s *staleness) reached() map[positioned]uint64 {
	here := make(map[positioned]uint64)
	for _, t := range s.limited() {
		if t.reached {
			here[positioned{t.overlay.Path, t.before}] = t.overlay.Before
		}
	}
	return here
}

func (s *staleness) unreached() bool {
	return slices.ContainsFunc(s.limited(), func(t *reportedStale) bool { return !t.reached })
}

func (s *staleness) settle() {
	changed := false
	if s.next != nil && s.has(s.next.at) {
		s.told, s.next, changed = s.next.told, nil, true
	}
	for _, t := range s.limited() {
		if !t.reached && s.samples >= t.before {
			t.overlay.Before = s.tree.Head()
			t.reached = true
			changed = true
		}
	}
	if s.catchUp != nil && s.has(*s.catchUp) {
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
	s.told = nil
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
	laid := make(map[key]tree.Overlay)
	add := func(o tree.Overlay) {
		k := key{o.Path, o.Before != 0}
		if other, there := laid[k]; there {
			o.Before = max(o.Before, other.Before)
			if other.Since < o.Since {
				o.Since, o.Hop, o.Nodes = other.Since, other.Hop, other.Nodes
			}
		}
		laid[k] = o
	}
	if s.link != nil {
		add(*s.link)
	}
	if s.restart != nil {
		add(*s.restart)
	}
	for _, t := range s.told {
		add(t.overlay)
	}
	if s.next != nil {
		for _, t := range s.next.told {
			add(t.overlay)
		}
	}
	list := make([]tree.Overlay, 0, len(laid))
	for _, o := range laid {
		list = append(list, o)
	}
	s.tree.ReplaceOverlays(func(o tree.Overlay) bool { return s.mount.Contains(o.Path) }, list)

	if outages := s.outages(); s.keep != nil && !slices.Equal(outages, s.kept) {
		s.kept = outages
		s.keep(outages)
	}
}
