package peering

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/tree"
	"banyan/tree/subscription"
)

// protocolVersion is the link protocol that every release speaks. It is still sent, since a peer would
// take its absence for an earlier protocol.
const protocolVersion = 2

// ProviderConfig configures one session with a consumer.
type ProviderConfig struct {
	Tree  *tree.Tree
	View  *subscription.View
	Node  model.NodeID
	Name  string
	Epoch model.Epoch
	Chain model.Chain       // epoch history of this node's change numbers
	Beat  time.Duration     // heartbeat interval; sent to the consumer
	Marks *Marks            // the consumer's position numbering; new if nil
	Clock func() model.Time // wall clock; nil to use the time passed in
	Wake  chan struct{}     // capacity 1, returned by Provider.Wake; optional
	// Sent outlives the session, and reveals that this node was reverted; see Reverted. Without it, nothing does.
	Sent *Sent
	// Reverted is called when the consumer has data of this epoch that it was not sent. It is needed with Sent.
	Reverted func()
	// Fresh returns the freshness of this node's mounts. Optional.
	Fresh func() []HopFreshness
	// Notice returns the link's latest notice. Optional.
	Notice func() Notice
	// Mute is as in HubConfig.
	Mute func() []MuteNode
}

// Provider is the state machine of the provider's end of one session. Receive and Tick are its
// inputs, and Next returns the frames to send. It starts no goroutines and reads no clock. It is
// not safe for concurrent use.
type Provider struct {
	cfg              ProviderConfig
	heartbeats       *heartbeats
	follower         *subscription.Follower
	hello            *linkv1.Hello
	known            map[model.Path]subscription.Known
	nextMissingCheck int        // length of known at which sendMissing runs next
	from             uint64     // change number at which the session resumes
	failed           error      // ends the session
	permit           *Permitted // received, and not yet passed on

	queue    []*linkv1.ProviderFrame
	schemas  [2]map[model.SchemaHash]bool // sent on the urgent and on the bulk stream
	bindings int                          // number of key bindings sent
	settled  uint64                       // last resume point sent
	listing  bool                         // the initial transfer is in progress

	bulk            bool       // the listing uses the bulk stream
	bulkWaiting     bool       // a frame is waiting for the bulk stream
	bulkAccepted    bool       // the bulk stream has accepted a frame
	bulkRequestedAt model.Time // when the bulk stream was requested
	bulkThrough     uint64     // highest change number on the bulk stream; must not be overtaken
	bulkMoved       model.Time // last progress on the bulk stream, or last byte acknowledgement

	pending       subscription.Changes // changes that did not fit in the last delta
	resetSchemas  bool                 // reset the list of sent schemas once pending has been sent
	batch         *subscription.Batch  // points to batchStorage while a batch waits for its bindings to be sent
	batchStorage  subscription.Batch
	through       uint64 // ring position up to which samples were sent
	highestMark   uint64 // highest mark number sent
	pendingMark   uint64 // mark number to send before any more samples; 0 if none
	pendingMarkAt uint64 // ring position that pendingMark stands for
	headers       []byte // see headerBuffer
	window        window
	backlog       backlog
	wanted        []subscription.InterestRule
	wantedChanged bool // the requested update rates in wanted have changed
	fresh         freshnessReporter
	notice        Notice // the last one sent
	announcedHead uint64 // ring head last announced
	announcedMark uint64 // mark number of announcedHead; sent in an empty batch once it is reached, then reset to 0

	differences differences
}

// Out is one frame to send. It is either Frame, or the already encoded Raw followed by Batch, which
// other sessions may share. Bulk routes it to the bulk stream.
type Out struct {
	Frame *linkv1.ProviderFrame
	Raw   []byte
	Batch []byte
	Bulk  bool
	Last  bool // Next has nothing more for now
}

// Encoded returns the bytes of an already encoded frame, or nil for others.
func (o *Out) Encoded() []byte {
	if len(o.Batch) == 0 {
		return o.Raw
	}
	return slices.Concat(o.Raw, o.Batch)
}

