package mqtt

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// Route is a topic with its place. It caches the topic's device, and is for one goroutine.
type Route struct {
	Topic  string
	Place  Place
	member *member
}

// Take publishes the values in a message. The sender is nil for a last will. An error means that the
// device could not be added; a payload that cannot be parsed is only counted.
func (g *Gateway) Take(from *Sender, r *Route, payload []byte) error {
	_, err := g.TakeInto(nil, from, r, payload)
	return err
}

// TakeInto is Take for a message whose acknowledgement waits for a delivery. unstored says why one of
// its readings will not be in history. It has the kind "unavailable" if resending the message can help.
func (g *Gateway) TakeInto(delivery *devices.Delivery, from *Sender, r *Route, payload []byte) (unstored, err error) {
	if r.Place.concernsFirmware { // locks must be tracked even if their gateway's topics are ignored
		g.handleZigbee(from, r.Topic, payload)
	}
	if from != nil && !from.Replays {
		g.zigbee.noteRequest(r.Topic, payload)
	}
	if from != nil && len(payload) == 0 {
		from.noteEmptied(r.Topic)
	}
	if from != nil && from.Replays && g.isRemoved(r.Place.availability.scope) {
		return nil, nil
	}

	m, err := g.memberOf(r, payload)
	if errors.Is(err, errTooManyConfigs) {
		return nil, nil
	}
	if err != nil {
		g.leftOut.Add(1)
		return nil, err
	}
	if m == nil {
		// An outage needs a device, so that max_devices bounds their number.
		if scope := r.Place.availability.scope; scope != nil && (len(payload) == 0 || len(g.membersIn(keyOf(scope), false)) > 0) {
			g.handlePresence(from, r, payload)
		}
		return nil, nil
	}

	msg := from.message(strings.TrimPrefix(r.Topic, m.prefix), payload, delivery)
	if msg.isLive() && !m.isLive.Load() {
		m.isLive.Store(true)
	}
	reported := presenceUnknown
	if !msg.restored {
		reported = g.handlePresence(from, r, payload)
	}
	msg.offline = reported == presenceOffline
	isData := reported == presenceUnknown || reported == presenceOnline && r.Place.availability.scope == nil
	hasValues := isData && len(payload) > 0 && !m.isRequest
	if from != nil && hasValues {
		msg.cached = g.staysOffline(m, from, !msg.replayed)
	}
	if g.zigbee.learn(r.Topic, payload, g.cfg.MaxDevices) {
		base := strings.TrimSuffix(r.Topic, deviceList)
		if from != nil && !msg.restored {
			g.restoreLeaves(base)
			g.readmit(base)
			g.openListed(base, from)
		}
		g.applyDeviceList(base)
		if len(payload) > maxPayload {
			msg.payload = nil // it is understood, though too large for a value
		}
	}

	unstored = g.dispatch(m, from, r, msg)
	if m.family != "" && msg.isLive() {
		g.shareOutputs(m, from, reported)
	}
	return unstored, nil
}

// memberOf finds or adds the device of a message. It is nil if the message is only forwarded.
func (g *Gateway) memberOf(r *Route, payload []byte) (m *member, err error) {
	removesRetained := len(payload) == 0 && !r.Place.edge
	switch {
	case r.Place.names == nil:
	case r.member != nil && !r.member.removed.Load():
		m = r.member
	case removesRetained && g.lookup(strings.Join(r.Place.Segments, "/")) == nil: // that adds no device
	default:
		m, err = g.member(&r.Place)
		r.member = m
	}
	return m, err
}

// message describes what a connection has just sent. The sender is nil for a last will.
func (s *Sender) message(topic string, payload []byte, delivery *devices.Delivery) message {
	m := message{topic: topic, payload: payload, at: model.TimeOf(time.Now()), will: s == nil}
	if s != nil {
		s.receipt = receipt{delivery: delivery}
		m.receipt = &s.receipt
		m.retained = s.Replays
		m.replayed = s.Replays
		m.duplicate = s.Repeats
		m.restored = s.restores
	}
	return m
}

// online returns the variable online of the message's device.
func (m *message) online() devices.Update {
	u := devices.Update{Value: model.Bool(!m.will && !m.offline && !m.cached), Source: m.at}
	if m.restored {
		u.Quality = model.QualityStale
	}
	return u
}

// dispatch passes a message to its device's view, and counts the result.
func (g *Gateway) dispatch(m *member, from *Sender, r *Route, msg message) (unstored error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(msg.payload) > 0 || r.Place.edge { // any client may remove a retained message
		m.setSender(from)
	}

	msg.encoding = g.cfg.Encoding
	result := m.view.handle(m.to, msg, g.sendBestEffort)
	var why error
	if from != nil {
		unstored = from.receipt.err
		why = cmp.Or(unstored, from.receipt.unread)
	}
	if result != accepted && unstored == nil && g.hasNoReadings(r.Topic, msg.retained) {
		return nil
	}
	switch result {
	case refused:
		g.refused.Add(1)
		g.lastRefused.Store(r.Topic)
		if why != nil {
			g.lastRefused.Store(r.Topic + ": " + why.Error())
		}
	case undecodable:
		devices.ReportUndecodable(g.cfg.Publisher, r.Topic)
	case leftOut:
		g.leftOut.Add(1)
	}
	return unstored
}

// setSender records the sender of the latest message, unless it is nil. The caller holds m.mu.
func (m *member) setSender(from *Sender) {
	if from == nil || m.sender == from {
		return
	}
	if from.members == nil {
		from.members = map[*member]bool{}
	}
	m.sender = from
	m.isQuiet = false
	from.members[m] = true
}
