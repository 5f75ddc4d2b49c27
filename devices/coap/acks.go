package coap

import (
	"sync"
	"time"

	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/codes"
	"github.com/plgd-dev/go-coap/v3/message/pool"
	"github.com/plgd-dev/go-coap/v3/net/responsewriter"
	"github.com/plgd-dev/go-coap/v3/options/config"
	"github.com/plgd-dev/go-coap/v3/udp/client"
)

// acks delays the acknowledgement of a multi-block notification until its other blocks have been
// read and stored. There is one per connection.
//
// While a device with NSTART=1 waits for the acknowledgement, it sends no other confirmable message.
// Piggybacked responses still arrive, but a separate response (RFC 7252, 5.2.2) never would. So when
// a separate response is overdue, all held notifications are acknowledged.
type acks struct {
	tokens *client.MutexMap // serializes the handlers of messages with the same token

	mu       sync.Mutex // guards the rest
	conn     *client.Conn
	held     map[int32]heldAck // by message ID
	wait     time.Duration     // how long to wait for a separate response
	separate *time.Timer       // nil unless a separate response is expected
}

type heldAck struct {
	resource string
	arrived  time.Time
}

func newAcks(wait time.Duration) *acks {
	return &acks{tokens: client.NewMutexMap(), held: map[int32]heldAck{}, wait: wait}
}

// process handles a message as the library does, but does not acknowledge one that is held, or its
// retransmissions.
func (a *acks) process(m *pool.Message, conn *client.Conn, handle config.HandlerFunc[*client.Conn]) {
	// The library starts another reader when one is busy. The handler of an older notification could
	// then finish last, and cancel the follow-up of a newer one.
	defer a.tokens.Lock(string(m.Token())).Unlock()

	id := m.MessageID()
	conn.ProcessReceivedMessageWithHandler(m, func(w *responsewriter.ResponseWriter[*client.Conn], m *pool.Message) {
		handle(w, m)

		a.mu.Lock()
		defer a.mu.Unlock()
		if _, held := a.held[id]; held {
			w.Message().SetModified(false)
		}
	})
}

// monitor sees every message first, and notes whether a separate response is expected.
func (a *acks) monitor(conn *client.Conn, m *pool.Message) (drop bool, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.conn = conn

	isAck := m.Type() == message.Acknowledgement
	isResponse := m.Code() != codes.Empty && (isAck || !m.HasOption(message.Observe))
	switch {
	case isResponse && a.separate != nil:
		a.separate.Stop()
		a.separate = nil
	case isAck && !isResponse && a.separate == nil:
		a.separate = time.AfterFunc(a.wait, a.unblock)
	}
	return false, nil
}

// hold delays the acknowledgement of a confirmable notification. Its handler calls it.
func (a *acks) hold(id int32, resource string, arrived time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.held[id] = heldAck{resource, arrived}
	if a.separate != nil {
		a.separate.Reset(a.wait)
	}
}

func (a *acks) holds(resource string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, h := range a.held {
		if h.resource == resource {
			return true
		}
	}
	return false
}

// release acknowledges the notifications of a resource that arrived up to a time. This includes
// those that a newer one has superseded, whose blocks can no longer be read.
func (a *acks) release(resource string, until time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for id, h := range a.held {
		if h.resource == resource && !h.arrived.After(until) {
			a.send(id)
		}
	}
}

// unblock acknowledges everything, so that the device can send a separate response.
func (a *acks) unblock() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.separate == nil || len(a.held) == 0 {
		return
	}

	a.wait = 0 // repeated waits would add up to the timeout of a poll
	for id := range a.held {
		a.send(id)
	}
}

// send acknowledges a held message. The caller holds mu.
func (a *acks) send(id int32) {
	delete(a.held, id)

	m := a.conn.AcquireMessage(a.conn.Context())
	defer a.conn.ReleaseMessage(m)
	m.SetType(message.Acknowledgement)
	m.SetCode(codes.Empty)
	m.SetMessageID(id)
	_ = a.conn.Session().WriteMessage(m) // if it is lost, the library answers the retransmission
}
