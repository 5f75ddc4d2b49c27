package syslog

import (
	"net/netip"
	"slices"
	"sync"
)

// delivery is messages that wait for being kept. done is called when all of them are, or are counted as lost; until then their texts stay what they are.
type delivery struct {
	messages []message
	done     func()
}

const (
	chunkBytes    = 64 << 10 // a datagram always fits
	chunkMessages = 1000
	maxChunks     = 256                   // 16 MiB: two seconds of 100,000 messages each
	spareChunks   = maxBytes / chunkBytes // what is kept at once comes back at once
)

// backlog holds datagrams between the socket and the disk. When it is full nothing more is taken from the socket, so that what is lost is lost in the kernel,
// which counts it, and the oldest messages are kept: they tell how the trouble began.
type backlog struct {
	most  int           // bytes of one event
	ready chan struct{} // capacity 1: there is something
	room  chan struct{} // capacity 1: something was taken

	mu     sync.Mutex // guards the rest
	chunks []*chunk   // in order; the last one is being filled
	spare  []*chunk
	taken  []message // last
}

// chunk is datagrams that lie behind each other in one piece of memory. While it waits it has no pointers for each of them: a full backlog would be most of what the
// collector of garbage has to go through.
type chunk struct {
	memory  []byte   // never grows, so that the texts of messages stay where they are
	ends    []uint32 // of each datagram, in memory
	senders []sentBy
	done    func()
}

// sentBy is who has sent the datagrams of a chunk from one on, until the next sender.
type sentBy struct {
	first int
	from  netip.Addr
}

// messages appends those of the chunk, of so many bytes at most.
func (c *chunk) messages(to []message, most int) []message {
	begin, senders := uint32(0), c.senders
	for i, end := range c.ends {
		if len(senders) > 1 && senders[1].first == i {
			senders = senders[1:]
		}
		text := c.memory[begin:end]
		var joined *split
		if len(text) > most {
			joined = &split{}
		}
		for len(text) > 0 {
			n := cut(text, most)
			to = append(to, message{text: text[:n:n], from: senders[0].from, split: joined})
			text = text[n:]
		}
		begin = end
	}
	return to
}

func newBacklog(most int) *backlog {
	return &backlog{most: most, ready: make(chan struct{}, 1), room: make(chan struct{}, 1)}
}

// put copies a datagram. It waits while there is no room.
func (b *backlog) put(datagram []byte, from netip.Addr) {
	if len(datagram) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.full(len(datagram)) {
		if len(b.chunks) < maxChunks {
			b.chunks = append(b.chunks, b.fresh())
			break
		}
		b.mu.Unlock()
		b.wake()
		<-b.room
		b.mu.Lock()
	}
	c := b.chunks[len(b.chunks)-1]
	if n := len(c.senders); n == 0 || c.senders[n-1].from != from {
		c.senders = append(c.senders, sentBy{len(c.ends), from})
	}
	c.memory = append(c.memory, datagram...)
	c.ends = append(c.ends, uint32(len(c.memory)))
}

// full says whether the chunk that is being filled has no room for so many bytes.
func (b *backlog) full(bytes int) bool {
	if len(b.chunks) == 0 {
		return true
	}
	c := b.chunks[len(b.chunks)-1]
	return len(c.memory)+bytes > cap(c.memory) || len(c.ends) >= chunkMessages
}

func (b *backlog) fresh() *chunk {
	if n := len(b.spare); n > 0 {
		c := b.spare[n-1]
		b.spare = b.spare[:n-1]
		return c
	}
	c := &chunk{memory: make([]byte, 0, chunkBytes)}
	c.done = func() { b.giveBack(c) }
	return c
}

// wake says that something was put.
func (b *backlog) wake() {
	select {
	case b.ready <- struct{}{}:
	default:
	}
}

// take is the oldest datagrams, none where there are none. The list of their messages is used again by the next call.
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
	case b.room <- struct{}{}:
	default:
	}
	clear(b.taken)
	b.taken = c.messages(b.taken[:0], b.most)
	return delivery{messages: b.taken, done: c.done}
}

func (b *backlog) giveBack(c *chunk) {
	c.memory, c.ends, c.senders = c.memory[:0], c.ends[:0], c.senders[:0]
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.spare) < spareChunks {
		b.spare = append(b.spare, c)
	}
}
