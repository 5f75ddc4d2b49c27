package mqtt

import (
	"iter"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// outage is one report that some devices are offline: a last will, or a message that says so.
type outage struct {
	scope      []string // names of the contexts down to the one that shows it
	key        string   // of that context
	topic      string   // where it was reported
	label, why string
	exact      bool // it does not affect the topics below its scope
	sticky     bool // see availability
	ofClient   bool // it affects everything that one connection has published
	steady     bool // the device was working until now, and is unlikely to have gone to sleep
	sleeps     bool // the device is offline by design until it is due
	left       bool // the device has left its Zigbee network

	// outages.mu guards the rest.
	by      *Sender   // the connection that reported it; nil if it is from an earlier run
	due     time.Time // when the device counts as down
	members []*member
	down    bool // it is shown as down
	over    bool
}

// outages holds the outages that have not ended. Its mutex is locked after all others.
type outages struct {
	count atomic.Int64 // so that messages need no lock while all is well

	mu       sync.RWMutex // guards the rest
	byScope  map[string][]*outage
	byMember map[*member][]*outage
	wills    map[lastWill]*Sender // the newest open connection with each will
}

// keyOf returns the key of the context with these names.
func keyOf(names []string) string { return strings.Join(segmentsOf(names[0], names[1:]), "/") }

// upwards yields a key, and then those of its ancestors.
func upwards(key string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for end := len(key); end > 0 && yield(key[:end]); {
			end = strings.LastIndexByte(key[:end], '/')
		}
	}
}

// add stores and returns an outage. If it repeats a known outage, add returns that one instead.
func (s *outages) add(o *outage) *outage {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, known := range s.byScope[o.key] {
		bothReported := !known.ofClient && !o.ofClient
		if known.topic == o.topic && (known.by == o.by || bothReported) {
			if known.by == nil && !known.sleeps && o.due.Before(known.due) { // a live report shortens the grace period after a restart
				known.due = o.due
			}
			known.by = o.by
			return known
		}
	}
	s.byScope[o.key] = append(s.byScope[o.key], o)
	s.count.Add(1)
	return o
}

// attach adds a device to an outage. It returns false if it is already there or the outage is over.
func (s *outages) attach(o *outage, m *member) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if o.over || slices.Contains(s.byMember[m], o) {
		return false
	}
	s.byMember[m] = append(s.byMember[m], o)
	o.members = append(o.members, m)
	return true
}

// remove ends an outage, and returns its devices.
func (s *outages) remove(o *outage) []*member {
	s.mu.Lock()
	defer s.mu.Unlock()
	if o.over {
		return nil
	}
	o.over = true
	s.count.Add(-1)
	withdraw(s.byScope, o.key, o)
	for _, m := range o.members {
		withdraw(s.byMember, m, o)
	}
	return o.members
}

func withdraw[K, V comparable](lists map[K][]V, key K, item V) {
	if lists[key] = slices.DeleteFunc(lists[key], func(other V) bool { return other == item }); len(lists[key]) == 0 {
		delete(lists, key)
	}
}

// find returns the outages of a scope that pass a test. An empty key means all scopes.
func (s *outages) find(key string, holds func(*outage) bool) (found []*outage) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	scopes := s.byScope
	if key != "" {
		scopes = map[string][]*outage{key: s.byScope[key]}
	}
	for _, list := range scopes {
		for _, o := range list {
			if holds(o) {
				found = append(found, o)
			}
		}
	}
	return found
}

// classify splits the outages that affect a device into those that a new message from it disproves, and
// those that continue.
func (s *outages) classify(m *member, from *Sender, live bool) (disproved, lasting []*outage) {
	if s.count.Load() == 0 {
		return nil, nil
	}
	s.mu.RLock()
	defer s.mu.RUnlock()

	around := slices.Clone(s.byMember[m])
	for key := range upwards(m.scope) {
		for _, o := range s.byScope[key] {
			reaches := !o.exact || key == m.scope
			if reaches && (o.by == from || o.by == nil) {
				around = append(around, o)
			}
		}
	}
	for _, o := range around {
		switch {
		case !live, o.sticky && o.by == from:
			lasting = append(lasting, o)
		case o.sticky && !o.ofClient && time.Since(from.began) < cachedFor:
			lasting = append(lasting, o)

			// Another client's message on a shared topic does not prove that the dead client is back.
		case o.ofClient && !from.mayReplace(o.by) && !slices.Equal(m.names, o.scope):
		default:
			disproved = append(disproved, o)
		}
	}
	return disproved, lasting
}

// stateOf returns "offline" or "asleep", or nothing for a device that is neither.
func (s *outages) stateOf(m *member) (state string) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, o := range s.byMember[m] {
		switch {
		case o.ofClient && m.sender != o.by && m.sender.isOpen():
		case !o.sleeps, o.down:
			return "offline"
		default:
			state = "asleep"
		}
	}
	return state
}

// isConsequence reports whether the gateway that reported an outage is offline too. The caller holds mu.
func (s *outages) isConsequence(o *outage) bool {
	for key := range upwards(o.key) {
		encloses := func(other *outage) bool { return key != o.key && other.by == o.by && !other.exact }
		if !o.ofClient && slices.ContainsFunc(s.byScope[key], encloses) {
			return true
		}
	}
	ofItsClient := func(other *outage) bool { return other.ofClient && other.by == o.by }
	return !o.ofClient && len(o.members) > 0 && slices.ContainsFunc(s.byMember[o.members[0]], ofItsClient)
}
