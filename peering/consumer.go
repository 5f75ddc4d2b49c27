package peering

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/delta"
	"banyan/proto/linkv1"
	"banyan/tree/subscription"
)

// Consumer is the state machine of the consumer's end of one session, and the counterpart of
// Provider. It starts no goroutines and reads no clock. It is not safe for concurrent use.
type Consumer struct {
	mirror            *Mirror
	session           []byte
	heartbeats        *heartbeats
	confirmed         confirmations
	decoder           delta.Decoder
	welcomed          bool
	firstBeatReceived bool                  // the session's first heartbeat has arrived
	toReach           *heads                // that heartbeat's heads, held until both directions are confirmed
	bytes             uint64                // bytes received so far
	acked             uint64                // bytes acknowledged so far
	hello             *linkv1.ConsumerFrame // waiting to be sent
	heartbeat         *linkv1.Beat          // heartbeat waiting to be sent
	echo              *linkv1.Beat          // echo waiting to be sent
	mark              uint64                // the provider's newest mark, until it is returned
	ack               bool                  // an acknowledgement is due; it covers everything received so far
	known             []knownContext        // contexts still to list for a comparison, or nil
	wantBulk          bool
	stalled           bool
	peerName          string
	wanted            []subscription.InterestRule
	wantedChanged     bool           // wanted must be sent to the provider
	permit            *linkv1.Permit // waiting to be sent, or nil
	needsComparison   bool           // a new session with a full comparison is needed
	farewellReceived  bool           // the provider has sent Farewell
	news              bool           // something other than samples and heartbeats has arrived; see News
}

// AckBytes is how many received bytes trigger an acknowledgement without waiting for a heartbeat.
// It is half the minimum send window of every provider version, so a provider never blocks on an
// acknowledgement that is not due.
const AckBytes = 128 << 10

// NewConsumer starts a session between a mirror and its provider. session is 16 random bytes. beat
// is the minimum heartbeat interval; the provider may ask for a longer one.
func NewConsumer(m *Mirror, link string, session []byte, beat time.Duration) *Consumer {
	beat = min(beat, maxHeartbeatInterval)
	c := &Consumer{mirror: m, session: session, heartbeats: newHeartbeats(beat)}
	c.heartbeats.piggyback = true
	permit, changed, wider := m.applyPolicy()
	switch {
	case changed:
		c.permit = permit
		if wider {
			m.forgetChain()
		}
	case m.admitted != nil:
		c.permit = m.admitted.Told
	default:
		c.permit = freePermit // overrides what an earlier consumer may have sent
	}
	m.resetIfForced()
	place := m.place
	if len(place.Chain) == 0 && m.count > 0 {
		m.newest = max(1, m.newest) // a comparison was interrupted; the missing epoch chain forces a new one
	}
	if !m.exact {
		place.Samples = 0 // the position is unreliable: ask for all latest values
		m.place.Samples = 0
		m.stale.resetPositions()
	}
	m.paced = false
	c.decoder.Limit = min(m.memoryLimit()/rememberedShare, maxRemembered)
	c.hello = &linkv1.ConsumerFrame{Body: &linkv1.ConsumerFrame_Hello{Hello: &linkv1.Hello{
		Version: protocolVersion, Link: link, Session: session, View: place.View, Epoch: proto.FromEpoch(place.Epoch),
		Chain: proto.FromChain(place.Chain), Changes: m.settled, Samples: place.Samples, Bindings: place.Bindings, Newest: m.newest,
		BeatMilliseconds: uint32(beat / time.Millisecond), DifferencesMemory: uint64(c.decoder.Limit), ReturnsMarks: true,
	}}}
	c.want(m.Wanted())
	return c
}

// want requests new update rates if they have changed.
func (c *Consumer) want(rules []subscription.InterestRule) {
	if slices.EqualFunc(rules, c.wanted, sameRule) {
		return
	}
	c.wanted = rules
	if c.hello != nil {
		c.hello.GetHello().Interest = interestFrame(rules)
		return
	}
	c.wantedChanged = true
}

// Paced reports whether the provider sends samples at a reduced rate, at this consumer's request.
func (c *Consumer) Paced() bool { return len(c.wanted) > 0 }

// Export selects which of the provider's exports to subscribe to. Call it before the first Next.
func (c *Consumer) Export(name string) { c.hello.GetHello().Export = name }

