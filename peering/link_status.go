package peering

import (
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/tree/subscription"
)

// State is the state of a link or of one of its feeds.
type State string

// The states.
const (
	StateConnecting State = "connecting" // not connected
	StateStarting   State = "starting"   // connected, but no heartbeat echoed yet
	StateUp         State = "up"         // for a link: all its feeds are up
	StatePartial    State = "partial"    // link only: some feeds are up, some are not
	StateIdle       State = "idle"       // link only: connected, with no feeds
	StateStalled    State = "stalled"    // heartbeats work, but announced data does not arrive
	StateStale      State = "stale"      // heartbeats fail
	StateRefused    State = "refused"
	StateWithdrawn  State = "withdrawn" // feed only: its export is no longer granted
	StateDisabled   State = "disabled"
)

// Status is the state of a link, with details and statistics.
type Status struct {
	State    State
	Since    model.Time
	Skew     time.Duration // how far the clock of the peer is ahead of this node's, negative for behind
	Lag      time.Duration // latest heartbeat round-trip time of the slowest feed
	Detail   string
	Address  string     // the peer's network address
	Route    string     // address and proxy that were dialled; empty if the peer dials
	Problem  string     // the last connection error, retained after reconnecting
	Failed   model.Time // when Problem occurred
	PeerName string
	Release  Release       // the peer's
	Heard    model.Time    // when the peer was last confirmed alive
	Stale    bool          // consumer only: some mirrored data has not caught up after an outage
	Contexts int           // consumer only: number of mirrored contexts
	Loop     string        // route by which this node's own data came back and was refused
	Beat     time.Duration // longest heartbeat interval among the feeds
	Feeds    []FeedStatus  // sorted by name; read-only

	Transport string // how the newest connection is carried: TransportDirect or TransportWebSocket, and any remark

	Grace time.Duration // how much longer a planned restart explains that the link is down
	// Returning means that this node has just started, and that the provider is expected to
	// reconnect or has only just done so.
	Returning bool
}

// FeedStatus is the status of one feed: a mount on a consumer, or a subscribed export on a
// provider.
type FeedStatus struct {
	Mount    string // empty at a provider
	Export   string // on a consumer, empty for the default export
	State    State
	Since    model.Time
	Detail   string
	Lag      time.Duration
	Skew     time.Duration
	Heard    model.Time
	Stale    bool
	AsOf     model.Time    // mount only: when the data was last confirmed
	Lanes    []LaneLag     // mount only: lanes that are behind
	Interval time.Duration // mount only: minimum time between samples; 0 live, negative never
	Contexts int
	Loop     string
	Refused  string                      // consumer only: rejected nodes behind the provider, with reasons
	Beat     time.Duration               // heartbeat interval; an outage is detected after two
	Wanted   []subscription.InterestRule // consumer only: requested update rates; read-only
}

// name returns the name that distinguishes the feed from others on the link.
func (f *FeedStatus) name() string {
	if f.Mount != "" {
		return f.Mount
	}
	return f.Export
}

// setState sets a feed's state.
func (f *FeedStatus) setState(state State, detail string, now model.Time) {
	if f.State != state {
		f.Since = now
	}
	f.State, f.Detail = state, detail
}

// sameReport reports whether two statuses are equal apart from statistics.
func (f *FeedStatus) sameReport(other *FeedStatus) bool {
	sameFeed := f.Mount == other.Mount && f.Export == other.Export
	sameState := f.State == other.State && f.Detail == other.Detail && f.Stale == other.Stale
	sameRejections := f.Loop == other.Loop && f.Refused == other.Refused
	sameRates := f.Beat == other.Beat && slices.EqualFunc(f.Wanted, other.Wanted, sameRule)
	sameStatus := sameState && sameRejections && sameRates
	return sameFeed && sameStatus
}

// statesBySeverity lists the states of feeds that are not up, most severe first.
var statesBySeverity = []State{StateStale, StateRefused, StateWithdrawn, StateStalled, StateConnecting, StateStarting}

// combinedState derives a link's state from its feeds. It is up only if all of them are.
func combinedState(feeds []FeedStatus) (State, string) {
	var bad []string
	state, up := StateUp, 0
	for i := range feeds {
		f := &feeds[i]
		if f.State == StateUp {
			up++
			continue
		}
		if state == StateUp || slices.Index(statesBySeverity, f.State) < slices.Index(statesBySeverity, state) {
			state = f.State
		}
		text := f.Detail
		if len(feeds) > 1 {
			text = strings.TrimSuffix(f.name()+" is "+string(f.State)+": "+text, ": ")
		}
		bad = append(bad, text)
	}
	if up > 0 && up < len(feeds) {
		state = StatePartial
	}
	return state, strings.Join(bad, "; ")
}

