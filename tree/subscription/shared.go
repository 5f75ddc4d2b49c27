package subscription

import (
	"slices"
	"sync"
	"sync/atomic"

	"banyan/proto"
	"banyan/tree"
)

// viewState decides whether an encoded batch is still valid: the view's newest definition, and how
// many contexts it has dropped.
type viewState struct{ newest, drops uint64 }

// state returns the current viewState. The caller holds View.mu.
func (v *View) state() viewState { return viewState{v.newest, v.drops} }

// hasAll reports whether the subscriber has all of the view's definitions, and so can use shared
// batches.
func (f *Follower) hasAll(state viewState) bool {
	return state.newest <= f.acked && f.acked >= f.listed
}

// takeCached reuses a batch that another follower encoded from the same position, if this follower
// can share it. It is the lock-free path that all but one of a group of followers take.
func (f *Follower) takeCached() bool {
	v, at := f.view, f.reader.Position()
	entry := v.batches.entry(at).cached.Load()
	if entry == nil || entry.first != at {
		return false
	}
	needsOwnBatch := f.throttle != nil || f.reader.Conflates() || f.overlaysChanged()
	if needsOwnBatch {
		return false
	}
	if now := v.snapshot.Load(); entry.state != now.viewState || now.seen < v.tree.ChangeHead() || !f.mayShare(entry.state, at, entry.batch.Through) {
		return false
	}
	f.reader.UnreadFrom(entry.batch.Through)
	f.ready = append(f.ready, entry.batch)
	return true
}

// mayShare reports whether the follower can use a shared batch for a range of the ring: it has all
// definitions, and no marker limit lies in the range.
func (f *Follower) mayShare(state viewState, from, through uint64) bool {
	return f.hasAll(state) && !slices.ContainsFunc(f.stops, func(stop uint64) bool { return stop > from && stop <= through })
}

// takeShared builds a shareable batch from the start of a run, or reuses the one that another
// follower built from the same position. The first follower decides where the batch ends, which
// keeps followers in step. It returns false if this follower must encode its own.
func (f *Follower) takeShared(run *tree.Run) bool {
	v := f.view
	v.refresh()
	state := v.snapshot.Load().viewState
	if !f.mayShare(state, run.First, run.Next) {
		return false
	}
	s := v.batches.entry(run.First)
	s.mu.Lock() // other followers wait here and reuse this encoding
	defer s.mu.Unlock()
	entry := s.cached.Load()
	cached := entry != nil && entry.first == run.First && entry.state == state
	if cached && f.mayShare(state, run.First, entry.batch.Through) {
		f.reader.UnreadFrom(entry.batch.Through)
		f.ready = append(f.ready, entry.batch)
		return true
	}
	e := v.takeEncoder()
	defer v.releaseEncoder(e)
	head := v.tree.Head()
	canExtend := len(run.Slots) < maxBatch && head > run.Next && head-run.First <= proto.MaxSamples
	if canExtend && f.mayShare(state, run.First, head) {
		e.join(run, f.reader, head)
	}
	encodedWith, all := f.encodeWith(e, run, []cut{{len(run.Slots), run.Next, false}})
	if !v.tree.Holds(run.First) {
		f.ready = nil
		f.reader.Unread(run)
		return true
	}
	if all {
		v.cacheBatch(s, run.First, encodedWith, &f.ready[0])
	}
	return true
}

// cacheBatch caches a batch for other followers, unless contexts were dropped since it was built.
func (v *View) cacheBatch(s *sharedBatch, first uint64, state viewState, b *Batch) {
	v.mu.RLock()
	defer v.mu.RUnlock()
	if v.drops == state.drops {
		s.cached.Store(&cachedBatch{first, state, *b})
	}
}

// batchCache holds recently encoded batches for live followers to share. An entry is valid only for
// the viewState it was built with.
type batchCache [64]sharedBatch

// sharedBatch is one entry of the cache.
type sharedBatch struct {
	mu     sync.Mutex // held while encoding
	cached atomic.Pointer[cachedBatch]
}

// cachedBatch is the batch that starts at a position.
type cachedBatch struct {
	first uint64
	state viewState
	batch Batch
}

// clear empties the cache. The caller holds View.mu for writing.
func (c *batchCache) clear() {
	for i := range c {
		c[i].cached.Store(nil)
	}
}

// entry returns the cache entry for a start position, by Fibonacci hashing.
func (c *batchCache) entry(first uint64) *sharedBatch {
	return &c[first*0x9e3779b97f4a7c15>>58]
}
