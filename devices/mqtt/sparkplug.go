package mqtt

import (
	"hash/maphash"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
)

// sparkplug is the view of one Sparkplug B edge node and its devices (specification 3.0.0, chapters 5
// and 6). Edge nodes report by exception, so a value is good only while every message since the birth
// has arrived.
type sparkplug struct {
	group, edge string
	maxDevices  int

	to      devices.Publisher // publisher for the current connection
	node    *unit
	devices map[string]*unit
	namer   devices.Namer
	stored  map[string]*model.Schema // schemas of devices from before a restart, by segment; nil until needed

	synced           bool   // no message has been missed since the edge node's birth message
	seq              uint64 // sequence number of the last message
	lastHash         uint64 // hash of the last message, to recognise a redelivery
	bdSeq            *uint64
	unmatchedDeathAt time.Time // when a death message arrived that does not match the current birth; zero once a message follows

	rebirth rebirth

	bornAt       time.Time
	sleeps       time.Duration // how long it may be offline by design
	sharesOutage bool          // it was lost with a bridge, which is reported in its place
}

const (
	sparkplugVersion = "spBv1.0"
	nodeSegment      = "node"
	devicesFolder    = "devices"
	metricBirth      = "bdSeq"
	metricRebirth    = "Node Control/Rebirth"

	// birthGrace is how long to wait for a device's birth after its node's birth. It is also how long to
	// wait for another message after a death that does not match the current birth.
	birthGrace = 10 * time.Second
)

var hashSeed = maphash.MakeSeed()

func newSparkplug(text, host string, limit int) (*sparkplug, error) {
	group, edge, both := strings.Cut(text, "/")
	twoLevels := both && !strings.Contains(edge, "/")
	bothNamed := group != "" && edge != ""
	if !twoLevels || !bothNamed || checkTopic(text) != nil {
		return nil, devices.BadSetting("sparkplug", "write GROUP/EDGE-NODE")
	}
	if host != "" && (checkTopic(host) != nil || strings.Contains(host, "/")) {
		return nil, devices.BadSetting("host_id", "%.80q cannot be a host application ID", host)
	}
	return &sparkplug{group: group, edge: edge, maxDevices: limit, node: &unit{name: edge, segment: nodeSegment}, devices: map[string]*unit{}}, nil
}

func (s *sparkplug) topic(verb, device string) string {
	topic := strings.Join([]string{sparkplugVersion, s.group, verb, s.edge}, "/")
	if device != "" {
		topic += "/" + device
	}
	return topic
}

func (s *sparkplug) filters() []string {
	own := func(verb string) string { return s.topic(verb, "") }
	return []string{own("NBIRTH"), own("NDATA"), own("NDEATH"), own("DBIRTH") + "/+", own("DDATA") + "/+", own("DDEATH") + "/+"}
}

// begin publishes the known values as stale, since messages may have been missed. A birth makes them
// good again.
func (s *sparkplug) begin(publish devices.Publisher) {
	s.to = publish
	s.synced = false
	s.lastHash = 0
	s.rebirth = rebirth{wanted: true}
	s.each(func(u *unit) {
		u.detach()
		if u.metrics != nil && s.place(u) == nil {
			u.mark(model.QualityStale)
		}
	})
}

func (s *sparkplug) each(do func(*unit)) {
	do(s.node)
	for _, u := range s.devices {
		do(u)
	}
}

// connected asks for a birth: births are sent once, and not retained.
func (s *sparkplug) connected(sendNow func(outgoing)) {
	s.rebirth.possible = true
	s.requestRebirth(time.Now(), sendNow)
}

func (s *sparkplug) tick(now time.Time, sendNow func(outgoing)) {
	if !s.unmatchedDeathAt.IsZero() && now.Sub(s.unmatchedDeathAt) > birthGrace {
		s.loseSync()
	}
	for _, u := range s.devices {
		if !u.awaited.IsZero() && now.Sub(u.awaited) > birthGrace {
			u.markDead(model.TimeOf(now))
		}
	}
	s.requestRebirth(now, sendNow)
	s.showStatus(now)
}

func (s *sparkplug) requestRebirth(now time.Time, sendNow func(outgoing)) {
	if !s.rebirth.due(now) {
		return
	}
	at := uint64(now.UnixMilli())
	p := payload{timestamp: at, metrics: []metric{{name: metricRebirth, timestamp: at, datatype: typeBoolean, kind: kindBool, bits: 1}}}
	sendNow(outgoing{topic: s.topic("NCMD", ""), payload: p.encode()})
}

// loseSync marks everything stale until the next birth: a missing message may have changed any value.
func (s *sparkplug) loseSync() {
	if s.synced {
		s.each(func(u *unit) { u.mark(model.QualityStale) })
	}
	s.synced = false
	s.unmatchedDeathAt = time.Time{}
	s.rebirth.wanted = true
}