// NewProvider makes a session that waits for the consumer's hello.
func NewProvider(cfg ProviderConfig) *Provider {
	p := &Provider{
		cfg: cfg, heartbeats: newHeartbeats(cfg.Beat),
		schemas: [2]map[model.SchemaHash]bool{make(map[model.SchemaHash]bool), make(map[model.SchemaHash]bool)},
		window:  newWindow(),
	}
	p.heartbeats.clock = cfg.Clock
	if p.cfg.Marks == nil {
		p.cfg.Marks = NewMarks()
	}
	return p
}

// Close ends the session.
func (p *Provider) Close() {
	if p.follower != nil {
		p.follower.Close()
	}
}

// Gather returns how long to pause once everything is sent; see subscription.Follower.Gather.
func (p *Provider) Gather() time.Duration {
	if p.follower == nil {
		return 0
	}
	return p.follower.Gather()
}

// Wake is signalled when Next may have something; nil before the session has begun.
func (p *Provider) Wake() <-chan struct{} {
	if p.follower == nil {
		return nil
	}
	return p.follower.Wake()
}

// Up reports whether the consumer is confirmed alive.
func (p *Provider) Up(now model.Time) bool { return p.heartbeats.up(now) }

// Receive processes a frame from the consumer. An error ends the session.
func (p *Provider) Receive(frame *linkv1.ConsumerFrame, now model.Time) error {
	switch body := frame.GetBody().(type) {
	case *linkv1.ConsumerFrame_Hello:
		return p.welcome(body.Hello, now)
	case *linkv1.ConsumerFrame_Known:
		return p.compare(body.Known, now)
	case *linkv1.ConsumerFrame_Ack:
		p.Acknowledge(proto.Ack{Changes: body.Ack.GetChanges(), Samples: body.Ack.GetSamples(), Bytes: body.Ack.GetBytes()}, now)
	case *linkv1.ConsumerFrame_Beat:
		if echo := p.heartbeats.receive(body.Beat, now); echo != nil {
			p.queue = append(p.queue, &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Beat{Beat: echo}})
		}
		p.backlog.observe(p.heartbeats.lag)
		p.backlog.returned(body.Beat.GetMark(), now, p.heartbeats.interval)
	case *linkv1.ConsumerFrame_Interest:
		return p.interest(body.Interest, now)
	case *linkv1.ConsumerFrame_Permit:
		permit, err := readPermit(body.Permit)
		p.permit = &permit
		return err
	default:
		return model.Errorf(model.KindUnsupported, "received a frame that this version does not know")
	}
	return nil
}

// Acknowledge records the consumer's progress. Acknowledgements are cumulative, so only the newest
// matters.
func (p *Provider) Acknowledge(ack proto.Ack, now model.Time) {
	if p.follower != nil {
		p.follower.Acknowledge(ack.Changes)
	}
	if p.window.acknowledge(ack.Bytes, now) {
		p.bulkMoved = now
	}
	p.heartbeats.recordProgress(linkv1.LaneKind_LANE_KIND_CHANGES, ack.Changes, now)
	p.heartbeats.recordProgress(linkv1.LaneKind_LANE_KIND_SAMPLES, ack.Samples, now)
}

// Rests returns the time until which Tick has no work, unless a frame arrives or data is published.
// It returns 0 if Tick must be called continually.
func (p *Provider) Rests() model.Time {
	if p.follower == nil {
		return 0
	}
	usesBulk := p.bulkWaiting || p.onBulk()
	if usesBulk || p.follower.Paced() {
		return 0
	}
	return p.heartbeats.idleUntil()
}

// Queued reports whether frames are built and waiting for Next.
func (p *Provider) Queued() bool { return len(p.queue) > 0 }

// Full reports whether the send window is full until more bytes are acknowledged.
func (p *Provider) Full() bool { return !p.window.open() }

// interest applies the update rates that the consumer requests. They are a preference, not an
// access rule.
func (p *Provider) interest(wire *linkv1.Interest, now model.Time) error {
	rules, err := readInterest(wire)
	if err != nil {
		return err
	}
	p.wanted, p.wantedChanged = rules, true
	if p.follower != nil {
		p.follower.SetInterest(rules, now)
	}
	return nil
}

