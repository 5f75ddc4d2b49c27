package peering

import (
	"context"
	"slices"
	"strings"
	"time"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/pki"
)

// feed is one mount of a consumer's link. It has its own session on the link's current connection,
// and restarts that session independently of other feeds.
type feed struct {
	link  *link
	mount Mount

	// link.mu guards all below.
	status    FeedStatus
	session   *consumerSession   // nil while there is none
	stop      context.CancelFunc // stops the feed's goroutine; nil if not started
	done      chan struct{}      // closed when the feed's goroutine has exited
	overLimit penalty            // backoff after exceeding a limit of this node
}

// dropMounts stops the feeds that are not in wanted. On return their mirrors are no longer in use.
func (l *link) dropMounts(wanted []Mount) {
	l.mu.Lock()
	var ended []*feed
	l.feeds = slices.DeleteFunc(l.feeds, func(f *feed) bool {
		gone := !slices.Contains(wanted, f.mount)
		if gone {
			ended = append(ended, f)
		}
		return gone
	})
	for _, f := range ended {
		if f.stop != nil {
			f.stop()
		}
	}
	l.mu.Unlock()
	for _, f := range ended {
		if f.done != nil {
			<-f.done
		}
	}
}

// addMount adds a feed, and starts it if the link is connected.
func (l *link) addMount(m Mount) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.ContainsFunc(l.feeds, func(f *feed) bool { return f.mount == m }) {
		return
	}
	place := m.Mirror.Place()
	if len(place.Chain) > 0 && (len(l.knownChain) == 0 || place.Heard > l.heard) {
		l.knownChain = place.Chain
	}
	l.heard = max(l.heard, place.Heard)
	f := &feed{link: l, mount: m, status: FeedStatus{
		Mount: m.Name, Export: m.Export, State: StateConnecting, Since: l.hub.clock(), Stale: true, Contexts: m.Mirror.Count(), Heard: place.Heard, AsOf: place.Heard,
	}}
	l.feeds = append(l.feeds, f)
	l.continueOutage(f)
	slices.SortFunc(l.feeds, func(a, b *feed) int { return strings.Compare(a.mount.Name, b.mount.Name) })
	if l.shared != nil {
		f.start(l.shared)
	}
}

// start runs the feed on a connection. The caller holds link.mu.
func (f *feed) start(sc *sharedConn) {
	ctx, cancel := context.WithCancel(sc.ctx)
	done := make(chan struct{})
	f.stop, f.done = cancel, done
	f.begin()
	f.mount.Mirror.setWake(f.link.wake)
	sc.work.Go(func() {
		defer close(done)
		f.run(ctx, sc)
	})
}

// run restarts the feed's session on the connection until ctx ends. A refusal of one feed does not
// affect the others.
func (f *feed) run(ctx context.Context, sc *sharedConn) {
	for attempt := 0; f.waitOutPenalty(ctx, sc); attempt++ {
		began := f.link.hub.now()
		f.mount.Mirror.restarting.Store(false)
		err := f.follow(ctx, sc)
		if o, broken := err.(violation); broken { //nolint:errorlint // as in endsWith
			f.link.recordViolation(o.error)
		}
		if announcesRestart(err) {
			f.link.expectRestart()
		}
		if limitedHere(err) {
			f.overflowed(err)
		}
		if ctx.Err() != nil {
			return
		}
		if sc.endsWith(err) {
			sc.fail(err)
			return
		}
		f.recordEnd(err)
		if time.Duration(f.link.hub.now()-began) > steadyTime {
			attempt = 0
		}
		sc.conn.sleep(ctx, retryDelay(attempt, f.link.hub.cfg.Reconnect))
	}
}

// recordEnd records why a session ended while the connection stayed up. A withdrawn export is
// removed from the tree, which is safe because no session is using the mirror.
func (f *feed) recordEnd(err error) {
	reason, refused := pki.RefusalOf(err)
	switch {
	case refused && reason == pki.Withdrawn:
		f.withdraw(err.Error())
	case refused, model.KindOf(err) == model.KindUnsupported:
		f.setState(StateRefused, err.Error())
	default:
		f.setState(StateStarting, err.Error())
	}
	f.link.recordProblem(err.Error())
	f.link.updateStatus()
}

func (f *feed) withdraw(detail string) {
	if m := f.mount.Mirror; m.Count() > 0 || m.place.View != 0 {
		m.Purge()
	}
	f.link.mu.Lock()
	f.status.Stale = false
	f.status.Contexts = 0
	f.status.Loop = ""
	f.link.mu.Unlock()
	f.setState(StateWithdrawn, detail)
}

func (f *feed) setState(state State, detail string) {
	f.link.mu.Lock()
	defer f.link.mu.Unlock()
	f.status.setState(state, detail, f.link.hub.clock())
}

// begin marks the feed as starting. A withdrawn feed stays withdrawn until a session is up. The
// caller holds link.mu.
func (f *feed) begin() {
	if f.status.State != StateWithdrawn {
		f.status.setState(StateStarting, "", f.link.hub.clock())
	}
}

