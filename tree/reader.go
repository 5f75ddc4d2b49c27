package tree

import (
	"math"
	"slices"
	"sync/atomic"

	"banyan/model"
)

// Run is a range of consecutive samples from the ring, by column. Its slices are shared and must
// not be changed. Boxed is nil if all values are scalars.
//
// Lapped means that the ring has overtaken the reader. The run is then one part of a catch-up walk,
// which delivers each changed slot once, in no particular order. Only the last part advances the
// reader's position. Skipped means that earlier samples of these slots may have been conflated.
// Their number is unknown, because positions count the samples of all slots, including hidden ones.
type Run struct {
	First   uint64 // position of the first sample; if lapped, the reader's old position
	Next    uint64 // position after the last sample; if lapped, the reader's new position
	Head    uint64 // if lapped, the ring's head at the time
	Slots   []Slot
	Bits    []uint64
	Source  []model.Time
	Owner   []model.Time
	Quality []uint16
	Boxed   []model.Value
	Lapped  bool
	Skipped bool

	// Versions holds each sample's position + 1, or 0 if it was never published. It is set only for
	// lapped runs and by Latest; otherwise positions follow from First.
	Versions []uint64
	walk     walk // the walk's state before this run, for Unread

	spareBoxed []model.Value // empty; becomes Boxed when the first value needs it
}

// walk is a lapped reader's catch-up scan over all slots. It runs in parts, since there may be ten
// million slots. A slot's latest sample is delivered if its position lies between the reader's and
// until. A later sample follows from the ring or from another walk, so nothing goes backwards or
// arrives twice.
type walk struct {
	until uint64 // 0 if no walk is in progress
	slot  Slot   // next slot to scan
}

// walkSamples limits the samples, and walkPages the pages scanned, in one part of a walk.
// Publishers are blocked meanwhile.
const (
	walkSamples = 4 * chunkSamples
	walkPages   = 256
)

// Reader follows all samples and is woken for every change of the tree. It reads from its own
// position, so a slow or idle reader costs only its memory. It is not safe for concurrent use.
type Reader struct {
	tree         *Tree
	position     uint64
	conflate     uint64 // up to this position, deliver only latest values even if the ring has every sample
	stop         uint64 // a walk must not go beyond this position
	walk         walk
	oldestNeeded atomic.Uint64 // oldest position still needed: the last run's start, which Unread may restore
	wake         chan struct{}
	idle         atomic.Bool
	holds        atomic.Bool
	noSamples    atomic.Bool // see StructureOnly
	seen         uint64      // value of Tree.wakeCount when the reader last checked
}

// NewReader returns a reader of everything published from now on. Close it when done.
func (t *Tree) NewReader() *Reader { return t.NewReaderOn(make(chan struct{}, 1)) }

// NewReaderOn is NewReader with the caller's own wake channel, of capacity 1, which the caller may
// also use for other signals.
func (t *Tree) NewReaderOn(wake chan struct{}) *Reader {
	r := &Reader{tree: t, position: t.ring.head.Load(), wake: wake}
	r.idle.Store(true)
	r.oldestNeeded.Store(r.position)
	t.readersMu.Lock()
	defer t.readersMu.Unlock()
	readers := append([]*Reader(nil), *t.readers.Load()...)
	readers = append(readers, r)
	t.readers.Store(&readers)
	return r
}

// Close unregisters the reader.
func (r *Reader) Close() {
	t := r.tree
	t.readersMu.Lock()
	defer t.readersMu.Unlock()
	kept := make([]*Reader, 0, len(*t.readers.Load()))
	for _, other := range *t.readers.Load() {
		if other != r {
			kept = append(kept, other)
		}
	}
	t.readers.Store(&kept)
}

// Rest tells the ring to keep no samples for this reader until it reads again.
func (r *Reader) Rest() { r.oldestNeeded.Store(math.MaxUint64) }

// Look declares that the reader is about to read everything, so earlier changes no longer signal
// Wake.
func (r *Reader) Look() { r.seen = r.tree.wakeCount.Load() }

// Through reports whether the reader is at the ring's head, and nothing has changed since Look.
func (r *Reader) Through() bool {
	return r.position == r.tree.ring.head.Load() && r.seen == r.tree.wakeCount.Load()
}

// Hold makes the ring keep this reader's unread samples for 30 s instead of RingFor, within the
// ring's limits on size. It is for a reader to which a conflated sample is a loss.
func (r *Reader) Hold() { r.holds.Store(true) }

