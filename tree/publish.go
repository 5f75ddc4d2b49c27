package tree

import (
	"math/bits"

	"banyan/model"
)

// Batch holds samples to publish, by column. Scalars go in Bits; a value that does not fit in 64
// bits goes in Boxed at the same index. Owner, Quality and Boxed may be nil, meaning published now,
// all good and all scalars. A Batch may be reused after Publish.
type Batch struct {
	Slots   []Slot
	Bits    []uint64
	Source  []model.Time
	Owner   []model.Time
	Quality []uint16 // model.Quality.Code; NoValue may be added
	Boxed   []model.Value
	Of      *Share // the publisher's ring quota; nil for unlimited
}

// NoValue is a flag in the quality code of a Batch or Run. It means that the sample has no value.
const NoValue = flagNone

// Reset empties the batch and keeps its memory.
func (b *Batch) Reset() {
	clear(b.Boxed)
	*b = Batch{b.Slots[:0], b.Bits[:0], b.Source[:0], b.Owner[:0], b.Quality[:0], b.Boxed[:0], b.Of}
}

// Add appends one sample. Do not mix it with filling the columns directly.
func (b *Batch) Add(slot Slot, sample model.Sample) {
	code := sample.Quality.Code()
	if sample.Value.IsNone() {
		code |= flagNone
	}
	b.Slots = append(b.Slots, slot)
	b.Bits = append(b.Bits, sample.Value.Bits())
	b.Source = append(b.Source, sample.Source)
	b.Owner = append(b.Owner, sample.Owner)
	b.Quality = append(b.Quality, code)
	if b.Boxed != nil || !sample.Value.Type().IsScalar() {
		for len(b.Boxed) < len(b.Slots)-1 {
			b.Boxed = append(b.Boxed, model.Value{})
		}
		b.Boxed = append(b.Boxed, sample.Value)
	}
}

// Publish stores the batch's samples in their slots and appends them to the ring in order, without
// any path lookup. Unallocated slots are skipped. It returns the ring's new head.
func (t *Tree) Publish(b *Batch) uint64 {
	now := t.now()
	t.samples.Lock()
	t.publish(b, now)
	head := t.ring.head.Load()
	t.samples.Unlock()
	t.wakeReaders()
	return head
}

// publish is Publish for a caller that holds Tree.samples, and wakes the readers afterwards.
func (t *Tree) publish(b *Batch, now model.Time) {
	limit := t.slots.next
	done := 0
	for done < len(b.Slots) {
		c := t.ring.writable(now, t.oldestNeeded, b.Of)
		before := c.filled.Load()
		done += t.fill(c, b, done, limit, now)
		c.charge(b.Of, int(c.filled.Load()-before))
		t.ring.head.Store(c.first + uint64(c.filled.Load()))
	}
	watchers := t.watchersToWake
	t.watchersToWake = t.watchersToWake[:0]
	for _, w := range watchers {
		w.wake()
	}
}

// fill copies samples from b, starting at index done, into their slots and the chunk until either
// runs out. It returns how many it consumed.
func (t *Tree) fill(c *chunk, b *Batch, done int, limit Slot, now model.Time) int {
	at := int(c.filled.Load())
	i := done
	for i < len(b.Slots) && at < chunkSamples {
		if n := t.contiguous(b.Slots[i:], min(limit, b.Slots[i]+Slot(chunkSamples-at))); n >= minContiguous {
			t.fillContiguous(c, b, i, at, n, now)
			i, at = i+n, at+n
			continue
		}
		slot := b.Slots[i]
		i++
		if slot >= limit {
			continue
		}
		from, owner, code := i-1, now, uint16(0)
		if len(b.Owner) > from && b.Owner[from] != 0 {
			owner = b.Owner[from]
		}
		if len(b.Quality) > from {
			code = b.Quality[from]
		}
		position := c.first + uint64(at)
		p, s := t.slots.pages[slot>>pageBits], slot&pageMask
		p.bits[s] = b.Bits[from]
		p.source[s] = b.Source[from]
		p.owner[s] = owner
		p.received[s] = now
		p.version[s] = position + 1
		p.quality[s] = code
		p.newest = position + 1
		c.slots[at] = slot
		c.bits[at] = b.Bits[from]
		c.source[at] = b.Source[from]
		c.owner[at] = owner
		c.quality[at] = code
		if !p.kind[s].IsScalar() {
			value := model.Value{}
			if len(b.Boxed) > from {
				value = b.Boxed[from]
			}
			t.box(p, c, uint32(s), at, value)
		}
		if p.watched[s/64]&(1<<(s%64)) != 0 {
			t.notifyWatchers(slot, position)
		}
		at++
		if c.full {
			at = chunkSamples
		}
	}
	c.filled.Store(int32(at))
	return i - done
}

