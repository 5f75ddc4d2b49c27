package peering

import (
	"context"
	"sync"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto/linkv1"
)

// sharedConn is the authenticated connection that all feeds of a consumer's link share, together
// with its bulk connection. When it ends, all their sessions end.
type sharedConn struct {
	link       *link
	conn       *peerConn
	client     linkv1.LinkServiceClient
	ctx        context.Context //nolint:containedctx // the connection's context, for feeds that are added while it is up
	cancel     context.CancelFunc
	work       sync.WaitGroup
	bulkWanted chan struct{} // capacity 1: a session needs a bulk stream
	nextPing   model.Time    // next idle check, 0 while there is a session; guarded by link.mu

	mu  sync.Mutex // guards err
	err error      // why the connection ends
}

// consume runs the link's feeds over conn until it ends.
func (l *link) consume(ctx context.Context, conn *peerConn) error {
	defer conn.abandon()
	named, err := l.exchangeEpochs(ctx, conn, false)
	if err != nil {
		return err
	}
	clientConn, err := conn.grpc()
	if err != nil {
		return err
	}
	release, err := providerRelease(ctx, linkv1.NewLinkServiceClient(clientConn), named)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	sc := &sharedConn{link: l, conn: conn, ctx: ctx, cancel: cancel, bulkWanted: make(chan struct{}, 1)}
	sc.client = linkv1.NewLinkServiceClient(checkedClient{clientConn, sc})
	l.pinged.Store(conn)
	defer l.pinged.Store(nil)
	l.mu.Lock()
	l.shared = sc
	l.setRelease(release)
	for _, f := range l.feeds {
		f.start(sc)
	}
	l.mu.Unlock()
	l.updateStatus()
	l.wake()
	bulk := &bulkConns{shared: sc}
	sc.supervise(bulk)

	l.mu.Lock()
	l.shared = nil
	l.mu.Unlock()
	cancel()
	_ = conn.Close()
	sc.work.Wait()
	bulk.abandon()
	sc.mu.Lock()
	defer sc.mu.Unlock()
	return sc.err
}

// supervise waits for the connection to end. Meanwhile it starts the rare tasks on demand: sending
// this node's report and opening the bulk connection. Most connections carry only heartbeats for
// days, so those tasks have no goroutines of their own waiting.
func (sc *sharedConn) supervise(bulk *bulkConns) {
	introduced, opened := make(chan struct{}, 1), make(chan struct{}, 1)
	news := sc.link.reportDue
	wanted := sc.bulkWanted
	extra := sc.link.incoming
	introduce := func() {
		news = nil
		sc.work.Go(func() {
			sc.sendReport()
			introduced <- struct{}{}
		})
	}
	open := func(spare *peerConn) {
		wanted, extra = nil, nil
		sc.work.Go(func() {
			bulk.open(spare)
			opened <- struct{}{}
		})
	}
	introduce()
	for {
		select {
		case <-news:
			introduce()
		case <-introduced:
			news = sc.link.reportDue
		case <-wanted:
			open(nil)
		case spare := <-extra:
			open(spare)
		case <-opened:
			if !bulk.replaced {
				wanted, extra = sc.bulkWanted, sc.link.incoming
			}
		case <-sc.conn.done:
			sc.drain()
			sc.recordEnd(connectionEnded)
			return
		case <-sc.ctx.Done():
			return
		}
	}
}

// drain gives the feeds up to a second to read the frames received before the connection ended,
// which may contain the reason.
func (sc *sharedConn) drain() {
	sc.link.mu.Lock()
	var ends []chan struct{}
	for _, f := range sc.link.feeds {
		ends = append(ends, f.done)
	}
	sc.link.mu.Unlock()
	timer := time.NewTimer(time.Second)
	defer timer.Stop()
	for _, done := range ends {
		select {
		case <-done:
		case <-timer.C:
			return
		case <-sc.ctx.Done():
			return
		}
	}
}

// close closes the connection on this node's initiative.
func (sc *sharedConn) close(reason string) {
	sc.recordEnd(connectionEnded + ": " + reason)
	_ = sc.conn.Close()
}

// recordEnd records why the connection ended, unless a reason is already known.
func (sc *sharedConn) recordEnd(reason string) {
	sc.mu.Lock()
	defer sc.mu.Unlock()
	if sc.err == nil {
		sc.err = model.Errorf(model.KindUnavailable, "%s", reason)
	}
}

// fail ends the connection with err. The first error wins, unless a later one is a refusal.
func (sc *sharedConn) fail(err error) {
	sc.mu.Lock()
	_, refused := pki.RefusalOf(err)
	if sc.err == nil || refused {
		sc.err = err
	}
	sc.mu.Unlock()
	sc.cancel()
}

// endsWith reports whether a session's error also ends the connection: the peer ended the link,
// violated the protocol, or the connection broke.
func (sc *sharedConn) endsWith(err error) bool {
	if closed(sc.conn) {
		return true
	}
	switch err.(type) { //nolint:errorlint // they are made in one place and never wrapped
	case linkEnds, violation:
		return true
	}
	return false
}

// linkEnds wraps the peer's reason for ending the whole link.
type linkEnds struct{ error }

// Unwrap returns the reason.
func (e linkEnds) Unwrap() error { return e.error }

// idleCheckInterval is how often a connection without sessions is checked.
const idleCheckInterval = 5 * time.Second

// checkIdle pings a connection that has no sessions, and therefore no heartbeats. It returns when
// the next check is due. The caller holds link.mu.
func (sc *sharedConn) checkIdle(now model.Time, sessions int) (due model.Time) {
	switch {
	case sessions > 0:
		sc.nextPing = 0
		return never
	case sc.nextPing == 0:
		sc.nextPing = now + model.Time(idleCheckInterval)
	case now >= sc.nextPing:
		sc.nextPing = now + model.Time(idleCheckInterval)
		sc.work.Go(sc.ping)
	}
	return sc.nextPing
}

// ping ends the connection if the peer does not answer.
func (sc *sharedConn) ping() {
	ctx, cancel := context.WithTimeout(sc.ctx, idleCheckInterval)
	defer cancel()
	if _, err := sc.link.requestEpoch(ctx, sc.client); err != nil && sc.ctx.Err() == nil {
		sc.fail(err)
	}
}
