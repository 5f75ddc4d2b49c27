package mqtt

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"banyan/model"
)

// lastWill identifies a device whose client ID changes.
type lastWill struct {
	topic   string
	payload uint64 // a hash
}

func (s *Sender) isOpen() bool { return s != nil && !s.closed.Load() }

// succeeds reports whether two connections are of the same client.
func (s *Sender) succeeds(earlier *Sender) bool {
	sameID := s.clientID == earlier.clientID && s.owner == earlier.owner
	return sameID || s.will.topic != "" && s.will == earlier.will
}

// mayReplace reports whether a connection can be that of a dead client which has changed its ID and will.
func (s *Sender) mayReplace(dead *Sender) bool {
	return s.will.topic == dead.will.topic || s.will.topic == "" && s.owner == dead.owner
}

// Begin notes a new connection, and ends the outage of the same client. The owner names its
// credential. The topic is that of its last will, or empty.
func (g *Gateway) Begin(from *Sender, owner, clientID, topic string, will []byte) {
	from.began = time.Now()
	from.owner = owner
	from.clientID = clientID
	if topic != "" {
		from.will = lastWill{topic, maphash.Bytes(hashSeed, will)}
		g.outages.mu.Lock()
		g.outages.wills[from.will] = from
		g.outages.mu.Unlock()

		place, _ := g.cfg.Mapping.Place(topic) // that of a bridge has no place
		from.subjects.note(place.availability.scope, false)
	}

	ended := g.outages.find("", func(o *outage) bool {
		if !o.ofClient {
			return o.topic == topic
		}
		return from.succeeds(o.by)
	})
	g.resolve(ended)

	// It takes its devices over, in case it is lost again before they report.
	for _, o := range ended {
		for _, m := range o.members { // they no longer change
			m.mu.Lock()
			if m.sender == o.by && o.ofClient {
				m.heardFrom(from)
			}
			m.mu.Unlock()
		}
	}
}

// End marks the devices whose latest message came over a connection that has ended. Died may follow
// Broken, for a last will with a delay.
func (g *Gateway) End(from *Sender, how Ending) {
	var o *outage
	if replaced := g.close(from); how == Died && !replaced {
		o = g.clientOutage(from, "its connection was lost")
	}

	now := model.TimeOf(time.Now())
	for m := range from.members {
		m.mu.Lock()
		if m.sender == from {
			m.lose(how, o, now)
			if o != nil {
				g.outages.attach(o, m)
			}
		}
		m.mu.Unlock()
	}
	if o != nil { // and those that it had published over an earlier connection, or in an earlier run
		g.markOffline(o, g.within(o.key, false), func(m *member) bool { return m.sender == nil || from.succeeds(m.sender) })
	}
	if how != Broken {
		from.members = nil
	}
}

// close reports whether the device has connected again before the broker noticed the loss.
func (g *Gateway) close(from *Sender) (replaced bool) {
	from.closed.Store(true)
	g.outages.mu.Lock()
	defer g.outages.mu.Unlock()
	newest := g.outages.wills[from.will]
	if newest == from {
		delete(g.outages.wills, from.will)
	}
	return newest.isOpen()
}

// lose marks a device's values, unless it has gone to sleep. The outage may be nil. The caller holds m.mu.
func (m *member) lose(how Ending, o *outage, at model.Time) {
	if edge, is := m.view.(*sparkplug); is {
		edge.sharesOutage = edge.sharesOutage || o != nil
	} else if o != nil && o.sleeps {
		m.view.setOnline(false, at)
		return
	}
	m.view.ended(how, at)
}

// clientOutage adds the outage of a connection. It returns nil if that has no device, or only a Sparkplug
// edge node, which reports itself.
func (g *Gateway) clientOutage(from *Sender, why string) *outage {
	own := slices.DeleteFunc(slices.Collect(maps.Keys(from.members)), func(m *member) bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		return m.sender != from || m.isRequest || m.removed.Load()
	})
	isEdge := func(m *member) bool { return m.names[0] == sparkplugFolder }
	will, _ := g.cfg.Mapping.Place(from.will.topic) // that of a bridge has no place
	onlyAnEdge := len(own) == 1 && isEdge(own[0])
	if len(own) == 0 || will.edge || onlyAnEdge {
		return nil
	}

	a := will.availability
	o := &outage{scope: a.scope, topic: from.will.topic, why: why, sticky: a.sticky, ofClient: true, by: from}
	ofAnother := func(other *outage) bool { return other.ofClient && other.by != from }
	if a.scope == nil || g.outages.find(keyOf(a.scope), ofAnother) != nil {
		first := slices.MinFunc(own, func(a, b *member) int {
			return cmp.Or(len(a.names)-len(b.names), slices.Compare(a.names, b.names))
		})
		if o.scope = first.names; isEdge(first) {
			o.scope = first.names[:2] // the edge node has a status of its own
		}
		o.label = fmt.Sprintf("client %.64s", from.clientID)
	}
	return g.add(o, 0)
}
