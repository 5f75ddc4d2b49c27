package sessions

import (
	"cmp"
	"fmt"
	"slices"

	"banyan/server/internal/serving/broker/packet"
)

// Wants reports whether a topic has any subscription, so that a message on it is worth copying.
func (st *State) Wants(topic string) (found bool) {
	st.filters.filtersOf(topic, func(*subscribers) { found = true })
	return found || st.awaitsEnd(topic)
}

// awaitsEnd reports whether an ended session whose end is not yet on disk subscribed to a topic. A
// crash would restore that session without the messages published since its end. So those messages
// are not acknowledged until the end is stored.
func (st *State) awaitsEnd(topic string) (found bool) {
	for i := range st.ending {
		if filters := &st.ending[i]; filters.below != nil {
			filters.filtersOf(topic, func(*struct{}) { found = true })
		}
	}
	return found
}

// HasReceiver reports whether a connected client would get a message on a topic.
func (st *State) HasReceiver(topic string) bool { return len(st.Receivers(topic)) > 0 }

// Receiver is a subscription of a connected client.
type Receiver struct {
	Rights Rights
	Filter string // without the name of a shared subscription
}

// Receivers returns the subscriptions with which connected clients would get a message on a topic.
func (st *State) Receivers(topic string) (found []Receiver) {
	add := func(sub *subscription) {
		if s := sub.session; s.conn != nil && s.Rights.MayReceive(topic) {
			_, filter, _ := packet.SplitShared(sub.Filter)
			found = append(found, Receiver{s.Rights, filter})
		}
	}
	st.filters.filtersOf(topic, func(all *subscribers) {
		for sub := range all.single {
			add(sub)
		}
		for _, g := range all.groups {
			for _, sub := range g.members {
				add(sub)
			}
		}
	})
	return found
}

// Publish retains a message and queues it for its subscribers, or does neither. from is nil for the
// node. It returns the position that must be on disk before the message is acknowledged.
func (st *State) Publish(m *Message, from *Session) (Position, error) {
	if m.Retain {
		if err := st.checkRetain(m); err != nil {
			return 0, err
		}
	}
	deliveries := st.match(m, from)
	persisted := m.Retain || slices.ContainsFunc(deliveries, (*delivery).stored) || st.awaitsEnd(m.Topic)
	durable := persisted && m.QoS > 0 && !m.Transient
	if durable && st.Unwritable != nil {
		return 0, st.Unwritable
	}

	st.route(m, deliveries)
	if !durable {
		return 0, nil
	}
	return st.Position(), nil
}

// match returns one delivery for each session, however many of its filters match (MQTT-3.3.4-2), and
// one for each group. The result is valid until the next call.
func (st *State) match(m *Message, from *Session) []*delivery {
	found := st.matched[:0]
	st.filters.filtersOf(m.Topic, func(all *subscribers) {
		for sub := range all.single {
			switch s := sub.session; {
			case s == from && sub.Options&packet.NoLocal != 0:
			case s.matched != nil:
				s.matched.include(sub)
			case s.Rights.MayReceive(m.Topic):
				s.matched = sub.newDelivery(m)
				found = append(found, s.matched)
			}
		}
		for _, g := range all.groups {
			if member := g.choose(m.Topic); member != nil {
				found = append(found, member.newDelivery(m))
			}
		}
	})
	for _, d := range found {
		d.to.matched = nil
	}
	st.matched = found
	return found
}

func (sub *subscription) newDelivery(m *Message) *delivery {
	d := &delivery{message: m, to: sub.session}
	d.include(sub)
	if sub.shared {
		d.group = sub.Filter
	}
	return d
}

// include merges the QoS, retain option and identifier of a matching subscription into a delivery.
func (d *delivery) include(sub *subscription) {
	d.qos = max(d.qos, min(d.message.QoS, sub.Options.QoS()))
	d.retain = d.retain || d.message.Retain && sub.Options&packet.RetainAsPublished != 0
	if sub.ID != 0 {
		d.identifiers += string(packet.AppendNumber(nil, packet.SubscriptionID, sub.ID))
	}
}

// route retains a message if it asks for that, queues its deliveries, and enforces the queue limits.
func (st *State) route(m *Message, deliveries []*delivery) {
	if m.Retain {
		st.retain(m)
	}
	var overfull []*Session
	for _, d := range deliveries {
		if d.qos == 0 && d.to.conn == nil {
			continue
		}
		if d.to.full() {
			overfull = append(overfull, d.to)
		}
		d.to.enqueue(d)
	}
	clear(deliveries)

	// Ending a session publishes its will, which comes back here.
	for _, s := range overfull {
		for s.backlog() > st.cfg.MaxQueued {
			s.overflow(fmt.Sprintf("more than %d messages waited for it, which is the broker's max_queued", st.cfg.MaxQueued))
		}
	}
	st.limitBytes()
}

func (st *State) limitBytes() {
	for st.counts.QueuedBytes > st.cfg.MaxQueuedBytes {
		st.largest().overflow(fmt.Sprintf("it had the largest queue when the broker's max_queued_bytes of %d was reached", st.cfg.MaxQueuedBytes))
	}

	memory := st.memory()
	allowed := max(memory-st.retainedBytes, memory/4) // retained messages must not stop all delivery
	for st.counts.QueuedBytes > allowed {
		st.largest().overflow(fmt.Sprintf("it had the largest queue when the %d MiB that the node's memory limit leaves for queues were used up (fit_memory)", allowed>>20))
	}
}

// overflow disconnects a client with too long a queue. Its session goes on if dropping the messages at
// QoS 0 has made that shorter.
func (s *Session) overflow(why string) {
	if s.conn != nil && s.Persistent() {
		before := s.waiting()
		if dropped := s.dropVolatile(); s.waiting() < before {
			s.reportDropped(dropped, "it was disconnected, and lost those at QoS 0, because "+why)
			s.conn.End(packet.Failf(packet.QuotaExceeded, "the client is too slow: %s", why))
			return
		}
	}
	s.end(packet.QuotaExceeded, why)
}

// largest returns the largest queue of the user who has most queued, so that many small sessions of
// one user do not end those of another.
func (st *State) largest() *Session {
	byUser := map[string]int64{}
	for _, s := range st.sessions {
		byUser[s.User] += s.bytes
	}
	return slices.MaxFunc(slices.Collect(st.All()), func(a, b *Session) int {
		return cmp.Or(cmp.Compare(byUser[a.User], byUser[b.User]), cmp.Compare(a.bytes, b.bytes))
	})
}
