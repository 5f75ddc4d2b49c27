package peering

import (
	"context"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
)

const (
	bulkPoll           = 50 * time.Millisecond
	bulkRequestTimeout = 500 * time.Millisecond
)

// bulkConns holds the bulk connections of a sharedConn. All feeds share the current one.
type bulkConns struct {
	shared   *sharedConn
	bulk     *peerConn   // the bulk connection in use
	used     []*peerConn // every bulk connection used so far
	replaced bool        // a new connection, waiting in link.incoming, replaces the shared one
}

// open sets up the bulk connection when the provider requests it for a feed, by dialling or by
// accepting the provider's connection. It returns when nothing is left to wait for. Failed dials
// are retried with backoff, because backups have no other route.
//
// An unrequested connection means one of three things: the provider has abandoned the shared
// connection, the connection overtook the frame that requests it, or another node has the same ID.
// A short wait tells them apart.
func (b *bulkConns) open(spare *peerConn) {
	sc := b.shared
	request, failed := sc.awaitRequest(), 0
	defer func() {
		if spare != nil {
			spare.abandon()
		}
	}()
	for wanting := sc.wantingBulk(); spare != nil || len(wanting) > 0; wanting = sc.wantingBulk() {
		if b.bulk != nil && closed(b.bulk) {
			b.bulk = nil
		}
		wait := bulkPoll
		unconnected := b.bulk == nil && spare == nil
		switch {
		case len(wanting) > 0 && unconnected && sc.link.cfg.Dials:
			if spare, _ = sc.link.dial(sc.ctx); spare == nil {
				wait = retryDelay(failed, sc.link.hub.cfg.Reconnect)
				failed++
			}
		case len(wanting) == 0 && spare != nil && request.overdue():
			if b.replaced = sc.replaceWith(spare); b.replaced {
				spare = nil
			}
			return
		}
		if len(wanting) > 0 && spare != nil && sc.fromClone(spare) {
			spare.abandon()
			spare = nil
			wait = retryDelay(failed, sc.link.hub.cfg.Reconnect)
			failed++
		}
		if len(wanting) > 0 && spare != nil {
			b.bulk = spare
			b.used = append(b.used, spare)
			spare = nil
			sc.receiveBackups(b.bulk)
		}
		if b.bulk != nil {
			for _, s := range wanting {
				s.startBulk(b.bulk)
			}
			continue
		}
		next, up := sc.await(spare == nil, wait)
		if !up {
			return
		}
		if next != nil {
			spare, request = next, sc.awaitRequest()
		}
	}
}

// awaitedRequest is the wait for the frame that requests a connection which has already arrived.
type awaitedRequest struct {
	shared  *sharedConn
	arrived model.Time // when the connection arrived
	moved   model.Time // when bytes last changed
	bytes   uint64     // processed by the sessions that may still have older frames queued
}

func (sc *sharedConn) awaitRequest() *awaitedRequest {
	now := sc.link.hub.now()
	return &awaitedRequest{shared: sc, arrived: now, moved: now}
}

// overdue reports whether no request will come. On a busy node it may be queued behind other frames,
// until a heartbeat that was sent after the connection arrived has been echoed.
func (r *awaitedRequest) overdue() bool {
	l := r.shared.link
	l.mu.Lock()
	defer l.mu.Unlock()

	var bytes uint64
	for _, f := range l.feeds {
		if s := f.session; s != nil {
			s.mu.Lock()
			if s.machine.heartbeats.echoed < r.arrived {
				bytes += s.machine.bytes
			}
			s.mu.Unlock()
		}
	}

	now := l.hub.now()
	if bytes != r.bytes {
		r.bytes, r.moved = bytes, now
	}
	return time.Duration(now-r.moved) > bulkRequestTimeout
}

// await waits for a timeout or, if wanted, for a connection from the provider. It reports whether
// the shared connection is still up.
func (sc *sharedConn) await(wanted bool, limit time.Duration) (conn *peerConn, up bool) {
	extra := sc.link.incoming
	if !wanted {
		extra = nil
	}
	pause := time.NewTimer(limit)
	defer pause.Stop()
	select {
	case conn = <-extra:
	case <-pause.C:
	case <-sc.ctx.Done():
		return nil, false
	}
	return conn, true
}

func (b *bulkConns) abandon() {
	for _, conn := range b.used {
		conn.abandon()
	}
}

