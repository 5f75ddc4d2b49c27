package subscription

import (
	"math"
	"slices"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/tree"
)

// Follower is one subscriber to a view. It tracks the subscriber's position and what to send next.
// It is not safe for concurrent use.
//
// Contexts are delivered in change number order. A context's samples start only after Acknowledge
// confirms that its definition has arrived, beginning with its latest values. A follower that falls
// behind the ring gets the latest sample of each changed variable, flagged as conflated. A
// variable's samples never go backwards.
type Follower struct {
	view     *View
	reader   *tree.Reader
	position uint64 // ring position up to which samples were sent

	through     uint64               // change number up to which changes were sent
	shown       uint64               // like through, but counting only visible changes
	acked       uint64               // change number up to which changes were acknowledged
	settled     uint64               // changes up to this number are acknowledged, and their latest samples were sent
	latestDueAt uint64               // ring position by which those latest samples are all sent
	listed      uint64               // the initial listing has arrived once acked reaches this
	began       uint64               // the tree's change number at the start
	lost        bool                 // tombstones expired before they were sent
	unacked     []sentContext        // sent, but not yet acknowledged
	fresh       map[tree.Index]bool  // contexts whose latest samples must be sent
	skipped     map[tree.Index]bool  // contexts with samples skipped while awaiting an acknowledgement
	known       map[model.Path]Known // the subscriber's list during a comparison; otherwise nil

	// removalsFrom is the change number up to which the subscriber needs no removals, because it
	// began with nothing or with a comparison.
	removalsFrom uint64

	drops         uint64       // View.drops when buffers were last cleared
	overlays      uint64       // generation of the overlays last sent
	overlayPaths  []model.Path // tree paths of the overlays last sent
	stale         []Stale      // the overlays last sent
	withdrawals   uint64       // View.withdrawn at the last schema reset
	omitted       []model.Path // overlays omitted or sent without a hop, because nothing visible came over it
	overlaysDirty bool         // visibility changed below an overlay: recompute them
	stops         []uint64     // positions at which a batch must end

	ready        []Batch  // encoded, and sent before anything else
	readyStorage [1]Batch // backs ready, to avoid an allocation
	// maxLatest is the limit set by SplitLatest.
	maxLatest int

	sentLarge   bool       // a large batch was sent since the last Gather
	sentLargeAt model.Time // time of the previous Gather that followed a large batch
	throttle    *throttle  // rate limiting state; nil if everything is live
	now         model.Time
	reading     bool   // Samples was called
	withheld    uint64 // samples skipped under earlier rules
}

// sentContext is a context that was sent at a change number.
type sentContext struct {
	change uint64
	index  tree.Index
}

// never is the overlay generation before any were sent, so that an empty set is sent once too. It
// also serves as an unreachable change number.
const never = math.MaxUint64

// Known describes the context that a subscriber has at a path, for a comparison.
type Known struct {
	ID      model.ContextID
	Version model.Version
	Content uint64 // hash of the context's content; see Content
	Change  uint64 // change number it was sent with; 0 if meaningless
}

// Start says where a follower starts. The zero value means that the subscriber has nothing, and
// gets the latest state of everything.
type Start struct {
	Changes  uint64               // the subscriber has every change up to this number
	Samples  uint64               // the subscriber has every sample up to this ring position; 0 for none
	Conflate bool                 // the subscriber may have later samples, so send the latest values first
	Known    map[model.Path]Known // contexts that the subscriber has, for a comparison; may be nil
	Wake     chan struct{}        // capacity 1, signalled when there may be work; optional
}

