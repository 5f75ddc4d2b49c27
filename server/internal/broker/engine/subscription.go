package engine

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	"banyan/model"

	mochi "github.com/mochi-mqtt/server/v2"
	"github.com/mochi-mqtt/server/v2/packets"
)

// Subscription is one topic filter of one connection. What the application sends to it goes to that
// client alone, in order, and waits for a slow client instead of being dropped.
type Subscription struct {
	Filter string
	// Current is whether the client wants the current state first.
	Current bool

	conn       *conn
	qos        byte
	identifier int
	position   atomic.Value // a string
	confirmed  chan struct{}
	confirm    func()
	stop       context.CancelFunc
}

// Outgoing is a message for a subscription.
type Outgoing struct {
	Message
	// Current marks the state at the time of subscribing, by the retain flag.
	Current bool
	// Position becomes the subscription's position once the client has acknowledged the message.
	Position string
}

// Position is the last position that was set or acknowledged, also by an earlier connection of a
// persistent session. At QoS 0 it is always empty.
func (s *Subscription) Position() string {
	position, _ := s.position.Load().(string)
	return position
}

// SetPosition sets where a subscription has begun.
func (s *Subscription) SetPosition(position string) {
	if s.qos > 0 {
		s.position.Store(position)
	}
}

// Go runs a source of messages with the context that Subscribe was given. If it fails, the client is
// disconnected with the reason: MQTT has no way to end one subscription.
func (s *Subscription) Go(ctx context.Context, feed func() error) {
	s.conn.feeds.Go(func() {
		if err := feed(); err != nil && ctx.Err() == nil {
			code := codeOf(err)
			s.conn.disconnect(code, fmt.Sprintf("subscription to %.200q: %s", s.Filter, code.Reason))
		}
	})
}

// Wait returns once the client can take another message. Check rights after it, not before.
func (s *Subscription) Wait(ctx context.Context) error {
	select {
	case <-s.confirmed:
	case <-ctx.Done():
	}
	c := s.conn
	c.await(ctx.Done(), func() bool { return len(c.out) < writeChunk && len(c.held) == 0 })
	return ctx.Err()
}

// Send queues a message. Call Wait first.
func (s *Subscription) Send(m Outgoing) error {
	c := s.conn
	pk := packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Publish, Qos: s.qos, Retain: m.Current}, TopicName: m.Topic, Payload: m.Payload}
	if s.identifier > 0 {
		pk.Properties.SubscriptionIdentifier = []int{s.identifier}
	}
	if s.qos > 0 {
		id, err := c.client.NextPacketID()
		if err != nil {
			return err
		}
		if pk.PacketID = uint16(id); m.Position != "" {
			c.whenAcknowledged(pk.PacketID, func() { s.position.Store(m.Position) })
		}
	}
	err := c.client.WritePacket(pk)
	if errors.Is(err, packets.ErrPacketTooLarge) { // for the client's own limit: MQTT-3.1.2-25
		c.server.dropped.Add(1)
		return nil
	}
	if errors.Is(err, mochi.ErrConnectionClosed) {
		c.end()
		return net.ErrClosed
	}
	return err
}

func (c *conn) whenAcknowledged(id uint16, notify func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.onAck == nil {
		c.onAck = map[uint16]func(){}
	}
	c.onAck[id] = notify
}

// OnSubscribed runs before the SUBACK, whose reason codes it may still change.
func (h *hooks) OnSubscribed(cl *mochi.Client, pk packets.Packet, codes []byte) {
	c := connOf(cl)
	for i := range pk.Filters {
		sub := &pk.Filters[i]
		if codes[i] >= packets.ErrUnspecifiedError.Code {
			continue
		}
		err := c.subscribe(sub, "")
		if err == nil {
			continue
		}
		h.s.refused.Add(1)
		c.note(fmt.Sprintf("subscribe to %.200q: %v", sub.Filter, err))
		h.s.mochi.Topics.Unsubscribe(sub.Filter, cl.ID)
		cl.State.Subscriptions.Delete(sub.Filter)
		switch codes[i] = codeOf(err).Code; {
		case pk.ProtocolVersion < 5:
			codes[i] = packets.ErrUnspecifiedError.Code
		case mochi.IsSharedFilter(sub.Filter):
			codes[i] = packets.ErrSharedSubscriptionsNotSupported.Code
		case model.KindOf(err) == model.KindInvalid:
			codes[i] = packets.ErrTopicFilterInvalid.Code
		}
	}
}

// OnUnsubscribe implements mochi.Hook.
func (h *hooks) OnUnsubscribe(cl *mochi.Client, pk packets.Packet) packets.Packet {
	for i := range pk.Filters {
		connOf(cl).unsubscribe(pk.Filters[i].Filter)
	}
	return pk
}

func (c *conn) subscribe(sub *packets.Subscription, position string) error {
	if old := c.subscriptions[sub.Filter]; old != nil {
		position = old.Position() // many clients subscribe again after every reconnect
	}
	existed := c.unsubscribe(sub.Filter)
	switch {
	case strings.HasPrefix(sub.Filter, "$"):
		return model.Errorf(model.KindUnsupported, "$SYS topics and shared subscriptions are not supported")
	case len(c.subscriptions) >= maxSubscriptions:
		return model.Errorf(model.KindExhausted, "a client has at most %d subscriptions", maxSubscriptions)
	}
	ctx, stop := context.WithCancel(c.lifetime())
	s := &Subscription{
		Filter: sub.Filter, Current: sub.RetainHandling == 0 || sub.RetainHandling == 1 && !existed,
		conn: c, qos: min(sub.Qos, 1), identifier: sub.Identifier, confirmed: make(chan struct{}), stop: stop,
	}
	s.confirm = sync.OnceFunc(func() { close(s.confirmed) })
	s.SetPosition(position)
	if err := c.app.Subscribe(ctx, s); err != nil {
		stop()
		return err
	}
	if c.subscriptions == nil {
		c.subscriptions = map[string]*Subscription{}
	}
	c.subscriptions[sub.Filter] = s
	return nil
}

func (c *conn) unsubscribe(filter string) (existed bool) {
	s, existed := c.subscriptions[filter]
	if existed {
		s.stop()
		delete(c.subscriptions, filter)
	}
	return existed
}

func (c *conn) startFeeds() {
	for _, s := range c.subscriptions {
		s.confirm()
	}
}
