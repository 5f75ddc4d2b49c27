package mqtt

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
)

const (
	// gatewayGrace lets a gateway that stops report its devices offline before itself.
	gatewayGrace = 2 * time.Second
	// cachedFor is how long after connecting a gateway may send cached values before their availability.
	cachedFor = 30 * time.Second
	// reconnectGrace is the time that devices get to return after the broker has started.
	reconnectGrace = 5 * time.Minute
	// steadyAfter is longer than a device that sleeps stays connected.
	steadyAfter = 2 * time.Minute
)

// add completes an outage, and returns it or the one that it repeats.
func (g *Gateway) add(o *outage, grace time.Duration) *outage {
	o.key = keyOf(o.scope)
	o.label = cmp.Or(o.label, strings.Join(o.scope[1:], "/"))
	if period := g.sleepOf(o); period > 0 && !o.left {
		grace = max(grace, overdueAfter(period))
		o.sleeps = true
		o.why = "it sleeps, and has not woken in time"
	}
	if o.by != nil && !o.by.Replays {
		o.steady = strings.HasSuffix(o.topic, "/bridge/state") || o.ofClient && time.Since(o.by.began) >= steadyAfter
	}
	o.due = time.Now().Add(grace)
	return g.outages.add(o)
}

// readPresence returns what a message says about availability, and which topics that concerns.
func (p *Place) readPresence(payload []byte) (said presence, scope []string) {
	switch a := p.availability; {
	case p.isPlain(payload):
		return unsaid, nil
	case a.scope != nil:
		return presenceOf(payload, a.dedicated), a.scope
	case p.edge, p.rule != nil, p.names == nil:
		return unsaid, nil
	}
	return onlineField(payload), p.names
}

// hearPresence begins or ends the outage that a message reports.
func (g *Gateway) hearPresence(from *Sender, r *Route, payload []byte) presence {
	said, scope := r.Place.readPresence(payload)
	if from != nil && said != unsaid {
		from.subjects.note(scope, r.Place.availability.scope == nil)
	}

	withdrawn := len(payload) == 0 && scope != nil
	switch {
	case from == nil: // End has dealt with a will
	case said == saysOffline:
		g.reportOffline(from, r, scope)
	case g.outages.count.Load() == 0:
	case said == saysOnline, withdrawn && !g.isRenaming(from, scope):
		key := keyOf(scope)
		if r.Topic == from.will.topic {
			key = "" // it may be shown elsewhere
		}
		g.resolve(g.outages.find(key, func(o *outage) bool {
			// Several clients may share a will topic, so one that has other topics must return on those.
			ofAnother := o.ofClient && o.by != from && len(o.members) > 1
			return o.topic == r.Topic && !ofAnother
		}))
	}
	return said
}

// reportedOutage describes the outage that a message reports.
func (g *Gateway) reportedOutage(from *Sender, r *Route, scope []string) *outage {
	a := r.Place.availability
	return &outage{
		scope: scope, topic: r.Topic, by: from, why: "it is reported offline", sticky: a.sticky,
		exact: a.scope == nil || g.zigbee.device(strings.Join(scope[1:], "/")) != nil,
	}
}

// reportOffline marks the devices that a client reports offline. It speaks only for what it has published
// itself, also over earlier connections with the same credential.
func (g *Gateway) reportOffline(from *Sender, r *Route, scope []string) {
	var o *outage
	var affected []*member
	if r.Topic == from.will.topic {
		o = g.clientOutage(from, "it has reported that it is offline")
		affected = slices.Collect(maps.Keys(from.members))
	}
	if o == nil {
		o = g.add(g.reportedOutage(from, r, scope), gatewayGrace)
	}

	g.markOffline(o, append(affected, g.within(o.key, o.exact)...), from.speaksFor)
}

// markOffline adds those devices to an outage for which a test holds under their lock.
func (g *Gateway) markOffline(o *outage, members []*member, holds func(*member) bool) {
	now := model.TimeOf(time.Now())
	for _, m := range members {
		m.mu.Lock()
		if holds(m) && g.outages.attach(o, m) {
			m.lose(Died, o, now)
		}
		m.mu.Unlock()
	}
}

// speaksFor reports whether a client may report a device offline. The caller holds m.mu.
func (s *Sender) speaksFor(m *member) bool {
	if m.sender == s || m.sender == nil {
		return true
	}
	return !m.sender.isOpen() && m.sender.owner == s.owner
}

// staysOffline ends the outages that a device's values disprove, and reports whether one is left.
func (g *Gateway) staysOffline(m *member, from *Sender, live bool) (offline bool) {
	disproved, lasting := g.outages.judge(m, from, live)
	g.resolve(disproved)
	for _, o := range lasting {
		g.outages.attach(o, m)
		offline = offline || !o.sleeps
	}
	return offline
}

// resolve ends outages. The caller holds no lock.
func (g *Gateway) resolve(ended []*outage) {
	for _, o := range ended {
		now := model.TimeOf(time.Now())
		for _, m := range g.outages.remove(o) {
			m.mu.Lock()
			if !m.removed.Load() && g.outages.stateOf(m) == "" {
				m.view.setOnline(true, now)
			}
			m.mu.Unlock()
		}
	}
}

// within returns the devices of a scope.
func (g *Gateway) within(key string, exact bool) []*member {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(g.scopes[key]), func(m *member) bool { return exact && m.scope != key })
}
