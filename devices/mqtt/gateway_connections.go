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

// lastWill is a client's last will. It identifies a device even if its client ID changes.
type lastWill struct {
	topic   string
	payload uint64 // a hash
}

func (s *Sender) isOpen() bool { return s != nil && !s.closed.Load() }

// sameClient reports whether two connections belong to the same client.
func (s *Sender) sameClient(earlier *Sender) bool {
	sameID := s.clientID == earlier.clientID && s.owner == earlier.owner
	return sameID || s.will.topic != "" && s.will == earlier.will
}

// mayReplace reports whether s could be the dead client, reconnected with a new ID and will.
func (s *Sender) mayReplace(dead *Sender) bool {
	return s.will.topic == dead.will.topic || s.will.topic == "" && s.owner == dead.owner
}

// Begin registers a new connection, and ends any outage of the same client. owner identifies its
// credential. topic is the topic of its last will, or empty.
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
		return from.sameClient(o.by)
	})
	g.endOutages(ended)

	// The new connection takes over the client's devices, in case it is lost again before they report.
	for _, o := range ended {
		for _, m := range o.members { // they no longer change
			m.mu.Lock()
			if m.sender == o.by && o.ofClient {
				m.setSender(from)
			}
			m.mu.Unlock()
		}
	}
}

// End marks the devices whose latest message came over a connection that has ended. For a last will
// with a delay, it is called first with Broken and later with Died.
func (g *Gateway) End(from *Sender, how Ending) {
	var o *outage
	if replaced := g.close(from); how == Died && !replaced {
		o = g.clientOutage(from, "its connection was lost")
	}

	now := model.TimeOf(time.Now())
	for m := range from.members {
		m.mu.Lock()
		if m.sender == from {
			m.markLost(how, o, now)
			if o != nil {
				g.outages.attach(o, m)
			}
		}
		m.mu.Unlock()
	}
	if o != nil { // also mark the devices that it published over an earlier connection, or in an earlier run
		g.markOffline(o, g.membersIn(o.key, false), func(m *member) bool { return m.sender == nil || from.sameClient(m.sender) })
	}
	if how != Broken {
		from.members = nil
	}
}

// close marks a connection as closed. It reports whether the device had already reconnected before the
// broker noticed the loss.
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

// markLost marks a device's values after its connection was lost, unless it has gone to sleep. The
// outage may be nil. The caller holds m.mu.
func (m *member) markLost(how Ending, o *outage, at model.Time) {
	if edge, is := m.view.(*sparkplug); is {
		edge.sharesOutage = edge.sharesOutage || o != nil
	} else if o != nil && o.sleeps {
		m.view.setOnline(false, at)
		return
	}
	m.view.ended(how, at)
}

// clientOutage adds the outage of a connection. It returns nil if the connection has no device, or only a
// Sparkplug edge node, which has its own status.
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
		o.scope = first.names
		if isEdge(first) {
			o.scope = first.names[:2] // the edge node has a status of its own
		}
		o.label = fmt.Sprintf("client %.64s", from.clientID)
	}
	return g.addOutage(o, 0)
}