// Next returns the next frame to send, or false if there is none. While sending is blocked, only
// the newest frame of each type is queued.
func (c *Consumer) Next() (*linkv1.ConsumerFrame, bool) {
	switch {
	case c.hello != nil:
		frame := c.hello
		c.hello = nil
		return frame, true
	case c.heartbeat != nil:
		beat := c.heartbeat
		c.heartbeat = nil
		return c.beatFrame(beat), true
	case c.echo != nil:
		beat := c.echo
		c.echo = nil
		return c.beatFrame(beat), true
	case c.mark != 0:
		return c.beatFrame(&linkv1.Beat{}), true
	case c.wantedChanged && c.welcomed:
		c.wantedChanged = false
		c.notePacing()
		return &linkv1.ConsumerFrame{Body: &linkv1.ConsumerFrame_Interest{Interest: interestFrame(c.wanted)}}, true
	case c.permit != nil && c.welcomed:
		permit := c.permit
		c.permit = nil
		return &linkv1.ConsumerFrame{Body: &linkv1.ConsumerFrame_Permit{Permit: permit}}, true
	case c.ack:
		c.ack, c.acked = false, c.bytes
		return &linkv1.ConsumerFrame{Body: &linkv1.ConsumerFrame_Ack{
			Ack: &linkv1.Ack{Changes: c.mirror.applied, Samples: c.mirror.place.Samples, Bytes: c.bytes},
		}}, true
	case c.known != nil:
		return c.nextKnown(), true
	}
	return nil, false
}

// beatFrame wraps a heartbeat or an echo, which also returns the provider's mark.
func (c *Consumer) beatFrame(beat *linkv1.Beat) *linkv1.ConsumerFrame {
	beat.Mark, c.mark = c.mark, 0
	return &linkv1.ConsumerFrame{Body: &linkv1.ConsumerFrame_Beat{Beat: beat}}
}

// Pending reports whether Next has a frame.
func (c *Consumer) Pending() bool {
	terms := c.welcomed && (c.wantedChanged || c.permit != nil)
	beats := c.heartbeat != nil || c.echo != nil || c.mark != 0
	syncing := c.hello != nil || c.ack || c.known != nil
	return terms || beats || syncing
}

// WantBulk reports, once, that the provider asked for the bulk connection.
func (c *Consumer) WantBulk() bool {
	wanted := c.wantBulk
	c.wantBulk = false
	return wanted
}

// Up reports whether the provider is confirmed alive and no lane is stalled.
func (c *Consumer) Up(now model.Time) bool {
	_, stalled := c.heartbeats.stalled(now)
	return c.heartbeats.up(now) && !stalled
}

// Lag returns the latest heartbeat round-trip time.
func (c *Consumer) Lag() time.Duration { return c.heartbeats.lag }

// PeerName returns the provider's name, or "" before its welcome.
func (c *Consumer) PeerName() string { return c.peerName }

// ReceiveRaw processes an encoded frame from the provider. Samples take a fast path that skips
// protobuf decoding.
func (c *Consumer) ReceiveRaw(raw *proto.RawFrame, now model.Time) error {
	samples, through, _, ok := raw.LiveSamples()
	if !ok {
		frame := &linkv1.ProviderFrame{}
		if err := proto.Unmarshal(raw.Bytes, frame); err != nil {
			return err
		}
		return c.receive(frame, len(raw.Bytes), now)
	}
	if !c.welcomed {
		return model.Errorf(model.KindInvalid, "received samples before the welcome")
	}
	c.bytes += uint64(len(raw.Bytes))
	if err := c.receiveSamples(raw, samples, through); err != nil {
		return err
	}
	c.heartbeats.recordProgress(linkv1.LaneKind_LANE_KIND_SAMPLES, c.mirror.place.Samples, now)
	c.ack = c.ack || c.bytes-c.acked >= AckBytes
	return nil
}

// News reports, once, whether anything other than samples and heartbeats has arrived.
func (c *Consumer) News() bool {
	news := c.news
	c.news = false
	return news
}