// disconnectFeeds marks all feeds as disconnected, and removes their mirrored data if the link was
// revoked. No session may be using a mirror.
func (l *link) disconnectFeeds(revokedAs revocation, detail string) {
	l.mu.Lock()
	feeds := slices.Clone(l.feeds)
	l.mu.Unlock()
	for _, f := range feeds {
		l.mu.Lock()
		gone := f.status.State == StateWithdrawn
		l.mu.Unlock()
		switch {
		case revokedAs != notRevoked:
			f.mount.Mirror.revoked.Store(revokedAs)
			f.withdraw(detail)
		case !gone:
			f.setState(StateConnecting, "")
		}
	}
}

// tickFeeds drives the feeds' heartbeats. A session whose heartbeats fail is restarted if other
// sessions on the connection still work; otherwise the connection is closed, once it is dead.
func (l *link) tickFeeds(now model.Time) (due model.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.restartForComparison()

	due = never
	var silent []*feed
	var newest model.Time // send time of the newest echoed heartbeat
	var interval time.Duration
	sessions := 0
	for _, f := range l.feeds {
		if f.session == nil {
			continue
		}
		sessions++
		state, echoed, name, next := f.session.tick(now, &f.status)
		due = min(due, next)
		interval = max(interval, f.status.Beat)
		if name != "" {
			l.status.PeerName = name
		}
		if state == "" || f.status.State == StateWithdrawn && state == StateStarting {
			continue
		}
		newest = max(newest, echoed)
		f.status.setState(state, defaultDetail(state), l.hub.clock())
		if state == StateStale {
			silent = append(silent, f)
		}
	}
	for _, f := range silent {
		if l.shared == nil || f.session.silentAlone(newest) {
			f.session.end(model.Errorf(model.KindTimeout, "heartbeats fail on this feed, although other feeds on the connection work"))
		} else if f.session.dead(now) {
			l.shared.close(defaultDetail(StateStale))
		}
	}
	if l.shared != nil {
		l.shared.conn.keepalive.interval.Store(int64(interval))
		due = min(due, l.shared.checkIdle(now, sessions))
	}
	return due
}

// defaultDetail returns the default detail text of a state.
func defaultDetail(state State) string {
	switch state {
	case StateStale:
		return "heartbeats get no answer"
	case StateStalled:
		return "announced updates are not arriving"
	default:
		return ""
	}
}

// tick sends due heartbeats. It returns the session's state, the send time of the newest echoed
// heartbeat, the provider's name, and when to call it next.
func (s *consumerSession) tick(now model.Time, status *FeedStatus) (state State, echoed model.Time, peer string, due model.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return "", 0, "", never
	}
	s.machine.Tick(now)
	s.flush()
	s.copyStats(now, status)
	downAt, ever := s.machine.DownAt()
	state = StateUp
	switch {
	case !ever && time.Duration(now-s.began) < startTimeout:
		state = StateStarting
	case now >= downAt:
		state = StateStale
		if !fault.Planted(fault.StaleNeverSet) {
			s.machine.Cut()
		}
	case !s.machine.Up(now):
		state = StateStalled
	}
	if s.healthy = state == StateUp && !status.Stale && !s.machine.needsComparison; !s.healthy {
		return state, s.machine.heartbeats.echoed, s.machine.PeerName(), now
	}
	return state, s.machine.heartbeats.echoed, s.machine.PeerName(), min(s.machine.heartbeats.idleUntil(), downAt)
}

// copyStats copies the session's statistics into status. The caller holds mu.
func (s *consumerSession) copyStats(now model.Time, status *FeedStatus) {
	m := s.machine.mirror
	status.Lag = s.machine.Lag()
	status.Skew = s.machine.heartbeats.skew
	status.Heard = m.place.Heard
	status.Beat = s.machine.heartbeats.interval
	status.Wanted = s.machine.wanted
	status.Stale = m.stale.link != nil
	status.Contexts = m.Count()
	status.Loop = m.Loop()
	status.Refused = m.Refused()
	status.AsOf = s.machine.asOf(now)
	status.Lanes = s.machine.heartbeats.behind(now)
	status.Interval = s.machine.interval()
}

// refresh updates the statistics of the link's feeds, which age between ticks. The caller holds mu.
func (l *link) refresh(now model.Time) {
	for _, f := range l.feeds {
		if f.session != nil {
			f.session.refresh(now, &f.status)
		}
	}
	for _, s := range l.sessions {
		s.mu.Lock()
		s.copyStats(&s.status)
		s.mu.Unlock()
	}
}

func (s *consumerSession) refresh(now model.Time, status *FeedStatus) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.ended {
		s.copyStats(now, status)
	}
}

// dead reports whether to close the connection of this stale session.
func (s *consumerSession) dead(now model.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	beats := s.machine.heartbeats
	return s.shared.conn.keepalive.dead(now, max(s.began, beats.downAt()), beats.interval, beats.lag)
}

// silentAlone reports whether another session on the connection got an echo after this session's
// echoes had stopped.
func (s *consumerSession) silentAlone(newest model.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return newest > max(s.began, s.machine.heartbeats.echoed)+model.Time(s.machine.heartbeats.interval)
}