// minContiguous is the number of samples from which copying whole columns pays off.
const minContiguous = 8

// contiguous counts the leading slots that are consecutive, below end, in one page, scalar and
// unwatched. That covers nearly everything a busy device or link publishes.
func (t *Tree) contiguous(slots []Slot, end Slot) int {
	first := slots[0]
	if first >= end || len(slots) < minContiguous || slots[minContiguous-1] != first+minContiguous-1 {
		return 0
	}
	p, s := t.slots.page(first)
	n := min(len(slots), int(end-first), pageSlots-int(s))
	kinds := p.kind[s:][:n]
	for i := 0; i < n; { // by words of the bitmap of watched slots
		at := s + uint32(i)
		if watched := p.watched[at/64] >> (at % 64); watched != 0 {
			n = min(n, i+bits.TrailingZeros64(watched))
		}
		for stop := min(n, i+64-int(at%64)); i < stop; i++ {
			if slots[i] != first+Slot(i) || !kinds[i].IsScalar() {
				return i
			}
		}
	}
	return n
}

// fillContiguous copies n samples of b, from index i, into their consecutive slots and into the
// chunk at index at.
func (t *Tree) fillContiguous(c *chunk, b *Batch, i, at, n int, now model.Time) {
	p, s := t.slots.page(b.Slots[i])
	copy(c.slots[at:at+n], b.Slots[i:])
	copy(c.bits[at:at+n], b.Bits[i:])
	copy(p.bits[s:int(s)+n], b.Bits[i:])
	copy(c.source[at:at+n], b.Source[i:])
	copy(p.source[s:int(s)+n], b.Source[i:])
	owner := c.owner[at : at+n]
	known := copy(owner, b.Owner[min(i, len(b.Owner)):])
	for j, given := range owner {
		if j >= known || given == 0 {
			owner[j] = now
		}
	}
	copy(p.owner[s:], owner)
	quality := c.quality[at : at+n]
	copy(quality, b.Quality[min(i, len(b.Quality)):]) // the remainder is 0, which means good
	copy(p.quality[s:], quality)
	received, version := p.received[s:int(s)+n], p.version[s:int(s)+n]
	position := c.first + uint64(at)
	for j := range received {
		received[j], version[j] = now, position+uint64(j)+1
	}
	p.newest = position + uint64(n)
}

// box stores a value that does not fit in 64 bits, for both its slot and its ring entry. A value of
// the wrong type is stored as no value.
func (t *Tree) box(p *page, c *chunk, s uint32, at int, value model.Value) {
	if value.Type() != p.kind[s] {
		value = model.Value{}
		p.quality[s] |= flagNone
		c.quality[at] |= flagNone
	}
	if p.boxed == nil {
		p.boxed = new([pageSlots]model.Value)
	}
	p.boxed[s] = value
	boxed := c.boxed.Load()
	if boxed == nil {
		if boxed = c.spareBoxed; boxed == nil {
			boxed = new([chunkSamples]model.Value)
		}
		c.boxed.Store(boxed)
	}
	boxed[at] = value
	t.ring.accountBoxed(c, at, footprint(value))
}

// Restore puts a sample from before a restart into its slot without publishing it. It reads as
// stale since receivedAt until its owner publishes again. A slot that has been published since the
// start is left alone.
func (t *Tree) Restore(slot Slot, sample model.Sample, receivedAt model.Time) {
	t.samples.Lock()
	defer t.samples.Unlock()
	if slot >= t.slots.next {
		return
	}
	p, s := t.slots.page(slot)
	if p.version[s] != 0 || sample.Value.IsNone() || sample.Value.Type() != p.kind[s] {
		return
	}
	p.bits[s] = sample.Value.Bits()
	p.quality[s] = sample.Quality.Code()
	p.source[s] = sample.Source
	p.owner[s] = sample.Owner
	p.received[s] = receivedAt
	if !p.kind[s].IsScalar() {
		if p.boxed == nil {
			p.boxed = new([pageSlots]model.Value)
		}
		p.boxed[s] = sample.Value
	}
}
