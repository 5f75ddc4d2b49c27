package sessions

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
)

type subscription struct {
	packet.Subscription
	session *Session
	cursor  string // where the application's own messages continue
	marks   map[string]string
	shared  bool
}

// subscribers are the subscriptions with one filter.
type subscribers struct {
	single map[*subscription]struct{}
	groups map[groupKey]*group
}

// Subscribe adds or replaces a subscription with a valid filter, and queues its retained messages.
func (s *Session) Subscribe(asked packet.Subscription) error {
	if s.replayed >= maxReplayed {
		return model.Errorf(model.KindExhausted, "%d retained messages already wait for this client", s.replayed)
	}
	sub, existed := s.subscriptions[asked.Filter]
	if !existed || sub.Subscription != asked {
		sub = s.put(asked)
		if s.logSubscription(sub) {
			s.needs = s.state.Position()
		}
	}
	if !sub.shared && asked.Options.WantsRetained(existed) {
		s.queueRetained(sub)
	}
	return nil
}

func (s *Session) put(asked packet.Subscription) *subscription {
	if sub := s.subscriptions[asked.Filter]; sub != nil {
		sub.Subscription = asked
		return sub
	}
	name, filter, shared := packet.SplitShared(asked.Filter)
	sub := &subscription{Subscription: asked, session: s, shared: shared}
	if s.subscriptions == nil {
		s.subscriptions = map[string]*subscription{}
	}
	s.subscriptions[asked.Filter] = sub

	all := s.state.filters.get(filter)
	if all == nil {
		all = &subscribers{single: map[*subscription]struct{}{}, groups: map[groupKey]*group{}}
		s.state.filters.set(filter, all)
	}
	if !shared {
		all.single[sub] = struct{}{}
		return sub
	}

	key := groupKey{s.User, name}
	if all.groups[key] == nil {
		all.groups[key] = &group{}
	}
	all.groups[key].members = append(all.groups[key].members, sub)
	s.state.unbalanced = true
	return sub
}

// Unsubscribe removes a subscription, and reports whether it existed. What is queued is still sent.
func (s *Session) Unsubscribe(text string) bool {
	sub := s.subscriptions[text]
	if sub == nil {
		return false
	}
	delete(s.subscriptions, text)
	s.state.marks[s.User] -= len(sub.marks)
	if s.logBeforeSend(opUnsubscribe) {
		s.state.log.text(text)
	}

	name, filter, _ := packet.SplitShared(text)
	all := s.state.filters.get(filter)
	key := groupKey{s.User, name}
	delete(all.single, sub)
	if g := all.groups[key]; g != nil {
		if g.members = slices.DeleteFunc(g.members, func(m *subscription) bool { return m == sub }); len(g.members) == 0 {
			delete(all.groups, key)
		}
	}
	if len(all.single)+len(all.groups) == 0 {
		s.state.filters.set(filter, nil)
	}
	return true
}

// Subscriptions returns the session's subscriptions.
func (s *Session) Subscriptions() (all []packet.Subscription) {
	for _, sub := range s.subscriptions {
		all = append(all, sub.Subscription)
	}
	return all
}

// SubscribedTo reports whether one of its own subscriptions matches a topic.
func (s *Session) SubscribedTo(topic string) (found bool) {
	s.state.filters.filtersOf(topic, func(all *subscribers) {
		for _, sub := range s.subscriptions {
			_, has := all.single[sub]
			found = found || has
		}
	})
	return found
}

// Cursor returns where the application's own messages for a subscription continue.
func (s *Session) Cursor(filter string) string {
	if sub := s.subscriptions[filter]; sub != nil {
		return sub.cursor
	}
	return ""
}

// SetCursor sets a subscription's cursor. Only the first cursor must be on disk at once. Losing a
// later one merely repeats messages.
func (s *Session) SetCursor(filter, cursor string) {
	sub := s.subscriptions[filter]
	if sub == nil || sub.cursor == cursor {
		return
	}
	first := sub.cursor == ""
	sub.cursor = cursor
	if s.logSubscription(sub) && first {
		s.needs = s.state.Position()
	}
}
