package subscription

import (
	"bytes"
	"cmp"
	"slices"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

// Batch is a group of encoded samples to send.
type Batch struct {
	Encoded   []byte // a banyan.model.v1.Samples, empty if only Through moved; shared, read-only
	Samples   int
	Through   uint64
	Conflated int  // how many of the samples may stand for skipped earlier ones
	Stop      bool // a staleness marker ends here: send Through even without samples

	boxed  int  // how many of the samples are texts or tables
	latest bool // holds the latest values of variables rather than a range of the ring
}

// Work estimates what the batch costs its subscriber, in about the bytes of a plain encoding. Unlike
// the real size, it does not depend on hidden data.
func (b *Batch) Work() int { return 11*b.Samples + 64*b.boxed }

// maxBatch is the maximum number of samples in a batch.
const maxBatch = 4096

// Samples returns the next batch, or false if there is none or overlays must be sent first. The
// caller must send any new bindings before the batch.
func (f *Follower) Samples() (Batch, bool) {
	f.reading = true
	for len(f.ready) == 0 {
		// During a catch-up walk it is unknown which later samples were sent, so out-of-order
		// samples wait until it ends.
		if len(f.fresh) > 0 && !f.reader.Walking() {
			f.takeFresh()
			continue
		}
		if f.takeCached() {
			break
		}
		if f.throttle != nil && !f.reader.Walking() && f.takeDue() {
			continue
		}
		f.reader.StopAt(f.nextStop())
		run, ok := f.reader.Next()
		if !ok {
			return Batch{}, false
		}
		if f.overlaysChanged() {
			f.reader.Unread(&run) // the new overlays decide whether these samples are stale
			return Batch{}, false
		}
		f.take(&run)
	}
	f.splitFirst()
	b := f.ready[0]
	f.ready[0] = Batch{}
	if f.ready = f.ready[1:]; len(f.ready) == 0 {
		f.ready = f.readyStorage[:0]
	}
	f.position = b.Through
	f.sentLarge = f.sentLarge || b.Samples >= gatherFrom
	return b, true
}

// nextStop returns the next position at which a batch must end, or 0.
func (f *Follower) nextStop() uint64 {
	for _, stop := range f.stops {
		if stop > f.reader.Position() {
			return stop
		}
	}
	return 0
}

// take builds batches from a run.
func (f *Follower) take(run *tree.Run) {
	oldest := run.First
	if run.Lapped {
		oldest = run.Head
	}
	if f.throttle != nil {
		f.takeThrottled(run, oldest)
		return
	}
	if !run.Lapped && f.takeShared(run) {
		return
	}
	f.encode(run, f.cuts(run))
	if !f.view.tree.Holds(oldest) {
		// The ring has moved past the run meanwhile, so a slot may have belonged to another context
		// when it was translated.
		f.ready = nil
		f.reader.Unread(run)
		return
	}
	f.markConflated(run)
}

// markConflated flags all batches of a run in which earlier samples may have been skipped.
func (f *Follower) markConflated(run *tree.Run) {
	if !run.Skipped {
		return
	}
	for i := range f.ready {
		f.ready[i].Conflated = f.ready[i].Samples
	}
}

// takeFresh builds batches of the latest samples of newly acknowledged contexts. It includes only
// samples behind the follower's position; later ones will come from the ring.
func (f *Follower) takeFresh() {
	var contexts []tree.Index
	count := uint32(0)
	f.view.mu.RLock()
	for index := range f.fresh {
		if count >= maxBatch {
			break
		}
		delete(f.fresh, index)
		if m := &f.view.members[index]; m.schema != nil {
			contexts = append(contexts, index)
			count += m.slots.Count
			if f.throttle != nil {
				f.throttle.paceOf(index, m)
			}
		}
	}
	f.view.mu.RUnlock()
	run := f.view.tree.LatestIn(contexts)
	head := run.Next
	if f.throttle != nil {
		f.throttle.passFresh(&run, f.position)
	}
	if keepUpTo(&run, f.position) {
		f.latestDueAt = head
	}
	if len(run.Slots) == 0 {
		return
	}
	run.Lapped = true
	run.First = f.position
	run.Next = f.position
	f.encode(&run, f.cuts(&run))
	if !f.view.tree.Holds(head) {
		f.ready = nil
		for _, index := range contexts {
			f.fresh[index] = true
		}
	}
}

// keepUpTo removes the samples at or after position at, and reports whether there were any.
func keepUpTo(run *tree.Run, at uint64) (removed bool) {
	n := 0
	for i := range run.Slots {
		if run.Versions[i] > at {
			removed = true
			continue
		}
		run.Slots[n] = run.Slots[i]
		run.Bits[n] = run.Bits[i]
		run.Source[n] = run.Source[i]
		run.Owner[n] = run.Owner[i]
		run.Quality[n] = run.Quality[i]
		run.Versions[n] = run.Versions[i]
		if i < len(run.Boxed) {
			run.Boxed[n] = run.Boxed[i]
		}
		n++
	}
	run.Slots = run.Slots[:n]
	run.Bits = run.Bits[:n]
	run.Source = run.Source[:n]
	run.Owner = run.Owner[:n]
	run.Quality, run.Versions = run.Quality[:n], run.Versions[:n]
	run.Boxed = run.Boxed[:min(n, len(run.Boxed))]
	return removed
}

// cut marks the end of one batch within a run.
type cut struct {
	end     int    // index in the run
	through uint64 // position sent with the batch
	stop    bool
}

// cuts splits a run into batches. A batch ends when it is full, and at the limit of each staleness
// marker, so that the subscriber then has exactly the samples before that limit.
func (f *Follower) cuts(run *tree.Run) []cut {
	var list []cut
	last := cut{0, run.First, false}
	add := func(end int, through uint64, stop bool) {
		for end-last.end > maxBatch {
			last = cut{last.end + maxBatch, last.through, false}
			if !run.Lapped {
				last.through = run.First + uint64(last.end)
			}
			list = append(list, last)
		}
		last = cut{end, through, stop}
		list = append(list, last)
	}
	sorted := false
	for _, stop := range f.stops {
		switch {
		case stop <= run.First || stop >= run.Next || stop == last.through:
		case !run.Lapped:
			add(int(stop-run.First), stop, true)
		default:
			if !sorted {
				sortByPosition(run)
				sorted = true
			}
			end, _ := slices.BinarySearch(run.Versions, stop+1)
			add(end, stop, true)
		}
	}
	add(len(run.Slots), run.Next, slices.Contains(f.stops, run.Next))
	return list
}

// sortByPosition sorts a lapped run into publication order.
func sortByPosition(run *tree.Run) {
	order := make([]int, len(run.Slots))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(run.Versions[a], run.Versions[b]) })
	run.Slots = ordered(run.Slots, order)
	run.Bits = ordered(run.Bits, order)
	run.Source = ordered(run.Source, order)
	run.Owner = ordered(run.Owner, order)
	run.Quality = ordered(run.Quality, order)
	run.Versions = ordered(run.Versions, order)
	if len(run.Boxed) > 0 {
		boxed := make([]model.Value, len(order))
		copy(boxed, run.Boxed)
		run.Boxed = ordered(boxed, order)
	}
}

