package sessions

import (
	"slices"

	"banyan/server/internal/serving/broker/packet"
)

// groupKey includes the user, or anybody who may view a topic could take its messages from others.
type groupKey struct{ user, name string }

// group is a shared subscription.
type group struct {
	members []*subscription
	turn    int
}

// backlogStep is the difference in backlog from which a member is passed over.
const backlogStep = 16

// choose returns the member that gets a message, or nil. Members take turns, but connected ones come
// first, and among those the ones that keep up.
func (g *group) choose(topic string) (best *subscription) {
	first := g.turn
	for i := range g.members {
		at := (first + i) % len(g.members)
		m := g.members[at]
		if (best == nil || m.session.readierThan(best.session)) && m.session.Rights.MayReceive(topic) {
			best, g.turn = m, at+1
		}
	}
	return best
}

func (s *Session) readierThan(other *Session) bool {
	if connected := s.conn != nil; connected != (other.conn != nil) {
		return connected
	}
	return s.waiting()+backlogStep <= other.waiting()
}

// requestRebalance makes the next Tick redistribute shared messages, if the session is in a group.
func (s *Session) requestRebalance() {
	for _, sub := range s.subscriptions {
		s.state.unbalanced = s.state.unbalanced || sub.shared
	}
}

// handOver passes the unsent shared messages of an absent client to connected members.
func (s *Session) handOver() {
	for len(s.queue) > 0 && s.reassign(s.queue[0], true) { // this way the rest is not logged again
		s.dequeue(0)
	}

	before := len(s.queue)
	s.queue = slices.DeleteFunc(s.queue, func(d *delivery) bool {
		passed := s.reassign(d, true)
		if passed {
			s.account(d, -1)
		}
		return passed
	})
	if len(s.queue) < before && s.logLazily(opClearQueue) {
		for _, d := range s.queue {
			s.logDelivery(d)
		}
	}
}

// reassign queues a shared message for another member of its group, if one has capacity. canWait means
// that the message can also stay where it is, so it moves only to a connected member with a short
// backlog.
func (s *Session) reassign(d *delivery, canWait bool) bool {
	name, filter, shared := packet.SplitShared(d.group)
	if !shared {
		return false
	}
	all := s.state.filters.get(filter)
	key := groupKey{s.User, name}
	if all == nil || all.groups[key] == nil {
		return false
	}
	member := all.groups[key].choose(d.message.Topic)
	if member == nil {
		return false
	}

	to := member.session
	next := member.newDelivery(d.message)
	switch {
	case to.conn == nil && (canWait || next.qos == 0):
		return false
	case canWait && 2*to.backlog() >= s.state.cfg.MaxQueued: // the next message would end a full session
		s.state.unbalanced = true
		return false
	case to.full():
		return false
	}
	to.enqueue(next)
	return true
}