// updateStatus recomputes the link's status from its feeds, and notifies the listener of a change.
func (l *link) updateStatus() {
	l.mu.Lock()
	feeds := l.feedStatuses()
	changed := !slices.EqualFunc(feeds, l.status.Feeds, func(a, b FeedStatus) bool { return a.sameReport(&b) })
	l.aggregate(feeds)
	switch {
	case l.cfg.Role == pki.RoleProvider && len(feeds) == 0:
		changed = l.updateIdleState() || changed
	case l.cfg.Role == pki.RoleConsumer && l.shared == nil:
	case len(feeds) == 0:
		changed = l.setState(StateIdle, "the link has no mounts") || changed
	default:
		state, detail := combinedState(feeds)
		if detail == "" {
			detail = l.describeSkew()
		}
		changed = l.setState(state, detail) || changed
	}
	l.mu.Unlock()
	if changed {
		l.notify()
	}
}

// feedStatuses returns the status of each feed. The caller holds mu.
func (l *link) feedStatuses() (feeds []FeedStatus) {
	if l.cfg.Role == pki.RoleConsumer {
		for _, f := range l.feeds {
			feeds = append(feeds, f.status)
		}
		return feeds
	}
	for _, s := range l.sessions {
		if !closed(s.conn) { // otherwise the session is about to end
			feeds = append(feeds, s.status)
		}
	}
	slices.SortStableFunc(feeds, func(a, b FeedStatus) int { return strings.Compare(a.Export, b.Export) })
	return feeds
}

// aggregate combines the feeds' statistics into the link's status. The caller holds mu.
func (l *link) aggregate(feeds []FeedStatus) {
	s := &l.status
	s.Feeds = feeds
	s.Lag = 0
	s.Beat = 0
	s.Stale = false
	s.Contexts = 0
	s.Loop = ""
	newest := model.Time(0) // not s.Heard: a clock can be set back
	for i := range feeds {
		f := &feeds[i]
		if f.Heard > newest {
			newest = f.Heard
			s.Heard = f.Heard
			s.Skew = f.Skew
		}
		s.Lag = max(s.Lag, f.Lag)
		s.Beat = max(s.Beat, f.Beat)
		s.Stale = s.Stale || f.Stale
		s.Contexts = s.Contexts + f.Contexts
		if s.Loop == "" {
			s.Loop = f.Loop
		}
	}
}

// continueOutage dates the state of a new feed, and that of its link, from when the provider was last
// heard, so that a restart does not shorten an outage. The caller holds mu.
func (l *link) continueOutage(added *feed) {
	if added.status.Heard == 0 || l.status.State != StateConnecting {
		return
	}

	added.status.Since = added.status.Heard
	l.status.Since = added.status.Heard
	for _, f := range l.feeds {
		l.status.Since = max(l.status.Since, f.status.Heard)
	}
}

// notify passes the link's status to the log and to HubConfig.Changed.
func (l *link) notify() {
	l.logged.write(l.hub.log, l.cfg.Name, l.statusNow, l.hub.now())
	l.hub.changed(l.cfg.Name, l.statusNow())
}

// statusAsOf returns the link's status with statistics as of now.
func (l *link) statusAsOf(now model.Time) Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refresh(now)
	saved := l.status
	if len(saved.Feeds) > 0 {
		l.aggregate(l.feedStatuses())
	}
	status := l.status
	status.Grace = l.grace.left(now)
	status.Returning = l.returning(now)
	l.status = saved // so that the next tick still sees the change and reports it
	return status
}

func (l *link) statusNow() Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	status := l.status
	status.Grace = l.grace.left(l.hub.now())
	return status
}

// setState sets the link's state and reports whether it changed. The caller holds mu.
func (l *link) setState(state State, detail string) bool {
	changed := l.status.State != state || l.status.Detail != detail
	if l.status.State != state {
		l.status.Since = l.hub.clock()
		if state == StateUp {
			l.hub.traffic.ups.Add(1)
			l.grace.end(l.hub.now())
			l.noteUp(l.hub.now())
		}
	}
	l.status.State, l.status.Detail = state, detail
	return changed
}

// changeState is setState for a caller that does not hold mu. It also notifies the listener.
func (l *link) changeState(state State, detail, address string) {
	l.mu.Lock()
	changed := l.setState(state, detail)
	if address != "" {
		l.status.Address = address
	}
	l.mu.Unlock()
	if changed {
		l.notify()
	}
}

// recordDisconnect records why the link is down. If the provider revoked it, the mirrored data is
// removed from the tree.
func (l *link) recordDisconnect(err error) {
	state, detail := StateConnecting, ""
	if err != nil {
		detail = err.Error()
		if _, refused := pki.RefusalOf(err); refused {
			state = StateRefused
		}
		l.hub.traffic.failures.Add(1)
		l.recordProblem(detail)
		l.mu.Lock()
		l.problem = err
		l.failures++
		l.mu.Unlock()
		l.disconnectFeeds(revocationOf(err), detail)
	} else {
		l.disconnectFeeds(notRevoked, "")
	}
	l.changeState(state, detail, "")
	l.updateStatus()
}

// recordProblem records a problem, which stays visible after the link recovers.
func (l *link) recordProblem(detail string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.status.Problem = detail
	l.status.Failed = l.hub.clock()
}