func ordered[T any](column []T, order []int) []T {
	to := make([]T, len(order))
	for i, from := range order {
		to[i] = column[from]
	}
	return to
}

// encode translates a run, assigning missing keys, and queues a batch for each cut. It returns the
// view state used, and whether no sample was skipped for lack of an acknowledged definition.
func (f *Follower) encode(run *tree.Run, cuts []cut) (state viewState, all bool) {
	e := f.view.takeEncoder()
	defer f.view.releaseEncoder(e)
	return f.encodeWith(e, run, cuts)
}

// encodeWith is encode with a given encoder. Keys can be assigned only under the write lock, so a part
// with missing keys is translated again after assigning them.
func (f *Follower) encodeWith(e *encoder, run *tree.Run, cuts []cut) (state viewState, all bool) {
	v := f.view
	v.refresh()
	from := 0
	for _, c := range cuts {
		whole := false // every sample is sent unchanged
		for {
			e.columns.Reset()
			v.mu.RLock()
			var missing, inactive []tree.Index
			if whole = f.translateKeys(run, from, c.end, &e.columns); !whole {
				e.columns.Reset()
				missing, inactive = f.translate(run, from, c.end, &e.columns)
			}
			state = v.state()
			all = len(inactive) == 0 && f.hasAll(state)
			v.mu.RUnlock()
			if len(missing) == 0 {
				for _, index := range inactive {
					f.skipped[index] = true
				}
				break
			}
			v.mu.Lock()
			for _, index := range missing {
				v.bind(index)
			}
			v.mu.Unlock()
		}
		columns := e.columns
		if whole {
			columns.Bits = run.Bits[from:c.end]
			columns.Source = run.Source[from:c.end]
			columns.Owner = run.Owner[from:c.end]
			columns.Quality = run.Quality[from:c.end]
		}
		e.encoded = columns.Append(e.encoded[:0])
		f.ready = append(f.ready, Batch{
			Encoded: bytes.Clone(e.encoded), Samples: len(e.columns.Keys), Through: c.through, Stop: c.stop, boxed: len(e.columns.Boxed), latest: run.Lapped,
		})
		from = c.end
	}
	return state, all
}