// Withheld returns how many samples the requested rates have skipped so far.
func (p *Provider) Withheld() uint64 {
	if p.follower == nil {
		return 0
	}
	return p.follower.Withheld()
}

// Wanted returns the consumer's requested update rates, and whether they changed since the last
// call.
func (p *Provider) Wanted() (rules []subscription.InterestRule, changed bool) {
	changed, p.wantedChanged = p.wantedChanged, false
	return p.wanted, changed
}

// Tick queues a heartbeat if one is due. It announces the heads that the consumer must reach to be
// up to date.
func (p *Provider) Tick(now model.Time) {
	if p.follower == nil {
		return
	}
	beat := p.heartbeats.tick(now)
	if beat == nil {
		return
	}
	if p.cfg.Fresh != nil {
		if report := p.fresh.next(p.cfg.Fresh(), p.cfg.View, p.heartbeats.interval, now, p.heartbeats.wallTime(now)); report != nil {
			p.queue = append(p.queue, &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Freshness{Freshness: report}})
		}
	}
	if p.cfg.Mute != nil {
		beat.Mute = writeMute(p.cfg.Mute(), p.cfg.View)
	}
	if p.cfg.Notice != nil {
		if notice := p.cfg.Notice(); notice != p.notice {
			p.notice, beat.Notice = notice, uint64(notice)
		}
	}
	beat.Mark = p.backlog.heartbeat(now)
	p.announcedHead = p.cfg.Tree.Head()
	changes := p.cfg.View.Head()
	samples := p.cfg.Marks.numberHead(p.announcedHead)
	p.announcedMark = samples
	beat.Lanes = []*linkv1.Lane{
		{Kind: linkv1.LaneKind_LANE_KIND_CHANGES, Head: changes},
		{Kind: linkv1.LaneKind_LANE_KIND_SAMPLES, Head: samples},
	}
	p.heartbeats.announce(linkv1.LaneKind_LANE_KIND_CHANGES, changes, now)
	p.heartbeats.announce(linkv1.LaneKind_LANE_KIND_SAMPLES, samples, now)
	p.queue = append(p.queue, &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Beat{Beat: beat}})
}

// Next returns the next frame to send, or false if there is none, or the window or the backlog is full.
func (p *Provider) Next(now model.Time) (Out, bool) {
	out, ok := p.next(now)
	if !ok {
		return out, false
	}
	p.noteSent()
	if out.Raw != nil {
		p.window.sent(len(out.Raw)+len(out.Batch), now)
		return out, true
	}

	p.window.sent(frameSize(out.Frame), now)
	if !out.Bulk {
		p.backlog.add(workOf(out.Frame))
	}
	return out, true
}

func (p *Provider) next(now model.Time) (Out, bool) {
	if len(p.queue) > 0 {
		frame := p.queue[0]
		p.queue = p.queue[1:]
		return Out{Frame: frame}, true
	}
	if p.follower == nil || p.failed != nil {
		return Out{}, false
	}
	p.follower.Look()
	p.follower.Advance(now)
	if out, ok := p.nextOverlays(); ok {
		return out, true
	}
	if out, ok := p.nextSettled(); ok {
		return out, true
	}
	if out, ok := p.differences.nextReset(); ok {
		return out, true
	}
	if p.backlog.needsMark() {
		return Out{Frame: &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Beat{Beat: &linkv1.Beat{Mark: p.backlog.mark(now)}}}}, true
	}
	if p.Full() {
		return Out{}, false
	}
	if p.mayBuildDelta() {
		if out, ok := p.nextDelta(now); ok {
			return out, true
		}
	}
	if p.backlog.full() {
		return Out{}, false
	}
	return p.nextSamples(now)
}

// mayBuildDelta reports whether the stream that the next delta would use can take it.
func (p *Provider) mayBuildDelta() bool {
	if p.bulk {
		return !p.bulkWaiting
	}
	return !p.backlog.full()
}

// Err returns the error that ends the session, or nil.
func (p *Provider) Err() error { return p.failed }
