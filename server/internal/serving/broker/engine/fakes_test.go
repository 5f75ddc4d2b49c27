package engine

import (
	"bufio"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"banyan/model"
)

// mode is how a fake behaves. It "works" at first.
type mode struct {
	mu      sync.Mutex // guards the rest
	name    string
	changed signal
}

func (m *mode) set(name string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.name = name
	m.changed.raise()
}

func (m *mode) is(name string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.name == name
}

// pass waits while the fake "stalls", and returns an error if it "fails".
func (m *mode) pass() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.name == "stalls" {
		m.changed.wait(&m.mu, nil)
	}
	if m.name == "fails" {
		return errors.New("input/output error")
	}
	return nil
}

// record is a list that goroutines add to.
type record struct {
	mu    sync.Mutex // guards items
	items []string
}

func (r *record) add(item string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.items = append(r.items, item)
}

// take removes up to n items.
func (r *record) take(n int) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	taken := r.items[:min(n, len(r.items))]
	r.items = r.items[len(taken):]
	return strings.Join(taken, " ")
}

type fakeDisk struct {
	mode
	stored Stored
}

func (d *fakeDisk) Load(context.Context) (Stored, error) { return d.stored, nil }

func (d *fakeDisk) WantsSnapshot() bool { return d.is("compacts") }

func (d *fakeDisk) Write(_ context.Context, changes []byte, whole bool) error {
	if err := d.pass(); err != nil {
		return err
	}
	if whole {
		d.stored.Changes = nil
	}
	d.stored.Changes = append(d.stored.Changes, changes...)
	return nil
}

func (d *fakeDisk) CheckSpace() error {
	if d.is("fills") {
		return model.Errorf(model.KindExhausted, "the disk is full")
	}
	return nil
}

// fakeApp is the application. It treats the topics "denied", "reading", "call" and "feed" specially.
type fakeApp struct {
	history mode // stores each "reading"
	revoked mode // is a user or a topic
	took    record
}

type fakeClient struct {
	*fakeApp
	user string
}

func (c fakeClient) check(names ...string) error {
	if slices.Contains(names, "denied") || slices.ContainsFunc(names, c.revoked.is) {
		return model.Errorf(model.KindDenied, "the user does not have the right that this needs")
	}
	return nil
}

func (c fakeClient) Identity() (owner, user string)         { return c.user, c.user }
func (c fakeClient) Valid() bool                            { return c.check(c.user) == nil }
func (c fakeClient) CheckWill(topic string, _ []byte) error { return c.check(c.user, topic) }
func (c fakeClient) MayReceive(topic string) bool           { return c.check(c.user, topic) == nil }

func (c fakeClient) Publish(_ context.Context, m Message, _ bool) Result {
	c.took.add(string(m.Payload))
	if m.Replayed {
		c.took.add("(replayed)")
	}
	switch m.Topic {
	case "reading":
		return Result{Relay: true, Stored: func(context.Context) error { return c.history.pass() }}
	case "call":
		return Result{Reply: []byte("done")}
	}
	return Result{Relay: true, Err: c.check(m.Topic)}
}

func (c fakeClient) Subscribe(ctx context.Context, s *Subscription) error {
	if s.Filter == "feed" { // it counts to 3
		s.Go(ctx, func(ctx context.Context) error {
			for n, _ := strconv.Atoi(s.Position()); n < 3 && s.Wait(ctx) == nil; n++ {
				next := strconv.Itoa(n + 1)
				s.Send(Outgoing{Message: Message{Topic: "feed", Payload: []byte(next)}, Position: next})
			}
			return nil
		})
	}
	return c.check(s.Filter)
}

func (fakeClient) Connected(Message) {}

func (c fakeClient) Disconnected(_ bool, will *Message) {
	if will != nil {
		c.took.add(string(will.Payload))
	}
}

// pipes is a listener in memory.
type pipes struct {
	dialled chan net.Conn
	closed  chan struct{}
}

func (*pipes) Addr() net.Addr { return &net.TCPAddr{} }

func (p *pipes) Close() error {
	close(p.closed)
	return nil
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-p.dialled:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// peer is the client's end of a connection.
type peer struct {
	mode     // if it stalls, it stops reading after the next packet
	socket   net.Conn
	version  byte
	sending  chan []byte
	received record
}

func (p *pipes) dial(version byte) *peer {
	near, far := net.Pipe()
	p.dialled <- far
	c := &peer{socket: near, version: version, sending: make(chan []byte, 16)}
	go func() {
		for data := range c.sending {
			_, _ = near.Write(data) // the reader reports the end
		}
	}()
	go func() {
		defer c.received.add("closed")
		for r := bufio.NewReader(near); c.pass() == nil; {
			text, err := decode(version, r)
			if err != nil {
				return
			}
			c.received.add(text)
		}
	}()
	return c
}

func (c *peer) drop() {
	c.set("fails")
	close(c.sending)
	_ = c.socket.Close()
}
