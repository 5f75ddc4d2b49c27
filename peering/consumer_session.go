package peering

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"sync"

	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"

	"google.golang.org/grpc"
)

// consumerSession runs a feed's Consumer over the link's shared connection.
type consumerSession struct {
	feed   *feed
	shared *sharedConn
	began  model.Time
	token  []byte
	cancel context.CancelFunc
	stream linkv1.LinkService_FollowClient
	ctx    context.Context //nolint:containedctx // the session's context, for the bulk stream that another goroutine opens
	work   sync.WaitGroup

	// mu guards machine, bulk and ended.
	mu            sync.Mutex
	machine       *Consumer
	sending       bool  // the send goroutine is running
	bulkRequested bool  // a bulk stream has been requested, but is not open yet
	onBulk        bool  // the bulk stream is open
	ended         bool  // the session has ended, and another one may own the mirror now
	endReason     error // why this end closed the session
	healthy       bool  // the feed was up and current at the last tick, so it needs fewer ticks
}

// follow runs one session of the feed on the connection until the session ends.
func (f *feed) follow(ctx context.Context, sc *sharedConn) error {
	l := f.link
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	token := make([]byte, 16)
	_, _ = rand.Read(token)
	s := &consumerSession{
		feed: f, shared: sc, began: l.hub.now(), token: token, cancel: cancel, ctx: ctx,
		machine: NewConsumer(f.mount.Mirror, l.cfg.Name, token, l.beat()),
	}
	s.machine.heartbeats.clock = l.hub.clock
	s.machine.Export(f.mount.Export)
	var err error
	if s.stream, err = sc.client.Follow(ctx); err != nil {
		return proto.FromStatus(err)
	}
	l.mu.Lock()
	f.session = s
	l.mu.Unlock()
	l.wake()
	s.mu.Lock()
	s.flush()
	s.mu.Unlock()
	_, err = receiveFrames(s.stream, s.handleFrame)

	l.mu.Lock()
	f.session = nil
	l.mu.Unlock()
	l.wake()
	cancel()
	s.mu.Lock()
	s.ended = true // prevents new bulk streams
	welcomed := s.machine.welcomed
	if s.endReason != nil {
		err = s.endReason
	}
	s.mu.Unlock()
	s.work.Wait()
	if welcomed {
		l.mu.Lock()
		f.status.Heard = f.mount.Mirror.place.Heard // newer than the last tick; used to judge the peer's next epoch
		f.status.AsOf = s.machine.asOf(l.hub.now())
		f.status.Stale = true
		l.status.Heard = max(l.status.Heard, f.status.Heard)
		l.mu.Unlock()
		f.mount.Mirror.markStale()
	}
	return err
}

// receiveFrames passes frames to handle until the stream ends, and returns how many it read.
func receiveFrames(stream grpc.ClientStream, handle func(*proto.RawFrame) error) (frames int, err error) {
	raw := &proto.RawFrame{}
	for {
		if err := stream.RecvMsg(raw); err != nil {
			if errors.Is(err, io.EOF) {
				return frames, model.Errorf(model.KindUnavailable, "the provider ended the session")
			}
			if err = proto.FromStatus(err); tooLarge(err) {
				err = violation{err}
			}
			return frames, err
		}
		frames++
		if err := handle(raw); err != nil {
			return frames, err
		}
	}
}

// handleFrame passes a frame from the provider to the state machine.
func (s *consumerSession) handleFrame(raw *proto.RawFrame) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return model.Errorf(model.KindCanceled, "the session has ended")
	}
	err := s.machine.ReceiveRaw(raw, s.feed.link.hub.now())
	if isViolation(err) && !s.machine.farewellReceived {
		err = violation{err}
	}
	if s.machine.WantBulk() {
		s.bulkRequested = !s.onBulk
		signal(s.shared.bulkWanted)
	}
	s.flush()
	if news := s.machine.News(); news && s.healthy {
		s.feed.link.wake() // only a healthy session needs this; an unhealthy one is polled anyway
	}
	return err
}

// end closes the session with the given reason.
func (s *consumerSession) end(why error) {
	s.mu.Lock()
	s.endReason = why
	s.mu.Unlock()
	s.cancel()
}

// readFarewell returns the provider's reason for ending one feed or the whole link.
func readFarewell(f *linkv1.Farewell) error {
	err := proto.ToError(f.GetError())
	if err == nil {
		err = model.Errorf(model.KindUnavailable, "the provider ended the session without a reason")
	}
	if f.GetRefusal() != "" {
		err = pki.Told(f.GetRefusal(), err)
	}
	if f.GetLink() {
		err = linkEnds{err}
	}
	return err
}

// signal wakes the receiver of a channel without blocking.
func signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// flush starts a goroutine to send the state machine's pending frames, since sending blocks if the
// peer does not read. The goroutine exits when done, because a consumer sends only every few
// seconds. The caller holds mu, and the session must not have ended.
func (s *consumerSession) flush() {
	if !s.sending && s.machine.Pending() {
		s.sending = true
		s.work.Go(s.send)
	}
}

// send sends the state machine's pending frames.
func (s *consumerSession) send() {
	for {
		s.mu.Lock()
		frame, ok := s.machine.Next()
		s.sending = ok
		s.mu.Unlock()
		if !ok || s.stream.Send(frame) != nil {
			return // after a failure, receiveFrames gets the error and sending stops
		}
	}
}

// markStale marks the mirror stale because it has no session.
func (m *Mirror) markStale() { m.stale.beginOutage(m.place.Heard, m.hopLabel(), m.ends()) }
