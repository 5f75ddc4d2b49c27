package engine

import (
	"context"

	"banyan/server/internal/serving/broker/packet"
	"banyan/server/internal/serving/broker/sessions"
)

// Subscription is one topic filter of one connection. What the application sends to it goes to that
// client alone, in order, and waits for a slow client instead of being dropped.
type Subscription struct {
	Filter string // without the prefix of a shared subscription
	Shared bool
	// Current is whether the client wants the current state first.
	Current bool

	conn  *conn
	asked packet.Subscription
	stops []context.CancelFunc // of its feeds, which most subscriptions lack; for the goroutine that reads

	// Guarded by Server.mu.
	position string
	removed  bool
	unmarks  map[string]*sessions.Message // by key: the message whose acknowledgement removes that mark
}

// Outgoing is a message for a subscription.
type Outgoing struct {
	Message
	// Current marks the state at the time of subscribing, by the retain flag.
	Current bool
	// Position becomes the subscription's position once the client has acknowledged the message.
	Position string
	// Mark is stored under Key before the message is sent. If it is empty, the key is removed once the
	// client has acknowledged the message.
	Key, Mark string
}

// Marks returns the stored marks, also those of an earlier connection. At QoS 0 there are none.
func (s *Subscription) Marks() (marks map[string]string) {
	s.conn.locked(func() { marks = s.conn.session.Marks(s.asked.Filter) })
	return marks
}

// mark sets a mark, or prepares its removal if value is empty. It returns the function to call when
// the client acknowledges m, or nil. The caller holds Server.mu.
func (s *Subscription) mark(m *sessions.Message, key, value string) (acknowledged func()) {
	if value != "" {
		delete(s.unmarks, key)
		s.conn.session.SetMark(s.asked.Filter, key, value)
		return nil
	}

	if s.unmarks == nil {
		s.unmarks = map[string]*sessions.Message{}
	}
	s.unmarks[key] = m
	return func() {
		if s.unmarks[key] == m && !s.removed {
			delete(s.unmarks, key)
			s.conn.session.SetMark(s.asked.Filter, key, "")
		}
	}
}

// Position is the last position that was set or acknowledged, also by an earlier connection of a
// persistent session. At QoS 0 it is always empty.
func (s *Subscription) Position() (position string) {
	s.conn.locked(func() { position = s.position })
	return position
}

// SetPosition sets where a subscription has begun.
func (s *Subscription) SetPosition(position string) { s.conn.ifOpen(func() { s.advance(position) }) }

func (s *Subscription) advance(position string) {
	if s.asked.Options.QoS() > 0 && !s.removed {
		s.position = position
		s.conn.session.SetCursor(s.asked.Filter, position)
	}
}

// Go runs a source of messages until the subscription ends. Only Subscribe may call it, with its context.
// If the source fails, the client is disconnected with the reason: MQTT has no way to end one subscription.
func (s *Subscription) Go(ctx context.Context, feed func(context.Context) error) {
	ctx, stop := context.WithCancel(ctx)
	s.stops = append(s.stops, stop)
	s.conn.feeds.Go(func() {
		if err := feed(ctx); err != nil && ctx.Err() == nil {
			why := reasonOf(err, packet.BadFilter)
			s.conn.disconnect(packet.Failf(why.Code, "subscription to %.200q: %s", s.Filter, why.Text))
		}
	})
}

// Wait returns once the client can take another message. Check rights after it, not before.
func (s *Subscription) Wait(ctx context.Context) error {
	c := s.conn
	c.locked(func() {
		for ctx.Err() == nil && (!c.canDeliver() || !c.session.TakesMore(c.window)) {
			c.progress.wait(&c.server.mu, ctx.Done())
		}
	})
	return ctx.Err()
}

// Send queues a message, unless the subscription has ended. Call Wait first.
func (s *Subscription) Send(out Outgoing) {
	m := &sessions.Message{Topic: out.Topic, Payload: out.Payload, QoS: min(s.asked.Options.QoS(), 1), Retain: out.Current}
	var acknowledged func()
	if position := out.Position; position != "" {
		acknowledged = func() { s.advance(position) }
	}
	s.conn.ifOpen(func() {
		if s.removed {
			return
		}
		if out.Key != "" && m.QoS > 0 {
			acknowledged = s.mark(m, out.Key, out.Mark)
		}
		s.conn.session.Send(m, s.asked.ID, acknowledged)
	})
}
