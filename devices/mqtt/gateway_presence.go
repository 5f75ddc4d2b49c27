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
	// gatewayGrace delays an outage, because a gateway that stops reports its devices offline before
	// itself. Only the gateway's outage should raise an alert.
	gatewayGrace = 2 * time.Second
	// cachedFor is how long after connecting a gateway may send cached values before their availability.
	cachedFor = 30 * time.Second
	// reconnectGrace is the time that devices get to return after the broker has started.
	reconnectGrace = 5 * time.Minute
	// steadyAfter is the connection time after which a device is assumed not to be one that sleeps.
	steadyAfter = 2 * time.Minute
)

// addOutage completes and stores an outage. If it repeats a known outage, that one is returned.
func (g *Gateway) addOutage(o *outage, grace time.Duration) *outage {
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
func (p *Place) readPresence(payload []byte) (reported presence, scope []string) {
	switch a := p.availability; {
	case p.isPlain(payload):
		return presenceUnknown, nil
	case a.scope != nil:
		return presenceOf(payload, a.dedicated), a.scope
	case p.edge, p.rule != nil, p.names == nil:
		return presenceUnknown, nil
	}
	return onlineField(payload), p.names
}

// handlePresence starts or ends the outage that a message reports.
func (g *Gateway) handlePresence(from *Sender, r *Route, payload []byte) presence {
	reported, scope := r.Place.readPresence(payload)
	if from != nil && reported != presenceUnknown {
		from.subjects.note(scope, r.Place.availability.scope == nil)
	}

	withdrawn := len(payload) == 0 && scope != nil
	switch {
	case from == nil: // End has dealt with a will
	case reported == presenceOffline:
		g.reportOffline(from, r, scope)
	case g.outages.count.Load() == 0:
	case reported == presenceOnline, withdrawn && !g.isRenaming(from, scope):
		key := keyOf(scope)
		if r.Topic == from.will.topic {
			key = "" // it may be shown elsewhere
		}
		g.endOutages(g.outages.find(key, func(o *outage) bool {
			// Several clients may share a will topic, so one that has other topics must return on those.
			ofAnother := o.ofClient && o.by != from && len(o.members) > 1
			return o.topic == r.Topic && !ofAnother
		}))
	}
	return reported
}

// reportedOutage describes the outage that a message reports.
func (g *Gateway) reportedOutage(from *Sender, r *Route, scope []string) *outage {
	a := r.Place.availability
	return &outage{
		scope: scope, topic: r.Topic, by: from, why: "it is reported offline", sticky: a.sticky,
		exact: a.scope == nil || g.zigbee.device(strings.Join(scope[1:], "/")) != nil,
	}
}

// reportOffline marks the devices that a client reports offline. A client can do so only for devices that
// it has published itself, including over earlier connections with the same credential.
func (g *Gateway) reportOffline(from *Sender, r *Route, scope []string) {
	var o *outage
	var affected []*member
	if r.Topic == from.will.topic {
		o = g.clientOutage(from, "it has reported that it is offline")
		affected = slices.Collect(maps.Keys(from.members))
	}
	if o == nil {
		o = g.addOutage(g.reportedOutage(from, r, scope), gatewayGrace)
	}

	g.markOffline(o, append(affected, g.membersIn(o.key, o.exact)...), from.speaksFor)
}

// markOffline adds to an outage those devices that pass a test, which runs under the device's lock.
func (g *Gateway) markOffline(o *outage, members []*member, holds func(*member) bool) {
	now := model.TimeOf(time.Now())
	for _, m := range members {
		m.mu.Lock()
		if holds(m) && g.outages.attach(o, m) {
			m.markLost(Died, o, now)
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
	disproved, lasting := g.outages.classify(m, from, live)
	g.endOutages(disproved)
	for _, o := range lasting {
		g.outages.attach(o, m)
		offline = offline || !o.sleeps
	}
	return offline
}

// endOutages ends outages, and marks their devices as online. The caller holds no lock.
func (g *Gateway) endOutages(ended []*outage) {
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

// membersIn returns the devices at and below a key, or with exact only those at it.
func (g *Gateway) membersIn(key string, exact bool) []*member {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return slices.DeleteFunc(slices.Clone(g.scopes[key]), func(m *member) bool { return exact && m.scope != key })
}