// translateKeys is the fast path for when every sample is sent unchanged. It fills in only the
// keys, leaving the caller to reuse the run's other columns, and reports whether it applied. The
// caller holds View.mu for reading.
func (f *Follower) translateKeys(run *tree.Run, from, end int, to *proto.Samples) bool {
	v := f.view
	if len(run.Boxed) > 0 || !f.hasAll(v.state()) {
		return false
	}
	to.Keys = slices.Grow(to.Keys, end-from)[:end-from]
	for i, slot := range run.Slots[from:end] {
		if int(slot>>pageBits) >= len(v.pages) {
			return false
		}
		key := v.pages[slot>>pageBits].key[slot&pageMask]
		if key <= unbound {
			return false
		}
		to.Keys[i] = key
	}
	return true
}

// translate copies the sendable samples of part of a run into columns. It returns the visible
// contexts that have no key yet, and those whose definition is not yet acknowledged. The caller
// holds View.mu for reading.
func (f *Follower) translate(run *tree.Run, from, end int, to *proto.Samples) (missing, inactive []tree.Index) {
	v := f.view
	all := v.newest <= f.acked && f.acked >= f.listed
	for i := from; i < end; i++ {
		slot := run.Slots[i]
		if int(slot>>pageBits) >= len(v.pages) {
			continue
		}
		p, s := v.pages[slot>>pageBits], slot&pageMask
		key := p.key[s]
		if key <= unbound {
			if key == unbound {
				missing = appendNew(missing, p.member[s])
			}
			continue
		}
		if !all && !f.active(&v.members[p.member[s]]) {
			inactive = appendNew(inactive, p.member[s])
			continue
		}
		if len(run.Boxed) > i && run.Quality[i]&tree.NoValue == 0 && !run.Boxed[i].IsNone() {
			to.Boxed = append(to.Boxed, proto.Boxed{Index: len(to.Keys), Value: v.Relative(run.Boxed[i])})
		}
		to.Keys = append(to.Keys, key)
		to.Bits = append(to.Bits, run.Bits[i])
		to.Source = append(to.Source, run.Source[i])
		to.Owner = append(to.Owner, run.Owner[i])
		to.Quality = append(to.Quality, run.Quality[i])
	}
	return missing, inactive
}

func appendNew(list []tree.Index, index tree.Index) []tree.Index {
	if n := len(list); n > 0 && list[n-1] == index {
		return list
	}
	return append(list, index)
}

// Relative makes a reference relative to the view's root. A target that is not visible becomes
// "outside".
func (v *View) Relative(value model.Value) model.Value {
	switch value.Type() {
	case model.TypeRef:
		return v.relativeRef(value)
	case model.TypeTable:
		return v.relativeTable(value)
	default:
		return value
	}
}

func (v *View) relativeRef(value model.Value) model.Value {
	to, inside := value.Ref()
	below, contained := v.Root.Below(to.Path)
	if !inside || !contained {
		return model.RefOutside()
	}
	if !v.mayName(to) && !fault.Planted(fault.ReferenceTellsPath) {
		return model.RefOutside()
	}
	return model.Ref(model.Address{Path: below, Name: to.Name})
}

// mayName reports whether an address may be revealed: it is visible, or it is the path of a missing
// context that would be.
func (v *View) mayName(to model.Address) bool {
	c, exists := v.tree.Lookup(to.Path)
	if !exists {
		return to.Name == "" && v.names(to.Path, "")
	}
	if !v.names(to.Path, c.Schema.Kind) {
		return false
	}
	if to.Name == "" {
		return true
	}
	shown := v.schemas[c.Schema.Hash]
	if shown == nil {
		var err error
		if shown, err = v.selection.Schema(c.Schema); err != nil {
			return false
		}
	}
	return shown.SettingIndex(to.Name) >= 0 || shown.VariableIndex(to.Name) >= 0 || shown.FunctionIndex(to.Name) >= 0
}

func (v *View) relativeTable(value model.Value) model.Value {
	table := value.Table()
	refs := false
	for _, c := range table.Columns {
		refs = refs || c.Type == model.TypeRef
	}
	if !refs {
		return value
	}
	copied := &model.Table{Columns: table.Columns}
	for _, row := range table.Rows {
		cells := make([]model.Value, len(row))
		for i, cell := range row {
			cells[i] = v.Relative(cell)
		}
		copied.Rows = append(copied.Rows, cells)
	}
	return model.TableValue(copied)
}
