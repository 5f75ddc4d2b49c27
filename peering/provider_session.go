package peering

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/tree/subscription"

	"golang.org/x/time/rate"
	"google.golang.org/grpc"
)

// providerSession runs the Provider of one export over the streams that a consumer opened.
type providerSession struct {
	link          *link
	conn          *peerConn
	requestedName string // requested export name; empty for the default
	export        Export // the export that the requested name resolved to
	began         model.Time
	cancel        context.CancelFunc
	in            chan *linkv1.ConsumerFrame // frames other than acknowledgements
	acks          ackBox
	ticks         chan model.Time
	farewells     chan *linkv1.Farewell
	done          chan struct{}
	token         string     // session ID, which the bulk stream presents
	status        FeedStatus // guarded by link.mu

	// mu guards the state that other goroutines read from the session's goroutine.
	mu         sync.Mutex
	downAt     model.Time
	interval   time.Duration // heartbeat interval
	withheld   uint64        // skipped samples counted so far
	echoed     model.Time
	everEchoed bool
	stalled    bool
	roundTrip  time.Duration
	skew       time.Duration
	heard      model.Time
	idleUntil  model.Time // no tick is needed before this time
	healthy    bool       // the feed was up at the last tick, so it needs fewer ticks

	bulk          chan *linkv1.ProviderFrame // unbuffered, so the bulk stream applies backpressure
	bulkEnded     chan struct{}              // capacity 1: the bulk stream has ended
	backupReady   chan struct{}              // capacity 1: a backup needs a stream
	hasEvents     atomic.Bool                // handleEvents has work
	nudge         chan struct{}              // capacity 1: there is something to handle or send
	waiting       *linkv1.ProviderFrame      // next frame for the bulk stream; session goroutine only
	split         proto.SplitFrame           // frame being sent; session goroutine only
	bulkRequested bool                       // bulk connection requested for a backup; session goroutine only
}

// follow runs a session with a consumer over its stream until it ends.
func (l *link) follow(stream linkv1.LinkService_FollowServer, conn *peerConn) error {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	helloTimer := time.AfterFunc(startTimeout, func() { _ = conn.Close() })
	first, err := stream.Recv()
	helloTimer.Stop()
	if err != nil {
		return err
	}
	s, refused := l.addSession(first.GetHello(), conn, cancel)
	if refused != nil {
		_ = stream.Send(&linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Farewell{Farewell: refused}})
		return proto.Status(proto.ToError(refused.GetError()))
	}
	defer l.removeSession(s)
	cfg := l.providerConfig(s.export.View)
	cfg.Marks, cfg.Wake = l.marksOf(s.export.Name), s.nudge
	if report := l.hub.cfg.Reverted; report != nil {
		cfg.Sent, cfg.Reverted = l.hub.sentTo(l.cfg.Peer), func() { report(ctx, l.cfg.Name) }
	}
	machine := NewProvider(cfg)
	defer machine.Close()
	if err := s.handleFrame(machine, first, s.began); err != nil {
		return err
	}
	defer s.clearRates()
	s.publishState(machine)
	var work sync.WaitGroup
	defer work.Wait()
	defer cancel()
	failed := make(chan error, 1)
	go func() { // not waited for: it ends with the stream, which ends only after this returns
		failed <- s.receive(ctx, stream)
		s.wake()
	}()
	err = s.loop(ctx, machine, stream, &work, failed)
	l.mu.Lock()
	l.endReason = proto.FromStatus(err)
	l.mu.Unlock()
	return err
}

// handleFrame passes a consumer's frame to the state machine.
func (s *providerSession) handleFrame(machine *Provider, frame *linkv1.ConsumerFrame, now model.Time) error {
	return s.refuse(machine.Receive(frame, now))
}

// refuse converts err to the session's final status. A protocol violation also closes the
// connection, after the consumer has been told.
func (s *providerSession) refuse(err error) error {
	if isViolation(err) {
		s.link.recordViolation(err)
		s.conn.closeSoon()
	}
	return proto.Status(err)
}

