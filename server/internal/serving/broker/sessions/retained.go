package sessions

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/model"
)

const retainedSweepInterval = 10 * time.Second

// Retains reports whether a topic's retained message has this payload.
func (st *State) Retains(topic string, payload []byte) bool {
	m := st.retained.get(topic)
	return m != nil && bytes.Equal(m.Payload, payload)
}

func (st *State) checkRetain(m *Message) error {
	count := st.counts.Retained + 1
	size := st.retainedBytes + m.size()
	if old := st.retained.get(m.Topic); old != nil {
		count, size = count-1, size-old.size()
	}
	exempt := len(m.Payload) == 0 || m.Transient
	if !exempt && (count > max(maxRetained, st.counts.Retained) || size > maxRetainedBytes) {
		return model.Errorf(model.KindExhausted, "the broker retains at most %d messages and %d MiB", maxRetained, maxRetainedBytes>>20)
	}
	if memory := st.memory(); !exempt && size > max(memory, st.retainedBytes) {
		return model.Errorf(model.KindExhausted, "the node's memory limit leaves %d MiB for retained messages (fit_memory)", memory>>20)
	}
	return nil
}

// retain replaces a topic's retained message. An empty payload removes it.
func (st *State) retain(m *Message) {
	old := st.retained.get(m.Topic)
	if m.repeats(old) {
		return // many devices repeat their state, which need not wear the disk
	}
	if old != nil {
		st.counts.Retained--
		st.retainedBytes -= old.size()
	}
	st.logRetained(m)
	if len(m.Payload) == 0 {
		st.retained.set(m.Topic, nil)
		return
	}

	m.order = st.nextSequence()
	st.retained.set(m.Topic, m)
	st.counts.Retained++
	st.retainedBytes += m.size()
}

// repeats reports whether retaining m in place of old, which may be nil, would change nothing.
func (m *Message) repeats(old *Message) bool {
	if old == nil {
		return len(m.Payload) == 0
	}
	sameTerms := m.QoS == old.QoS && m.Transient == old.Transient && m.Expires.Equal(old.Expires)
	return sameTerms && bytes.Equal(m.Payload, old.Payload) && bytes.Equal(m.Properties, old.Properties)
}

// retainedBy returns the retained messages that a filter matches, oldest first.
func (st *State) retainedBy(filter string) (found []*Message) {
	st.retained.topicsOf(strings.Split(filter, "/"), func(m *Message) {
		if !m.expired() {
			found = append(found, m)
		}
	})
	slices.SortFunc(found, func(a, b *Message) int { return cmp.Compare(a.order, b.order) })
	return found
}

// Retained returns the retained messages, oldest first.
func (st *State) Retained() []*Message { return st.retainedBy("#") }

// ClearRetained removes the retained messages that a filter matches, and returns their number. Those
// that the node sets at each start stay.
func (st *State) ClearRetained(filter string) (count int) {
	for _, m := range st.retainedBy(filter) {
		if !m.Transient {
			st.retain(&Message{Topic: m.Topic})
			count++
		}
	}
	return count
}

func (s *Session) queueRetained(sub *subscription) {
	for _, m := range s.state.retainedBy(sub.Filter) {
		echo := m.Bridge == s.Key.ClientID // sent back to its bridge, it could replace a newer message there
		if !echo && s.Rights.MayReceive(m.Topic) {
			d := sub.newDelivery(m)
			d.retain, d.origin = true, originRetained
			s.enqueue(d)
		}
	}
}

func (st *State) sweepRetained(now time.Time) {
	if now.Sub(st.retainedSwept) < retainedSweepInterval {
		return
	}
	st.retainedSwept = now
	st.retained.each(func(m *Message) {
		if m.expired() {
			st.retain(&Message{Topic: m.Topic})
		}
	})
}
