package peering

import (
	"sync"

	"banyan/model"
	"banyan/proto"
)

// ackBox holds the newest acknowledgement of a session until the session's goroutine reads it, just
// before it builds the next frame. Most acknowledgements do not change what may be sent, so they do
// not wake that goroutine.
type ackBox struct {
	mu      sync.Mutex
	newest  proto.Ack
	at      model.Time // when newest arrived
	unread  bool       // newest has not been read yet
	awaited bool       // the sender is blocked until an acknowledgement arrives
}

// put stores an acknowledgement and reports whether to wake the session: its send window is full,
// or the consumer has received more definitions.
func (b *ackBox) put(ack proto.Ack, now model.Time) (wakes bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	wakes = b.awaited || ack.Changes != b.newest.Changes
	b.newest = ack
	b.at = now
	b.unread = true
	b.awaited = false
	return wakes
}

// take returns the newest acknowledgement, if one arrived since the last call.
func (b *ackBox) take() (ack proto.Ack, at model.Time, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	ok, b.unread = b.unread, false
	return b.newest, b.at, ok
}

// await requests a wake-up on the next acknowledgement. It returns false if one is already waiting.
func (b *ackBox) await() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.awaited = !b.unread
	return b.awaited
}