// receive forwards the consumer's frames to the session's goroutine.
func (s *providerSession) receive(ctx context.Context, stream linkv1.LinkService_FollowServer) error {
	raw := &proto.RawFrame{}
	// Changing the update rates or the permit is expensive. Honest nodes do so less than once per
	// tick; a faster peer is throttled by not reading from it.
	limiter := rate.NewLimiter(rate.Every(tickTime), 2)
	for {
		if cap(raw.Bytes) > maxReusedFrame {
			raw.Bytes = nil
		}
		if err := stream.RecvMsg(raw); err != nil {
			if errors.Is(err, io.EOF) {
				return nil
			}
			return proto.FromStatus(err)
		}
		if ack, is := raw.Ack(); is {
			if s.acks.put(ack, s.link.hub.now()) {
				signal(s.nudge)
			}
			continue
		}
		frame := &linkv1.ConsumerFrame{}
		if err := proto.Unmarshal(raw.Bytes, frame); err != nil {
			return s.refuse(err)
		}
		if frame.GetInterest() != nil || frame.GetPermit() != nil {
			awaitTurn(ctx, limiter)
		}
		select {
		case s.in <- frame:
			s.wake()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// burst is how many frames are sent before checking for input.
const burst = 16

// bulkTimeout is how long a listing waits for the bulk connection before using the urgent one.
const bulkTimeout = 5 * time.Second

// loop runs the session. It waits on a single channel because, with fifty consumers, a select over
// many channels costs more than the work that follows.
func (s *providerSession) loop(ctx context.Context, machine *Provider, stream linkv1.LinkService_FollowServer, work *sync.WaitGroup, failed <-chan error) error {
	stop := context.AfterFunc(ctx, s.wake)
	defer stop()
	for {
		sentAll, err := s.send(ctx, machine, stream, work)
		if err != nil {
			return err
		}
		if s.hasEvents.Load() {
			s.hasEvents.Store(false)
			if ended, err := s.handleEvents(ctx, machine, stream, work, failed); ended {
				return err
			}
			continue
		}
		if !sentAll || machine.Full() && !s.acks.await() {
			continue
		}
		if pause := machine.Gather(); pause > 0 && s.waiting == nil {
			time.Sleep(pause) // the pause is too short to need cancellation
			continue
		}
		machine.Wake() // signals nudge
		if s.waiting == nil {
			<-s.nudge
			continue
		}
		select {
		case <-s.nudge:
		case s.bulk <- s.waiting:
			s.waiting = nil
			machine.HoldBulk(false, s.link.hub.now())
			s.publishState(machine)
		}
	}
}

// send sends up to burst frames, and reports whether none are left.
func (s *providerSession) send(ctx context.Context, machine *Provider, stream linkv1.LinkService_FollowServer, work *sync.WaitGroup) (all bool, err error) {
	now := s.link.hub.now()
	if ack, at, ok := s.acks.take(); ok {
		machine.Acknowledge(ack, at)
	}
	for range burst {
		out, ok := machine.Next(now)
		if !ok {
			all = true
			break
		}
		if out.Bulk {
			s.waiting = out.Frame
			machine.HoldBulk(true, now)
			s.publishState(machine)
			s.dialBulk(ctx, work)
			continue
		}
		if err := s.sendOut(stream, out); err != nil {
			return false, err
		}
		if out.Last {
			all = true
			break
		}
		if len(s.in)+len(s.ticks) > 0 && !machine.Queued() { // a heartbeat must not wait for more frames to be built
			break
		}
	}
	return all, proto.Status(machine.Err())
}

// handleEvents handles the rare inputs: frames, ticks and shutdown. It reports whether the session
// ends, and why.
func (s *providerSession) handleEvents(
	ctx context.Context, machine *Provider, stream linkv1.LinkService_FollowServer, work *sync.WaitGroup, failed <-chan error,
) (ended bool, err error) {
	for {
		select {
		case frame := <-s.in:
			if err := s.handleFrame(machine, frame, s.link.hub.now()); err != nil {
				return true, err
			}
			s.forwardPermit(machine)
			s.publishState(machine)
			s.hasEvents.Store(true) // more may be queued, but send the reply to this one first
			return false, nil
		case now := <-s.ticks:
			machine.Tick(now)
			if machine.ImpatientForBulk(now, bulkTimeout) && s.waiting != nil {
				if err := stream.Send(s.waiting); err != nil {
					return true, err
				}
				s.waiting = nil
				machine.GiveUpBulk()
			}
			s.publishState(machine)
		case <-s.bulkEnded:
			machine.BulkEnded()
			s.bulkRequested = false
		case <-s.backupReady:
			if !s.bulkRequested && machine.AskBulk() {
				s.bulkRequested = true
				s.dialBulk(ctx, work)
			}
		case farewell := <-s.farewells:
			if err := stream.Send(&linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Farewell{Farewell: farewell}}); err != nil {
				return true, err
			}
			return true, proto.Status(proto.ToError(farewell.GetError()))
		case err := <-failed:
			return true, err
		case <-ctx.Done():
			return true, proto.Status(model.Errorf(model.KindUnavailable, connectionEnded))
		default:
			return false, nil
		}
	}
}

// post signals one of the channels that handleEvents reads.
func (s *providerSession) post(what chan struct{}) {
	signal(what)
	s.wake()
}

// wake makes the session's goroutine run handleEvents.
func (s *providerSession) wake() {
	s.hasEvents.Store(true)
	signal(s.nudge)
}

// dialBulk opens the bulk connection if this node dials and has none. The consumer has been told to
// expect it, and opens its streams on it.
func (s *providerSession) dialBulk(ctx context.Context, work *sync.WaitGroup) {
	l := s.link
	l.mu.Lock()
	noBulk := l.bulk == nil || closed(l.bulk)
	needed := l.cfg.Dials && !l.dialling && noBulk
	l.dialling = l.dialling || needed
	l.mu.Unlock()
	if !needed {
		return
	}
	work.Go(func() {
		conn, err := l.dial(ctx)
		l.mu.Lock()
		l.dialling = false
		if err == nil {
			l.bulk = conn
		}
		l.mu.Unlock()
		if err != nil {
			s.post(s.bulkEnded) // signalling the failure allows a later retry
			return
		}
		l.adopt(conn)
	})
}

func (s *providerSession) sendOut(stream grpc.ServerStream, out Out) error {
	if out.Raw != nil {
		s.split = proto.SplitFrame{Head: out.Raw, Shared: out.Batch}
		return stream.SendMsg(&s.split)
	}
	return stream.SendMsg(out.Frame)
}

// publishState copies the state that other goroutines need out of the state machine.
func (s *providerSession) publishState(machine *Provider) {
	s.recordRates(machine)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.echoed = machine.heartbeats.echoed
	s.interval = machine.heartbeats.interval
	s.everEchoed = s.echoed != 0
	s.downAt = machine.heartbeats.downAt()
	s.roundTrip, s.skew = machine.heartbeats.lag, machine.heartbeats.skew
	if s.everEchoed {
		s.heard = machine.heartbeats.heardAt
	}
	if held := machine.Withheld(); held > s.withheld { // the count drops by one when a withheld sample is sent after all
		s.link.hub.traffic.withheld.Add(held - s.withheld)
		s.withheld = held
	}
	_, s.stalled = machine.heartbeats.stalled(s.link.hub.now())
	before := s.idleUntil
	s.idleUntil = machine.Rests()
	if s.stalled {
		s.idleUntil = 0
	}
	if s.healthy && s.idleUntil < before {
		s.link.wake()
	}
}

// tick triggers due heartbeats. It returns the session's state, the send time of the newest echoed
// heartbeat, and when to call it next.
func (s *providerSession) tick(now model.Time, status *FeedStatus) (state State, echoed, due model.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if now >= s.idleUntil {
		select {
		case s.ticks <- now:
			s.wake()
		default: // the session is busy sending, which delays the heartbeat too
		}
	}
	s.copyStats(status)
	switch {
	case !s.everEchoed && time.Duration(now-s.began) < startTimeout:
		state = StateStarting
	case now >= s.downAt:
		state = StateStale
	case s.stalled:
		state = StateStalled
	default:
		state = StateUp
	}
	if s.healthy = state == StateUp; !s.healthy || now >= s.idleUntil {
		return state, s.echoed, now // check the effect at the next tick
	}
	return state, s.echoed, min(s.idleUntil, s.downAt)
}

// copyStats copies the session's statistics into status. The caller holds mu.
func (s *providerSession) copyStats(status *FeedStatus) {
	status.Lag = s.roundTrip
	status.Skew = s.skew
	status.Heard = s.heard
	status.Beat = s.interval
}

// dead reports whether to close the connection of this stale session.
func (s *providerSession) dead(now model.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conn.keepalive.dead(now, max(s.began, s.downAt), max(s.interval, s.link.beat()), s.roundTrip)
}

// silentAlone reports whether another session on the connection got an echo after this session's
// echoes had stopped.
func (s *providerSession) silentAlone(newest model.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return newest > max(s.began, s.echoed)+model.Time(s.interval)
}

func (s *providerSession) end() { s.cancel() }

// farewell ends the session and sends the reason to the consumer.
func (s *providerSession) farewell(f *linkv1.Farewell) {
	select {
	case s.farewells <- f:
		s.wake()
	default:
	}
	timer := time.NewTimer(time.Second)
	defer timer.Stop()
	select {
	case <-s.done:
	case <-timer.C:
		s.cancel()
	}
}

// serveBulk sends a session's bulk frames until the stream or the session ends.
func (l *link) serveBulk(stream linkv1.LinkService_BulkServer) error {
	frame, err := stream.Recv()
	if err != nil {
		return err
	}
	s := l.sessionOf(string(frame.GetJoinBulk().GetSession()))
	if s == nil {
		return proto.Status(model.Errorf(model.KindNotFound, "there is no such session"))
	}
	defer s.post(s.bulkEnded)
	for {
		select {
		case out := <-s.bulk:
			if err := stream.Send(out); err != nil {
				return err
			}
		case <-s.done:
			return nil
		case <-stream.Context().Done():
			return nil
		}
	}
}

// sessionOf returns the session with the given ID, or nil.
func (l *link) sessionOf(token string) *providerSession {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.sessions {
		if token != "" && s.token == token {
			return s
		}
	}
	return nil
}

func (l *link) providerConfig(view *subscription.View) ProviderConfig {
	h := l.hub
	return ProviderConfig{
		Tree: h.cfg.Tree, View: view, Node: h.cfg.Self.Node, Name: h.cfg.Self.Name, Epoch: h.cfg.Epoch, Chain: h.cfg.Chain, Beat: l.beat(), Clock: h.clock,
		Fresh:  func() []HopFreshness { return h.Freshness(func(model.Path) bool { return true }) },
		Notice: func() Notice { return h.noticeOf(l.cfg.Name) }, Mute: h.cfg.Mute,
	}
}
