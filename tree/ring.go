package tree

import (
	"sync/atomic"
	"time"
	"weak"

	"banyan/internal/fault"
	"banyan/model"
)

const chunkSamples = 4096

// chunk holds 4,096 consecutive samples by column. Entries below filled never change, so several
// readers can use them at once without a lock. A chunk is reused only after every reader has asked
// for what follows it.
type chunk struct {
	first   uint64 // position of entry 0
	began   model.Time
	filled  atomic.Int32
	slots   [chunkSamples]Slot
	bits    [chunkSamples]uint64
	source  [chunkSamples]model.Time
	owner   [chunkSamples]model.Time
	quality [chunkSamples]uint16
	boxed   atomic.Pointer[[chunkSamples]model.Value]
	bytes   int  // size of the values in boxed; guarded by Tree.samples, like full
	full    bool // the chunk was closed early because it reached maxChunkBytes
	usage   []shareUsage

	spareBoxed *[chunkSamples]model.Value // what boxed was before the chunk was recycled, emptied
}

// shareUsage counts one publisher's samples in a chunk. It is guarded by Tree.samples.
type shareUsage struct {
	share *Share
	count int
}

// Share is a publisher's quota: how many of its samples the ring keeps for slow readers, beyond the
// ring's minimum size. Above the quota the oldest chunks are dropped, whoever published them. A
// publisher without a Share may fill the ring.
type Share struct {
	limit atomic.Int64
	held  int64 // guarded by Tree.samples
}

// SampleCost is the approximate size of one sample in the ring, in bytes.
const SampleCost = 37

// Bound sets the quota.
func (s *Share) Bound(samples int64) { s.limit.Store(samples) }

// exceeded reports whether the publisher is above its quota.
func (s *Share) exceeded() bool {
	return s != nil && s.held > s.limit.Load() && !fault.Planted(fault.RingOfOneNeighbour)
}

// charge counts samples added to the chunk against their publisher's quota.
func (c *chunk) charge(share *Share, samples int) {
	if share == nil {
		return
	}
	share.held += int64(samples)
	for i := range c.usage {
		if c.usage[i].share == share {
			c.usage[i].count += samples
			return
		}
	}
	c.usage = append(c.usage, shareUsage{share, samples})
}

// release takes a chunk out of the ring's accounting, so that it can be reused.
func (r *ring) release(c *chunk) {
	r.bytes -= c.bytes
	for _, p := range c.usage {
		p.share.held -= int64(p.count)
	}
	clear(c.usage) // do not keep a removed mount alive
	c.usage = c.usage[:0]
}

// Memory limits for boxed values in the ring. A chunk is closed early at maxChunkBytes, and the
// oldest chunks are dropped while the total exceeds maxRingBytes. A reader lapped by this gets the
// latest value of each variable, as usual.
const (
	maxChunkBytes = 1 << 20
	maxRingBytes  = 4 << 20
)

// ring keeps the most recent samples in chunks: at least keepChunks, at most maxChunks, and in
// between those that are younger than keepFor and still needed by a reader. It is guarded by
// Tree.samples, but head is readable without the lock.
type ring struct {
	chunks    []*chunk
	head      atomic.Uint64 // position of the next sample
	keepFor   time.Duration
	maxChunks int
	bytes     int      // total size of boxed values
	spare     []*chunk // unused chunks, recycled so that writes stay in the CPU cache

	// surplus has the unused chunks beyond maxSpare, until the next garbage collection. A reader that
	// catches up frees hundreds at once, and they are needed again when it falls behind.
	surplus []weak.Pointer[chunk]
}

const (
	keepChunks = 16
	maxSpare   = 16
	holdFor    = 30 * time.Second // see Reader.Hold
)

// firstPosition is that of the first sample, so that 0 can mean none.
const firstPosition = 1

func (r *ring) oldest() uint64 {
	if len(r.chunks) == 0 {
		return r.head.Load()
	}
	return r.chunks[0].first
}