func (c *Consumer) receive(frame *linkv1.ProviderFrame, size int, now model.Time) error {
	c.bytes += uint64(size)
	// Bindings and schemas fill the provider's window, too. After a restart megabytes of bindings
	// come before the first sample, and would otherwise move by one window for each heartbeat.
	c.ack = c.ack || c.bytes-c.acked >= AckBytes
	_, isBeat := frame.GetBody().(*linkv1.ProviderFrame_Beat)
	c.news = c.news || !isBeat
	if _, isWelcome := frame.GetBody().(*linkv1.ProviderFrame_Welcome); isWelcome == c.welcomed {
		if _, isFarewell := frame.GetBody().(*linkv1.ProviderFrame_Farewell); !isFarewell {
			return model.Errorf(model.KindInvalid, "received a frame out of order")
		}
	}
	switch body := frame.GetBody().(type) {
	case *linkv1.ProviderFrame_Welcome:
		if err := c.begin(body.Welcome); err != nil {
			return err
		}
		c.Tick(now) // confirm the return direction at once
	case *linkv1.ProviderFrame_Schema:
		return c.mirror.addSchema(body.Schema)
	case *linkv1.ProviderFrame_Delta:
		if err := c.mirror.apply(body.Delta); err != nil {
			return err
		}
		c.heartbeats.recordProgress(linkv1.LaneKind_LANE_KIND_CHANGES, c.mirror.applied, now)
		c.ack = true
	case *linkv1.ProviderFrame_Bindings:
		return c.mirror.bind(body.Bindings)
	case *linkv1.ProviderFrame_Overlays:
		return c.mirror.stale.receive(body.Overlays)
	case *linkv1.ProviderFrame_Freshness:
		return c.mirror.remoteHops.set(c.mirror.cfg.Mount, c.mirror.cfg.Self.Node, body.Freshness)
	case *linkv1.ProviderFrame_Beat:
		c.receiveHeartbeat(body.Beat, now)
	case *linkv1.ProviderFrame_WantBulk:
		c.wantBulk = true
	case *linkv1.ProviderFrame_Farewell:
		c.farewellReceived = true
		c.mirror.receiveNotice(body.Farewell.GetNotice())
		err := readFarewell(body.Farewell)
		c.mirror.restarting.Store(announcesRestart(err))
		return err
	default:
		return model.Errorf(model.KindUnsupported, "received a frame that this version does not know")
	}
	return nil
}

// begin processes the provider's welcome, which says where the session resumes.
func (c *Consumer) begin(w *linkv1.Welcome) error {
	m := c.mirror
	node, err := proto.ToNodeID(w.GetNode())
	if err != nil {
		return err
	}
	if node != m.cfg.Peer.Node {
		return model.Errorf(model.KindDenied, "the peer claims to be node %s, but its certificate belongs to %s", node.Short(), m.cfg.Peer.Node.Short())
	}
	if err := model.CheckSegment(w.GetName()); err != nil {
		return err
	}
	chain, err := proto.ToChain(w.GetChain())
	if err != nil {
		return err
	}
	if !m.cfg.FixedName {
		m.cfg.Peer.Name = w.GetName()
	}
	c.welcomed = true
	c.peerName = m.cfg.Peer.Name
	c.heartbeats.negotiateInterval(w.GetBeatMilliseconds())
	m.learned = nil
	m.revoked.Store(notRevoked)
	if w.GetView() != m.place.View {
		m.losses.Add(1)
	}
	if m.purged {
		m.purged = false
		m.markStale() // as at start-up: stale until everything has arrived
	}
	// Bindings and the sample position are valid only within one epoch and one view.
	epoch := proto.ToEpoch(w.GetEpoch())
	if w.GetBindings() != m.place.Bindings || epoch != m.place.Epoch || w.GetView() != m.place.View {
		m.unbindAll()
		m.place.Bindings = w.GetBindings() // a well-behaved provider sends 0 here
	}
	sameEpoch := epoch == m.place.Epoch
	if !sameEpoch {
		if m.count > 0 && !m.place.Epoch.IsZero() {
			m.stale.restarted(m.place.Heard, m.cfg.Peer)
		}
		m.place.Samples, m.exact = 0, false
	} else if w.GetResume() == linkv1.Resume_RESUME_COMPARE || w.GetView() != m.place.View {
		m.place.Samples, m.exact = 0, false // all latest values are resent, even those stale from a restart
		m.stale.resetPositions()
	}
	m.place.Epoch = epoch
	c.notePacing()
	if w.GetResume() == linkv1.Resume_RESUME_COMPARE {
		c.known = m.compare(w.GetView(), chain, sameEpoch)
	} else {
		m.comparison = nil
		m.place.View, m.place.Chain = w.GetView(), chain
		m.settled = min(m.settled, w.GetFrom())
		m.applied = m.settled
	}
	m.updateStaleness()
	return nil
}

// notePacing records that samples may be skipped from now on, so the sample position no longer
// describes what the mirror holds.
func (c *Consumer) notePacing() {
	if c.Paced() {
		c.mirror.paced, c.mirror.exact = true, false
	}
}

// knownContext is a mirrored context to list in a comparison.
type knownContext struct {
	id      model.ContextID
	context *mirrored
}

const knownChunk = 1000

func (c *Consumer) nextKnown() *linkv1.ConsumerFrame {
	chunk := c.known
	if len(chunk) > knownChunk {
		chunk = chunk[:knownChunk]
	}
	c.known = c.known[len(chunk):]
	b := newDeltaBuilder() // used only to build the table of origin nodes
	known := &linkv1.Known{Last: len(c.known) == 0}
	for _, k := range chunk {
		version := k.context.version
		wire := &linkv1.KnownContext{
			Origin: b.origin(k.id.Node, k.id.Epoch), Number: k.id.Number,
			VersionEpoch: b.origin(k.id.Node, version.Epoch), Version: version.Number, Path: k.context.path.String(), Content: k.context.content,
			Change: k.context.change,
		}
		known.Contexts = append(known.Contexts, wire)
	}
	known.Origins = b.delta.Origins
	if known.Last {
		c.known = nil
	}
	return &linkv1.ConsumerFrame{Body: &linkv1.ConsumerFrame_Known{Known: known}}
}