// oldestNeeded returns the oldest position that any reader still needs, and the same for the readers
// that have called Hold. Earlier samples can be dropped, however recent they are.
func (t *Tree) oldestNeeded() (first, held uint64) {
	first = t.ring.head.Load()
	held = first
	for _, r := range *t.readers.Load() {
		behind := r.oldestNeeded.Load()
		first = min(first, behind)
		if r.holds.Load() {
			held = min(held, behind)
		}
	}
	return first, held
}

// Wake is signalled after samples, contexts or overlays change. Signals may be spurious.
func (r *Reader) Wake() <-chan struct{} {
	r.idle.Store(true)
	// Changes made since the reader last checked did not wake it.
	if now := r.tree.wakeCount.Load(); now != r.seen {
		r.seen = now
		r.Signal()
	}
	return r.wake
}

// StructureOnly is for a reader that reads no samples, in place of Wake. The channel is signalled
// after each later change of contexts or overlays, and the ring keeps nothing for the reader.
func (r *Reader) StructureOnly() <-chan struct{} {
	r.Rest()
	r.noSamples.Store(true)
	r.idle.Store(false)
	return r.wake
}

// Signal wakes the reader.
func (r *Reader) Signal() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// Position returns the reader's position in the ring.
func (r *Reader) Position() uint64 { return r.position }

// Next returns the samples from the reader's position to the end of its chunk, or false if there
// are none.
func (r *Reader) Next() (Run, bool) {
	t := r.tree
	r.oldestNeeded.Store(r.position)
	if r.position == t.ring.head.Load() {
		return Run{}, false
	}
	t.samples.Lock()
	c := t.ring.chunkAt(r.position)
	if c == nil || r.position < r.conflate || r.Walking() {
		run := r.step()
		t.samples.Unlock()
		return run, true
	}
	t.samples.Unlock()
	from, to := int(r.position-c.first), int(c.filled.Load())
	run := Run{
		First: r.position, Next: c.first + uint64(to),
		Slots: c.slots[from:to], Bits: c.bits[from:to], Source: c.source[from:to], Owner: c.owner[from:to], Quality: c.quality[from:to],
	}
	if boxed := c.boxed.Load(); boxed != nil {
		run.Boxed = boxed[from:to]
	}
	r.position = run.Next
	return run, true
}

// Walking reports whether a catch-up walk is in progress. Samples beyond the reader's position may
// then have been delivered already.
func (r *Reader) Walking() bool { return r.walk.until != 0 }

// StopAt makes a catch-up walk end at position, so that everything before it is delivered before
// anything after it. 0 means no limit.
func (r *Reader) StopAt(position uint64) { r.stop = position }

// step returns the next part of a catch-up walk, starting one if needed. The caller holds
// Tree.samples.
func (r *Reader) step() Run {
	t := r.tree
	run := Run{First: r.position, Next: r.position, Head: t.ring.head.Load(), Lapped: true, walk: r.walk}
	if !r.Walking() {
		r.walk = walk{until: run.Head}
		if r.stop > r.position {
			r.walk.until = min(r.stop, run.Head)
		}
	}
	w := &r.walk
	for pages := 0; w.slot < t.slots.next && pages < walkPages && len(run.Slots) < walkSamples; {
		p := t.slots.pages[w.slot>>pageBits]
		end := min(t.slots.next, (w.slot>>pageBits+1)<<pageBits)
		if p.newest <= r.position {
			w.slot = end
			continue
		}
		for pages++; w.slot < end; w.slot++ {
			if at := p.version[w.slot&pageMask]; at > r.position && at <= w.until {
				t.appendLatest(&run, p, w.slot)
			}
		}
	}
	run.Skipped = run.First >= r.conflate // otherwise the reader may have seen them
	if w.slot < t.slots.next {
		return run
	}
	run.Next = w.until
	r.position, r.walk = run.Next, walk{}
	return run
}

func (t *Tree) appendLatest(run *Run, p *page, slot Slot) {
	s := slot & pageMask
	run.Slots = append(run.Slots, slot)
	run.Bits = append(run.Bits, p.bits[s])
	run.Source = append(run.Source, p.source[s])
	run.Owner = append(run.Owner, p.owner[s])
	run.Quality = append(run.Quality, p.quality[s])
	run.Versions = append(run.Versions, p.version[s])
	if run.Boxed != nil || !p.kind[s].IsScalar() {
		if run.Boxed == nil {
			run.Boxed = slices.Grow(run.spareBoxed, cap(run.Slots))
		}
		for len(run.Boxed) < len(run.Slots)-1 {
			run.Boxed = append(run.Boxed, model.Value{})
		}
		value := model.Value{}
		if p.boxed != nil {
			value = p.boxed[s]
		}
		run.Boxed = append(run.Boxed, value)
	}
}