// writable returns the chunk to write to, starting a new one if the last is full. share is the
// publisher's quota, or nil.
func (r *ring) writable(now model.Time, wanted func() (first, held uint64), share *Share) *chunk {
	if n := len(r.chunks); n > 0 && r.chunks[n-1].filled.Load() < chunkSamples {
		return r.chunks[n-1]
	}
	drop := 0
	first, held := wanted()
	for ; r.bytes > maxRingBytes && drop < len(r.chunks); drop++ {
		r.release(r.chunks[drop])
	}
	for len(r.chunks)-drop >= keepChunks {
		old := r.chunks[drop]
		// A chunk may have taken long to fill. Its last samples are as new as the next chunk.
		end, filled := old.first+chunkSamples, r.chunks[drop+1].began
		stillWanted := time.Duration(now-old.began) < r.keepFor && end > first
		stillHeld := time.Duration(now-filled) < holdFor && end > held
		needed := stillWanted || stillHeld
		if needed && len(r.chunks)-drop < r.maxChunks && !share.exceeded() {
			break
		}
		r.release(old)
		drop++
	}
	if drop > 0 {
		for _, old := range r.chunks[:drop] {
			if old.first+chunkSamples <= first {
				r.recycle(old)
			}
		}
		n := copy(r.chunks, r.chunks[drop:])
		clear(r.chunks[n:])
		r.chunks = r.chunks[:n]
	}
	c := r.fresh()
	c.first, c.began = r.head.Load(), now
	r.chunks = append(r.chunks, c)
	return c
}

func (r *ring) recycle(c *chunk) {
	if c.spareBoxed = c.boxed.Swap(nil); c.spareBoxed != nil {
		clear(c.spareBoxed[:])
	}

	if len(r.spare) < maxSpare {
		r.spare = append(r.spare, c)
	} else {
		r.surplus = append(r.surplus, weak.Make(c))
	}
}

// recycled returns an unused chunk, or nil if there is none.
func (r *ring) recycled() (c *chunk) {
	if last := len(r.spare) - 1; last >= 0 {
		c, r.spare[last] = r.spare[last], nil
		r.spare = r.spare[:last]
	}
	for last := len(r.surplus) - 1; c == nil && last >= 0; last-- {
		c = r.surplus[last].Value()
		r.surplus = r.surplus[:last]
	}
	return c
}

// fresh returns an empty chunk. A recycled one needs only its qualities reset, since the other
// columns are written before they are read.
func (r *ring) fresh() *chunk {
	c := r.recycled()
	if c == nil {
		return &chunk{}
	}
	c.filled.Store(0)
	c.full, c.bytes = false, 0
	clear(c.quality[:])
	return c
}

// accountBoxed adds the size of a boxed value, and closes the chunk if that fills it. The remaining
// entries are padded, because positions are found by chunk number.
func (r *ring) accountBoxed(c *chunk, at int, size int) {
	if size <= 8 || fault.Planted(fault.RingOfAnyBytes) {
		return
	}
	c.bytes += size
	r.bytes += size
	if c.bytes < maxChunkBytes {
		return
	}
	for i := at + 1; i < chunkSamples; i++ {
		c.slots[i], c.quality[i] = NoSlot, flagNone
	}
	c.full = true
}

// footprint estimates a value's memory outside its slot. A table takes far more than its text.
func footprint(v model.Value) int {
	if v.Type() == model.TypeTable {
		return 6 * v.Size()
	}
	return v.Size()
}

// chunkAt returns the chunk that holds position, or nil if the position is outside the ring.
func (r *ring) chunkAt(position uint64) *chunk {
	if len(r.chunks) == 0 || position < r.chunks[0].first || position >= r.head.Load() {
		return nil
	}
	return r.chunks[(position-r.chunks[0].first)/chunkSamples]
}