// receiveHeartbeat processes a heartbeat. The first of a session announces the heads that the mirror
// must reach to be up to date. One without a number only carries an echo or a mark, or reports how
// far the provider has processed our acknowledgements.
func (c *Consumer) receiveHeartbeat(beat *linkv1.Beat, now model.Time) {
	c.mirror.receiveNotice(beat.GetNotice())
	c.mark = max(c.mark, beat.GetMark())
	if echo := c.heartbeats.receive(beat, now); echo != nil {
		echo.Number = c.echo.GetNumber() // an unsent echo that this one replaces may carry our own heartbeat
		c.echo = c.heartbeats.answer(echo, now)
		c.ack = c.ack || c.echo.GetNumber() > 0
		c.mirror.remoteHops.beat(model.Time(beat.GetClock()))
	}
	for _, l := range beat.GetLanes() {
		if l.GetKind() == linkv1.LaneKind_LANE_KIND_CHANGES && l.GetApplied() > 0 {
			c.mirror.settle(l.GetApplied())
		}
	}
	c.heartbeats.recordProgress(linkv1.LaneKind_LANE_KIND_CHANGES, c.mirror.applied, now)
	c.heartbeats.recordProgress(linkv1.LaneKind_LANE_KIND_SAMPLES, c.mirror.place.Samples, now)
	c.confirmed.echo(c.heartbeats.echoed, model.Time(beat.GetClock()))
	if beat.GetNumber() == 0 {
		c.confirm(now)
		return
	}
	c.mirror.receiveMute(beat.GetMute())
	var announced heads
	for _, l := range beat.GetLanes() {
		c.heartbeats.announce(l.GetKind(), l.GetHead(), now)
		switch l.GetKind() {
		case linkv1.LaneKind_LANE_KIND_CHANGES:
			announced.changes = l.GetHead()
		case linkv1.LaneKind_LANE_KIND_SAMPLES:
			announced.samples = l.GetHead()
		}
	}
	if len(beat.GetLanes()) > 0 {
		c.confirmed.announce(announced, model.Time(beat.GetClock()), now)
	}
	if len(beat.GetLanes()) > 0 && (!c.firstBeatReceived || c.stalled) {
		c.firstBeatReceived, c.stalled = true, false
		c.toReach = &announced
	}
	c.confirm(now)
}

// confirm lets the mirror become fresh once it has applied the heads of the first heartbeat. It
// requires an echo first, because a received heartbeat says nothing about the return direction.
func (c *Consumer) confirm(now model.Time) {
	if !c.heartbeats.up(now) {
		return
	}
	c.mirror.place.Heard = c.heartbeats.wallTime(now)
	if c.toReach != nil {
		c.mirror.stale.endOutageAt(*c.toReach)
		c.toReach = nil
	}
}

// asOf returns when the mirrored data was last confirmed by the provider.
func (c *Consumer) asOf(now model.Time) model.Time {
	m := c.mirror
	if c.confirmed.advance(m.stale.hasApplied) {
		m.complete = c.heartbeats.wallTime(now) - (now - c.confirmed.complete)
	}
	asOf := m.place.Heard
	if m.stale.link != nil {
		asOf = m.stale.link.Since
	}
	if m.complete != 0 {
		asOf = min(asOf, m.complete)
	}
	return asOf
}

// Tick sends a heartbeat if one is due, and marks the mirror stale if a lane is stalled.
func (c *Consumer) Tick(now model.Time) {
	if !c.welcomed {
		return
	}
	if permit, changed, wider := c.mirror.applyPolicy(); changed {
		c.permit, c.needsComparison = permit, c.needsComparison || wider
	}
	c.want(c.mirror.Wanted())
	if beat := c.heartbeats.tick(now); beat != nil {
		c.heartbeat, c.ack = beat, true
	}
	if _, stalled := c.heartbeats.stalled(now); stalled {
		c.Cut()
	}
}

// DownAt returns when the provider counts as down, and whether it was ever confirmed alive.
func (c *Consumer) DownAt() (model.Time, bool) {
	return c.heartbeats.downAt(), c.heartbeats.echoed != 0
}

// Cut marks everything mirrored as stale since the provider was last confirmed alive. If the session
// recovers, it is fresh again once the heads of a later heartbeat are applied.
func (c *Consumer) Cut() {
	c.stalled = true
	c.toReach = nil
	c.mirror.markStale()
}
