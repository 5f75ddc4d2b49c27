package mqtt

import (
	"slices"
	"strings"
	"sync"
)

// This file decides whether a device that seems offline can receive a command anyway. It can if one of
// the subscriptions to the command's topic belongs to the device itself, rather than to a logger or a
// gateway. MQTT does not say which is which, so the decision rests on heuristics.

// Listener is a subscription of a connected client.
type Listener struct {
	Sender *Sender // after Gateway.Begin has returned for it
	Filter string
	// MayReport reports whether the client has the right to publish for the context at these segments.
	MayReport func(segments []string) bool
}

// subjects records whose availability a connection reports. A device reports only its own, while a
// gateway reports that of several devices.
type subjects struct {
	mu      sync.Mutex // guards the rest
	byTopic subject    // its will and its availability topics
	byField subject    // its topics with the field online
}

// subject is the first scope that a connection has reported on.
type subject struct {
	scope   []string
	several bool // it has reported on other scopes too
}

func (s *subjects) note(scope []string, isField bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	first := &s.byTopic
	if isField {
		first = &s.byField
	}
	if first.scope == nil {
		first.scope = scope
	}
	first.several = first.several || !slices.Equal(first.scope, scope)
}

// self returns the scope that the connection reports on as its own, which may be nil.
func (s *subjects) self() (scope []string, isGateway bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byTopic.scope, s.byTopic.several
}

func (s *subjects) hasSeveralFields() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byField.several
}

// connectionState is what is known about the connection of a device that may be offline.
type connectionState struct {
	member  *member
	sender  *Sender // of its latest message; may be nil
	reports []outage
}

// connectionStateOf returns the connection state of a device. The caller holds m.mu.
func (s *outages) connectionStateOf(m *member) connectionState {
	s.mu.RLock()
	defer s.mu.RUnlock()
	st := connectionState{member: m, sender: m.sender}
	for _, o := range s.byMember[m] {
		st.reports = append(st.reports, *o)
	}
	for key := range upwards(m.scope) {
		for _, o := range s.byScope[key] {
			if o.by == nil && (!o.exact || key == m.scope) { // the outage is from before the broker started
				st.reports = append(st.reports, *o)
			}
		}
	}
	return st
}

// listensItself reports whether a device's own connection is subscribed to the topic of a command.
func (g *Gateway) listensItself(st *connectionState, topic string) bool {
	if g.cfg.Listeners == nil || len(g.targets.basesOf(topic)) > 0 {
		return false
	}
	for _, o := range st.reports {
		if o.by == nil {
			continue
		}
		if _, isGateway := o.by.subjects.self(); isGateway {
			return false
		}
	}
	return slices.ContainsFunc(g.cfg.Listeners(topic), st.isDevice)
}

// isDevice reports whether a subscription seems to be the device's own, and not a logger's or a gateway's.
func (st *connectionState) isDevice(l Listener) bool {
	self, isGateway := l.Sender.subjects.self()
	if isGateway || !st.hasDeviceCredential(l) {
		return false
	}

	device := st.member.names
	isAround := self != nil && strings.HasPrefix(st.member.scope+"/", keyOf(self)+"/")
	if isAround {
		device = self
	}
	for _, o := range st.reports {
		switch {
		case o.ofClient && o.by != l.Sender: // the device's connection is gone; a reconnect would have ended this outage
			return false
		case !o.exact && self != nil && !slices.Equal(self, o.scope): // the subscriber only relays another device's availability
			return false
		}
		device = o.scope
	}

	levels := strings.Split(l.Filter, "/")
	wildcard := slices.IndexFunc(levels, func(level string) bool { return level == "+" || level == "#" })
	publishes := st.sender != nil && l.Sender.sameClient(st.sender)
	switch {
	case wildcard < 0:
		return true
	case !publishes && !isAround: // it may be the device's first connection since the start, or a logger
		names := st.member.names
		return names[0] == topicsFolder && wildcard >= len(names)-1 && len(st.reports) == 0
	case wildcard >= len(device)-1:
		return true
	}

	// The filter covers more than the device. A client that publishes the device's messages is not a
	// logger, but it may be a gateway.
	servesSiblings := isAround && levels[wildcard] == "+" && wildcard >= len(self)-1
	return publishes && !servesSiblings && !st.mayBeRelay(l.Sender)
}

// hasDeviceCredential reports whether a subscriber has signed in like the publisher of the device's values. If
// there is none since the start, it must at least be allowed to publish them.
func (st *connectionState) hasDeviceCredential(l Listener) bool {
	names := st.member.names
	if st.sender != nil && st.sender.owner == l.Sender.owner {
		return true
	}
	mayBePublisher := st.sender == nil || l.Sender.sameClient(st.sender)
	return mayBePublisher && l.MayReport(segmentsOf(names[0], names[1:]))
}

// mayBeRelay reports whether a client shows signs of being a gateway or a bridge.
func (st *connectionState) mayBeRelay(from *Sender) bool {
	isBridge := strings.HasPrefix(from.will.topic, "$")
	isGatewayReport := func(o outage) bool { return o.sticky && !o.ofClient }
	return isBridge || from.subjects.hasSeveralFields() || slices.ContainsFunc(st.reports, isGatewayReport)
}