// NewFollower subscribes to the view. Close the follower when done.
func (v *View) NewFollower(start Start) *Follower {
	if start.Wake == nil {
		start.Wake = make(chan struct{}, 1)
	}
	f := &Follower{
		view: v, reader: v.tree.NewReaderOn(start.Wake), through: start.Changes, acked: start.Changes, settled: start.Changes, known: start.Known, shown: start.Changes,
		fresh: make(map[tree.Index]bool), skipped: make(map[tree.Index]bool), overlays: never,
	}
	f.ready = f.readyStorage[:0]
	v.followers.Add(1)
	v.mu.RLock()
	f.drops, f.withdrawals = v.drops, v.withdrawn
	v.mu.RUnlock()
	f.began = v.tree.ChangeHead()
	if start.Changes == 0 || start.Known != nil {
		f.removalsFrom = f.began
	}
	f.listed = max(start.Changes, v.Head())
	if f.known != nil {
		f.listed = never // the end of the initial listing is unknown until the comparison ends
	}
	switch {
	case start.Conflate:
		f.reader.ConflateFrom(start.Samples)
	case start.Changes > 0 || start.Samples > 0 || start.Known != nil:
		f.reader.ReadFrom(start.Samples)
	}
	f.position = f.reader.Position()
	return f
}

// Close ends the subscription. Call it once.
func (f *Follower) Close() {
	f.reader.Close()
	f.view.followers.Add(-1)
}

// Look declares that the caller is about to fetch everything pending, so earlier changes no longer
// signal Wake.
func (f *Follower) Look() { f.reader.Look() }

// Wake is signalled when there may be something to send.
func (f *Follower) Wake() <-chan struct{} { return f.reader.Wake() }

// View returns the follower's view.
func (f *Follower) View() *View { return f.view }

// Gone is a context that the subscriber must remove.
type Gone struct {
	ID     model.ContextID
	Path   model.Path
	Change uint64
	// Withdrawn means that access was revoked, so the subscriber must keep no trace of it.
	Withdrawn bool
}

// Changes is the next group of changes to send.
type Changes struct {
	Entries []Entry
	Gone    []Gone
	Through uint64 // the subscriber is complete up to here after applying it
	Head    uint64
	Last    uint64 // like Through, but hidden changes do not advance it
	Anew    bool   // something was withdrawn: discard unused schemas
}