// Latest returns the current samples of the given slots, omitting slots that have none, and the
// ring's head at that instant. Restored samples that were not published again are marked stale.
func (t *Tree) Latest(runs []SlotRun) Run {
	t.samples.Lock()
	defer t.samples.Unlock()
	run := Run{Next: t.ring.head.Load()}
	for _, r := range runs {
		t.appendRun(&run, r, 0)
	}
	return run
}

// LatestIn is Latest for whole contexts. A sample covered by an overlay with a position limit is
// itself marked stale, so that it stays stale wherever it is sent, until the next sample.
func (t *Tree) LatestIn(contexts []Index) Run {
	t.mu.RLock()
	defer t.mu.RUnlock()
	t.samples.Lock()
	defer t.samples.Unlock()
	run := Run{Next: t.ring.head.Load()}
	records, count := t.contexts.records, 0
	for _, i := range contexts {
		if int(i) < len(records) && records[i].schema != nil {
			count += int(records[i].slots.Count)
		}
	}
	run.reserve(count)
	for _, i := range contexts {
		if int(i) < len(records) && records[i].schema != nil {
			t.appendRun(&run, records[i].slots, t.overlays.staleBefore(records[i].path))
		}
	}
	return run
}

// reserve allocates the columns for count samples.
func (run *Run) reserve(count int) {
	run.Slots, run.Bits = make([]Slot, 0, count), make([]uint64, 0, count)
	run.Source = make([]model.Time, 0, count)
	run.Owner = make([]model.Time, 0, count)
	run.Quality = make([]uint16, 0, count)
	run.Versions = make([]uint64, 0, count)
}

// appendRun appends the latest samples of a range of slots. Restored samples, and those before
// position before, are marked stale. The caller holds Tree.samples.
func (t *Tree) appendRun(run *Run, slots SlotRun, before uint64) {
	for slot := slots.First; slot < slots.First+Slot(slots.Count) && slot < t.slots.next; slot++ {
		p, s := t.slots.page(slot)
		if p.version[s] == 0 && p.quality[s]&flagNone != 0 {
			continue
		}
		t.appendLatest(run, p, slot)
		if last := len(run.Quality) - 1; p.version[s] <= before && run.Quality[last] == 0 {
			run.Quality[last] = model.QualityStale.Code()
		}
	}
}

// ReadFrom moves the reader to a position from this process, so that it gets everything since.
func (r *Reader) ReadFrom(position uint64) {
	r.position = min(max(position, firstPosition), r.tree.ring.head.Load())
	r.walk = walk{}
	r.oldestNeeded.Store(r.position)
}

// ConflateFrom is ReadFrom for a subscriber that may have seen some samples after position. It gets
// the latest sample of each slot first, so that nothing is older than what it has.
func (r *Reader) ConflateFrom(position uint64) {
	r.ReadFrom(position)
	r.conflate = r.tree.ring.head.Load()
}

// Conflates reports whether the next run delivers only latest values, even if the ring has all.
func (r *Reader) Conflates() bool { return r.position < r.conflate || r.Walking() }

// Unread moves the reader back to before a run.
func (r *Reader) Unread(run *Run) { r.position, r.walk = run.First, run.walk }

// UnreadFrom moves the reader to a position within a run: backwards, or forwards if the caller got
// the samples in between elsewhere.
func (r *Reader) UnreadFrom(position uint64) { r.position = position }

// Holds reports whether the ring still holds every sample from position on. While it does, none of
// their slots has been reassigned to another context.
func (t *Tree) Holds(position uint64) bool {
	t.samples.Lock()
	defer t.samples.Unlock()
	return position >= t.ring.oldest()
}

// SlotRun is the consecutive slots of one context.
type SlotRun struct {
	First Slot
	Count uint32
}

// Head returns the position that the next sample will get.
func (t *Tree) Head() uint64 { return t.ring.head.Load() }

func (t *Tree) wakeReaders() {
	t.wakeCount.Add(1)
	for _, r := range *t.readers.Load() {
		if r.idle.Load() && r.idle.CompareAndSwap(true, false) {
			r.Signal()
		}
	}
}

// wakeForStructure is wakeReaders after a change of contexts or overlays.
func (t *Tree) wakeForStructure() {
	t.wakeReaders()
	for _, r := range *t.readers.Load() {
		if r.noSamples.Load() {
			r.Signal()
		}
	}
}