// wantingBulk returns the sessions whose provider is waiting for a bulk stream.
func (sc *sharedConn) wantingBulk() (wanting []*consumerSession) {
	sc.link.mu.Lock()
	defer sc.link.mu.Unlock()
	for _, f := range sc.link.feeds {
		if f.session == nil {
			continue
		}
		f.session.mu.Lock()
		if f.session.bulkRequested {
			wanting = append(wanting, f.session)
		}
		f.session.mu.Unlock()
	}
	return wanting
}

// receiveBackups receives the provider's backups while the bulk connection is up. It reopens the
// stream if that ends early, for example because a backup was replaced during the transfer.
func (sc *sharedConn) receiveBackups(conn *peerConn) {
	hub := sc.link.hub
	clientConn, err := conn.grpc()
	if err != nil || hub.cfg.Shelf == nil {
		return
	}
	client := linkv1.NewLinkServiceClient(clientConn)
	sc.work.Go(func() {
		for attempt := 0; ; attempt++ {
			began := hub.now()
			if err := sc.runBackupStream(sc.ctx, client); model.KindOf(proto.FromStatus(err)) == model.KindUnsupported {
				return // the provider sends no backups
			}
			if time.Duration(hub.now()-began) > steadyTime {
				attempt = 0
			}
			if !conn.sleep(sc.ctx, retryDelay(attempt, hub.cfg.Reconnect)) {
				return
			}
		}
	})
}

// replaceWith replaces the shared connection with one that the peer has just opened, unless it comes
// from another node with the peer's ID.
func (sc *sharedConn) replaceWith(conn *peerConn) bool {
	l := sc.link
	if _, err := l.exchangeEpochs(sc.ctx, conn, sc.live()); err != nil {
		if _, refused := pki.RefusalOf(err); refused {
			l.hub.log.Warn("a connection was refused", "link", l.cfg.Name, "address", conn.peer.Address, "error", err)
		}
		return false
	}
	select {
	case l.incoming <- conn:
	default:
		conn.abandon()
	}
	sc.close("the other node opened a new connection")
	return true
}

// live reports whether a heartbeat currently confirms that the provider is alive.
func (sc *sharedConn) live() bool {
	now := sc.link.hub.now()
	sc.link.mu.Lock()
	defer sc.link.mu.Unlock()
	for _, f := range sc.link.feeds {
		if f.session == nil {
			continue
		}
		f.session.mu.Lock()
		downAt, ever := f.session.machine.DownAt()
		f.session.mu.Unlock()
		if ever && now < downAt {
			return true
		}
	}
	return false
}

// startBulk opens the bulk stream of a session.
func (s *consumerSession) startBulk(conn *peerConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return
	}
	s.bulkRequested, s.onBulk = false, true
	s.work.Go(func() {
		s.receiveBulk(s.ctx, conn)
		s.mu.Lock()
		s.onBulk = false
		s.mu.Unlock()
	})
}

// handleBulkFrame limits how many listings a node applies at a time. They all need the tree's lock,
// and a session that was blocked on that lock could not answer heartbeats.
func (s *consumerSession) handleBulkFrame(raw *proto.RawFrame) error {
	turns := s.feed.link.hub.listings
	select {
	case turns <- struct{}{}:
	case <-s.ctx.Done():
		return s.ctx.Err()
	}

	defer func() { <-turns }()
	return s.handleFrame(raw)
}

// receiveBulk processes frames from the bulk stream until it ends.
func (s *consumerSession) receiveBulk(ctx context.Context, conn *peerConn) {
	clientConn, err := conn.grpc()
	if err != nil {
		return
	}
	stream, err := linkv1.NewLinkServiceClient(clientConn).Bulk(ctx)
	if err != nil {
		return
	}
	join := &linkv1.ConsumerFrame{Body: &linkv1.ConsumerFrame_JoinBulk{JoinBulk: &linkv1.JoinBulk{Session: s.token}}}
	if stream.Send(join) != nil {
		return
	}
	frames, err := receiveFrames(stream, s.handleBulkFrame)
	if _, broken := err.(violation); broken || limitedHere(err) { //nolint:errorlint // as in endsWith
		s.end(err)
		return
	}
	if frames == 0 || ctx.Err() != nil {
		return
	}
	// Part of the listing may be lost, so the feed resumes in a new session from what was
	// acknowledged.
	s.feed.link.hub.log.Warn("the bulk stream ended", "link", s.feed.link.cfg.Name, "mount", s.feed.mount.Name, "error", err)
	s.end(model.Errorf(model.KindUnavailable, "the bulk stream broke during the initial transfer: %w", err))
}