// Changes returns the next changes, with at most limit contexts, or false if there are none.
func (f *Follower) Changes(limit int) (Changes, bool) {
	v := f.view
	if f.known == nil && f.through >= v.tree.ChangeHead() {
		return Changes{}, false
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.advance()
	f.clearBuffers()
	if f.through >= v.seen && f.known == nil {
		return Changes{}, false
	}
	d := v.changesSince(f.through, limit)
	if f.through > 0 && max(f.through, f.removalsFrom)+1 < d.Horizon {
		f.lost = true
		return Changes{}, false
	}
	if d.Head > v.seen {
		v.advance() // the tree changed since the first advance; the view must cover d
		f.clearBuffers()
	}
	changes := Changes{Through: d.Through, Head: d.Head}
	for i := range d.Contexts {
		f.addEntry(&changes, &d.Contexts[i])
	}
	for _, stone := range d.Tombstones {
		if below, _ := v.Root.Below(stone.Path); !(f.known != nil && f.coveredByComparison(&stone, below)) {
			changes.Gone = append(changes.Gone, Gone{stone.ID, below, stone.Change, stone.Withdrawn})
			changes.Last = max(changes.Last, stone.Change)
			f.overlaysDirty = f.overlaysDirty || slices.ContainsFunc(f.overlayPaths, func(p model.Path) bool { return p.Contains(stone.Path) })
		}
	}
	f.through = d.Through
	if f.through >= d.Head {
		f.shown = max(f.shown, min(v.last, f.through))
		changes.Last = max(changes.Last, f.shown)
	}
	if f.through >= d.Head && f.withdrawals != v.withdrawn {
		f.withdrawals, changes.Anew = v.withdrawn, true
	}
	if f.known != nil && f.through >= d.Head {
		f.endComparison(&changes)
	}
	return changes, true
}

// clearBuffers clears buffers that may hold data of contexts the view has dropped. The caller holds
// View.mu.
func (f *Follower) clearBuffers() {
	if f.drops == f.view.drops {
		return
	}
	f.drops = f.view.drops
	if len(f.ready) == 0 {
		f.readyStorage[0] = Batch{}
	}
}

// coveredByComparison reports whether a removal can be skipped during a comparison: it is old,
// endComparison will send it, or the context exists again.
func (f *Follower) coveredByComparison(stone *tree.Tombstone, below model.Path) bool {
	if stone.Change <= f.began {
		return true
	}
	if k, compared := f.known[below]; compared && k.ID == stone.ID {
		return true
	}
	c, exists := f.view.tree.Lookup(stone.Path)
	return exists && c.ID == stone.ID
}

// addEntry adds a context to changes, unless the subscriber already has it unchanged. The caller
// holds View.mu.
func (f *Follower) addEntry(changes *Changes, c *tree.Context) {
	entry, shown := f.view.entry(c)
	if !shown {
		return // the context changed after c was read, and will be sent under a later change number
	}
	if k, compared := f.known[entry.Path]; compared {
		delete(f.known, entry.Path)
		// A context that was removed and restored unchanged is sent anyway, because the
		// subscriber's values for it may be outdated.
		sameChange := k.Change == 0 || k.Change == c.Change
		sameVersion := sameChange && k.ID == c.ID && k.Version == c.Version
		if sameVersion && k.Content == Content(entry.Context.Label, entry.Schema.Hash, entry.Setting, c.Route, entry.Extra) {
			return
		}
		if k.ID != c.ID {
			changes.Gone = append(changes.Gone, Gone{k.ID, entry.Path, 0, true})
		}
	}
	for _, path := range f.omitted {
		f.overlaysDirty = f.overlaysDirty || path.Contains(c.Path)
	}
	changes.Entries = append(changes.Entries, entry)
	at := max(c.Change, f.through)
	f.unacked = append(f.unacked, sentContext{at, c.Index})
	changes.Last = max(changes.Last, at)
}

// endComparison sends as gone what the subscriber listed and the view lacks. The caller holds
// View.mu.
func (f *Follower) endComparison(changes *Changes) {
	changes.Gone = append(changes.Gone, f.view.Missing(f.known)...)
	f.known, f.listed = nil, f.shown
}

// Missing removes from known the contexts that are not visible now, and returns them as gone.
func (v *View) Missing(known map[model.Path]Known) (gone []Gone) {
	for below, k := range known {
		if path, err := v.Root.Join(below); err == nil {
			if c, exists := v.tree.Lookup(path); exists && c.ID == k.ID && v.shows(&c) {
				continue
			}
		}
		delete(known, below)
		gone = append(gone, Gone{k.ID, below, 0, true})
	}
	return gone
}

// Lost reports whether the follower is so far behind that tombstones it needs have expired. Only a
// comparison can recover from that.
func (f *Follower) Lost() bool { return f.lost }

// Acknowledge records that everything sent up to a change number has arrived.
func (f *Follower) Acknowledge(changes uint64) {
	changes = min(changes, f.through)
	if changes <= f.acked && len(f.unacked) == 0 && len(f.skipped) == 0 {
		return
	}
	f.acked = max(f.acked, changes)
	kept := f.unacked[:0]
	for _, t := range f.unacked {
		if t.change <= changes {
			delete(f.skipped, t.index)
			f.fresh[t.index] = true
		} else {
			kept = append(kept, t)
		}
	}
	f.unacked = kept
	if f.acked < f.listed {
		return // the initial listing is handled above; avoids scanning a million contexts on each call
	}
	f.view.mu.RLock()
	defer f.view.mu.RUnlock()
	for index := range f.skipped {
		if f.active(&f.view.members[index]) {
			delete(f.skipped, index)
			f.fresh[index] = true
		}
	}
}

// active reports whether the subscriber has the member's definition. During the initial listing,
// the member's last change must be acknowledged; afterwards its definition is enough. During a
// comparison the answer is always no. The caller holds View.mu.
func (f *Follower) active(m *member) bool {
	if f.acked >= f.listed {
		return m.definedAt <= f.acked
	}
	return f.listed != never && m.change <= f.acked
}

// Settled returns the change number up to which everything is acknowledged and its latest samples
// have been sent.
func (f *Follower) Settled() uint64 {
	if len(f.fresh) == 0 && len(f.ready) == 0 && f.position >= f.latestDueAt {
		f.settled = f.acked
	}
	return f.settled
}

// Stale is a staleness marker (a tree overlay) as followers see it.
type Stale struct {
	Path   model.Path // path relative to the view's root
	Since  model.Time
	Hop    string // empty if nothing visible came over the hop
	Nodes  tree.Ends
	Before uint64
}

// Overlays returns all staleness markers of the view if they changed since the last call, and the
// heads at which that set takes effect. A marker above the view's root is reported at the root.
func (f *Follower) Overlays() (stale []Stale, changes, samples uint64, changed bool) {
	from := f.overlays
	first := from == never
	if f.overlaysDirty {
		from = never
	}
	all, generation, changes, samples := f.view.tree.OverlaysSince(from)
	if generation == from {
		return nil, 0, 0, false
	}
	f.overlays, f.overlaysDirty = generation, false
	f.stops = f.stops[:0]
	f.omitted = nil
	f.overlayPaths = nil
	for _, o := range all {
		at := o.Path
		if at.Contains(f.view.Root) {
			at = f.view.Root
		}
		below, inside := f.view.Root.Below(at)
		if !inside {
			continue
		}
		marker := Stale{below, o.Since, o.Hop, o.Nodes, o.Before}
		switch visible, viaHop := f.view.MayShow(at, o.Nodes); {
		case fault.Planted(fault.HiddenStalenessTold):
		case !visible:
			f.omitted = append(f.omitted, o.Path)
			continue
		case !viaHop && !fault.Planted(fault.HiddenHopNamed):
			f.omitted = append(f.omitted, o.Path)
			marker.Hop, marker.Nodes = "", tree.Ends{}
		}
		stale = append(stale, marker)
		f.overlayPaths = append(f.overlayPaths, o.Path)
		if o.Before > f.position {
			f.stops = append(f.stops, o.Before)
		}
	}
	slices.Sort(f.stops)
	if !first && slices.Equal(stale, f.stale) {
		return nil, 0, 0, false // only something hidden changed
	}
	f.stale = slices.Clone(stale)
	return stale, changes, samples, true
}

// overlaysChanged reports whether the tree's overlays have changed since they were last sent.
func (f *Follower) overlaysChanged() bool {
	return f.overlays != never && f.overlays != f.view.tree.OverlayGeneration()
}

// maxScanned limits the visible contexts examined to find one that came over a hop. The first
// nearly always matches.
const maxScanned = 1000

// MayShow reports whether the view shows anything at or below path, and whether any of that came
// over the hop. The staleness of hidden data, and where it arises, must stay hidden too.
func (v *View) MayShow(path model.Path, hop tree.Ends) (visible, viaHop bool) {
	left := maxScanned
	v.tree.Walk(path, nil, func(c *tree.Context) bool {
		if v.shows(c) {
			visible, viaHop = true, hop.On(c.Route)
			left--
		}
		return !viaHop && left > 0
	})
	return visible, viaHop
}

// Through reports whether everything has been fetched, as of the last Look.
func (f *Follower) Through() bool {
	nothingQueued := len(f.ready) == 0 && len(f.fresh) == 0
	return nothingQueued && f.throttle == nil && f.reader.Through()
}

// SamplesThrough returns the ring position up to which samples were sent.
func (f *Follower) SamplesThrough() uint64 { return f.position }

// ShownThrough returns the change number up to which visible changes were sent.
func (f *Follower) ShownThrough() uint64 { return f.shown }

// ChangesThrough returns the change number up to which changes were sent.
func (f *Follower) ChangesThrough() uint64 { return f.through }

// Acknowledged returns the change number up to which everything sent has arrived.
func (f *Follower) Acknowledged() uint64 { return f.acked }

// Listing reports whether the initial listing is still unacknowledged.
func (f *Follower) Listing() bool { return f.acked < f.listed }