func (s *sparkplug) handle(_ devices.Publisher, m message, sendNow func(outgoing)) outcome {
	parts := append(strings.Split(m.topic, "/"), "", "", "", "")
	verb, device := parts[2], parts[4]
	defer s.requestRebirth(m.at.Std(), sendNow)
	hash := maphash.Bytes(hashSeed, m.payload) ^ maphash.String(hashSeed, m.topic)
	if hash == s.lastHash && verb != "NBIRTH" {
		return accepted
	}
	s.lastHash = hash
	p, err := decodePayload(m.payload)
	switch {
	case verb == "NDEATH": // a node death message counts whatever its payload is
		s.handleNodeDeath(&p, m.at)
		return accepted
	case err != nil || m.tooLarge() || strings.HasPrefix(verb, "D") == (device == ""):
		s.loseSync()
		if strings.HasSuffix(verb, "BIRTH") {
			s.rebirth.postpone(m.at.Std())
		}
		return refused
	case verb == "NBIRTH":
		return s.handleNodeBirth(&p, m)
	}
	// Sequence numbers run from 0 to 255, though some nodes keep counting. An absent one means 0,
	// which proto3 omits.
	inSequence := p.seq == (s.seq+1)%256 || p.seq == s.seq+1
	if !s.synced || m.retained || !inSequence {
		s.loseSync()
	}
	s.seq, s.unmatchedDeathAt = p.seq, time.Time{}
	return s.dispatch(verb, device, &p, &m)
}

// dispatch handles NDATA, DBIRTH, DDATA and DDEATH.
func (s *sparkplug) dispatch(verb, device string, p *payload, m *message) outcome {
	u := s.node
	if device != "" {
		u = s.devices[device]
	}
	switch {
	case u == nil && len(s.devices) >= s.maxDevices:
		return leftOut
	case verb == "DDEATH":
		if u != nil {
			u.markDead(m.at)
		}
		return accepted
	case verb == "DBIRTH":
		if u == nil {
			u = &unit{name: device}
			s.devices[device] = u
		}
		s.rebirth.forget(device)
		return s.applyBirth(u, p, m)
	case u == nil || !u.online || !u.awaited.IsZero():
		s.rebirth.miss(device)
		return refused
	}
	unknown, result := u.data(p, m, s.synced)
	for _, name := range unknown {
		s.rebirth.miss(device + "/" + name)
	}
	if len(unknown) > 0 {
		return refused
	}
	return result
}

// handleNodeBirth handles NBIRTH. The node's devices are stale until their own births follow. A
// retained birth may be months old, so it triggers a rebirth request.
func (s *sparkplug) handleNodeBirth(p *payload, m message) outcome {
	s.seq = p.seq
	s.bdSeq = p.bdSeq()
	s.unmatchedDeathAt = time.Time{}
	s.synced, s.rebirth.wanted = !m.retained, m.retained
	s.bornAt = m.at.Std()
	s.sharesOutage = false
	for _, u := range s.devices {
		if u.online && u.awaited.IsZero() {
			u.awaited = m.at.Std()
			u.mark(model.QualityStale)
		}
	}
	return s.applyBirth(s.node, p, &m)
}

// handleNodeDeath handles NDEATH, which is the node's last will. A death with another bdSeq belongs to an
// earlier connection and is ignored. If the node merely numbers them wrongly, no further message
// follows, and tick notices that.
func (s *sparkplug) handleNodeDeath(p *payload, at model.Time) {
	if bdSeq := p.bdSeq(); bdSeq != nil && s.bdSeq != nil && *bdSeq != *s.bdSeq {
		s.unmatchedDeathAt = at.Std()
		return
	}
	s.synced = false
	s.unmatchedDeathAt = time.Time{}
	s.rebirth.wanted = false
	s.each(func(u *unit) { u.markDead(at) })
}

// applyBirth declares a unit's metrics, creates its contexts and publishes the birth's values.
func (s *sparkplug) applyBirth(u *unit, p *payload, m *message) outcome {
	if u.metrics == nil && s.restore(u) != nil {
		return refused
	}
	left := u.declare(p)
	if s.place(u) != nil {
		u.online = false // so that the unit's next data message triggers a rebirth request
		return refused
	}
	result := u.applyBirth(p, m, s.synced)
	if left > 0 {
		return leftOut
	}
	return result
}

// above returns the publisher of a unit's parent context.
func (s *sparkplug) above(u *unit) (devices.Publisher, error) {
	if u == s.node {
		return s.to, nil
	}
	return s.to.Child(devicesFolder, "Devices", devices.FolderSchema)
}

// restore gives a unit the segment and the variable names that it had before a restart.
func (s *sparkplug) restore(u *unit) error {
	above, err := s.above(u)
	if err != nil {
		return err
	}
	if u == s.node {
		return u.restore(above, storedSchemas(above)[nodeSegment])
	}
	if s.stored == nil {
		s.stored = storedSchemas(above)
		s.namer.Restore(above)
	}
	u.segment = s.namer.Segment(u.name)
	return u.restore(above, s.stored[u.segment])
}

func (s *sparkplug) place(u *unit) error {
	above, err := s.above(u)
	if err != nil {
		return err
	}
	return u.place(above)
}

// forget removes the contexts of devices that have sent no birth message.
func (s *sparkplug) forget(publish devices.Publisher) error {
	folder, err := publish.Child(devicesFolder, "Devices", devices.FolderSchema)
	if err != nil {
		return err
	}
	var segments []string
	for _, u := range s.devices {
		segments = append(segments, u.segment)
	}
	folder.Keep(segments)
	return nil
}
