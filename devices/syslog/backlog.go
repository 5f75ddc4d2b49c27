package syslog

import (
	"net/netip"
	"slices"
	"sync"
)

// delivery is a batch of messages to be stored. done is called when all of them are stored or
// counted as lost; their bytes stay valid until then.
type delivery struct {
	messages []message
	done     func()
}

const (
	chunkBytes    = 64 << 10 // large enough for any datagram
	chunkMessages = 1000
	maxChunks     = 256                   // 16 MiB: two seconds at 100,000 messages a second
	spareChunks   = maxBytes / chunkBytes // enough to recycle the chunks of one batch
)

// backlog queues datagrams between the socket and the disk. When it is full, the socket is not
// read. Losses then happen in the kernel, which counts them, and the oldest messages survive, which
// show how an incident began.
type backlog struct {
	maxSize int           // maximum bytes per event
	ready   chan struct{} // capacity 1: datagrams are queued
	freed   chan struct{} // capacity 1: space was freed

	mu     sync.Mutex // guards the rest
	chunks []*chunk   // in order; the last one is being filled
	spare  []*chunk
	taken  []message // the result of the last take, reused
}

// chunk holds consecutive datagrams in one buffer. It has no pointer per datagram, or a full
// backlog would dominate the garbage collector's work.
type chunk struct {
	memory  []byte   // never reallocated, so that messages can point into it
	ends    []uint32 // end offset of each datagram in memory
	senders []senderRun
	done    func()
}

// senderRun gives the sender of a chunk's datagrams from index first up to the next entry.
type senderRun struct {
	first int
	from  netip.Addr
}

// messages appends the chunk's messages, split into pieces of at most maxSize bytes.
func (c *chunk) messages(to []message, maxSize int) []message {
	begin, senders := uint32(0), c.senders
	for i, end := range c.ends {
		if len(senders) > 1 && senders[1].first == i {
			senders = senders[1:]
		}
		text := c.memory[begin:end]
		var joined *split
		if len(text) > maxSize {
			joined = &split{}
		}
		for len(text) > 0 {
			n := cut(text, maxSize)
			to = append(to, message{text: text[:n:n], from: senders[0].from, split: joined})
			text = text[n:]
		}
		begin = end
	}
	return to
}

func newBacklog(maxSize int) *backlog {
	return &backlog{maxSize: maxSize, ready: make(chan struct{}, 1), freed: make(chan struct{}, 1)}
}

// put copies a datagram into the backlog. It blocks while that is full.
func (b *backlog) put(datagram []byte, from netip.Addr) {
	if len(datagram) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.full(len(datagram)) {
		if len(b.chunks) < maxChunks {
			b.chunks = append(b.chunks, b.newChunk())
			break
		}
		b.mu.Unlock()
		b.wake()
		<-b.freed
		b.mu.Lock()
	}
	c := b.chunks[len(b.chunks)-1]
	if n := len(c.senders); n == 0 || c.senders[n-1].from != from {
		c.senders = append(c.senders, senderRun{len(c.ends), from})
	}
	c.memory = append(c.memory, datagram...)
	c.ends = append(c.ends, uint32(len(c.memory)))
}

// full reports whether the current chunk lacks space for this many bytes.
func (b *backlog) full(bytes int) bool {
	if len(b.chunks) == 0 {
		return true
	}
	c := b.chunks[len(b.chunks)-1]
	return len(c.memory)+bytes > cap(c.memory) || len(c.ends) >= chunkMessages
}

func (b *backlog) newChunk() *chunk {
	if n := len(b.spare); n > 0 {
		c := b.spare[n-1]
		b.spare = b.spare[:n-1]
		return c
	}
	c := &chunk{memory: make([]byte, 0, chunkBytes)}
	c.done = func() { b.recycle(c) }
	return c
}

// wake signals that datagrams are queued.
func (b *backlog) wake() {
	select {
	case b.ready <- struct{}{}:
	default:
	}
}

// take removes the oldest chunk, if there is one. The next call reuses the slice of messages.
func (b *backlog) take() delivery {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.chunks) == 0 {
		return delivery{}
	}
	c := b.chunks[0]
	b.chunks = slices.Delete(b.chunks, 0, 1)
	if len(b.chunks) > 0 {
		b.wake()
	}
	select {
	case b.freed <- struct{}{}:
	default:
	}
	clear(b.taken)
	b.taken = c.messages(b.taken[:0], b.maxSize)
	return delivery{messages: b.taken, done: c.done}
}

// recycle keeps a chunk for reuse, once its messages are stored.
func (b *backlog) recycle(c *chunk) {
	c.memory = c.memory[:0]
	c.ends = c.ends[:0]
	c.senders = c.senders[:0]
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.spare) < spareChunks {
		b.spare = append(b.spare, c)
	}
}
