package peering

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/pki"
	"banyan/tree/subscription"
)

// LinkConfig configures a link. Any change restarts the link, except that exports and mounts are
// added and removed individually while it runs.
type LinkConfig struct {
	ID        model.ContextID // distinguishes a link from a removed one of the same name
	Name      string
	Peer      model.NodeID
	Role      pki.Role      // this node's role on the link
	Dials     bool          // this node opens the connections
	Addresses []string      // host:port, the preferred one first; needed to dial
	Proxy     Proxy         // used when dialling
	Beat      time.Duration // minimum heartbeat interval; 0 uses the hub's interval
	Refusal   pki.Refusal
	Refused   bool // the link must not be used now; Refusal says why
	Purged    bool // with pki.Revoked: the consumer is to delete what it has copied

	// ServerName makes the first attempt send the host name (SNI). The opposite is tried next.
	ServerName bool

	FollowMembers bool     // also dial the addresses that the peer announces
	Members       []string // the peer's stored addresses; read only at start

	Exports []Export // provider only
	Mounts  []Mount  // consumer only

	Known model.Chain   // stored chain of the last accepted consumer; provider only, read at start
	Grace time.Duration // as in Status, after this node's own restart; read at start
}

// Export is one view that a provider offers over a link.
type Export struct {
	Name string
	View *subscription.View // nil while the export is unusable
}

// Mount is where a consumer attaches one of the provider's exports.
type Mount struct {
	Name   string
	Export string // name of the export at the provider; empty for the default export
	Mirror *Mirror
}

// maxFeeds limits the exports that one link carries at a time.
const maxFeeds = 64

// ExportFor resolves an export name from a consumer to an index in exports. The empty name means
// the export created with the link (it has the link's name), or else the only export. It matches none
// among several others, because a mount must not switch to a different export when its own is removed.
func ExportFor(link, name string, exports []string) (at int, found bool) {
	for i, e := range exports {
		isDefault := e == link || len(exports) == 1
		if e == name || name == "" && isDefault {
			return i, true
		}
	}
	return 0, false
}

// beat returns the heartbeat interval that this end asks for.
func (l *link) beat() time.Duration {
	if l.cfg.Beat > 0 {
		return l.cfg.Beat
	}
	return l.hub.cfg.Beat
}

// sameLink reports whether two configurations are equal apart from exports and mounts.
func (c *LinkConfig) sameLink(other *LinkConfig) bool {
	sameIdentity := c.ID == other.ID && c.Name == other.Name && c.Role == other.Role
	samePeer := c.Peer == other.Peer && c.ServerName == other.ServerName && c.FollowMembers == other.FollowMembers
	sameRoute := c.Dials == other.Dials && slices.Equal(c.Addresses, other.Addresses) && c.Proxy == other.Proxy
	sameRefusal := c.Refused == other.Refused && c.Refusal == other.Refusal && c.Purged == other.Purged
	sameConnection := samePeer && sameRoute && c.Beat == other.Beat
	return sameIdentity && sameConnection && sameRefusal
}

// link is one running link: an authenticated connection that carries feeds on a consumer, or export
// sessions on a provider.
type link struct {
	cfg LinkConfig // its exports and mounts may be outdated
	hub *Hub

	due     atomic.Int64             // time of the next tick, as model.Time
	ticking atomic.Bool              // a tick is running
	pinged  atomic.Pointer[peerConn] // the connection of shared, for use without mu
	epochMu sync.Mutex               // held while a consumer's epoch is checked and accepted

	logged outageLog

	announce  atomic.Bool // this node's addresses have changed since they were last sent
	membersMu sync.Mutex  // held while the peer's addresses are stored
	reportMu  sync.Mutex  // held while reports are exchanged with the provider

	// mu guards all below.
	mu           sync.Mutex
	status       Status
	reportedSkew time.Duration  // clock skew last reported; 0 if negligible
	firstUp      model.Time     // when it first came up; 0 if it has not
	stopped      bool           // no more connections are accepted
	knownChain   model.Chain    // chain of the peer's last accepted epoch
	knownAddress string         // the address of that epoch
	heard        model.Time     // when the peer was last confirmed alive, before this start
	arrivals     []arrival      // recent connections whose source differed from the previous one
	incoming     chan *peerConn // connections that the peer dialled
	backups      chan struct{}  // capacity 1: a newer backup is ready for the peer
	problem      error          // the last connection error
	failures     int            // number of connection failures
	skipBackoff  chan struct{}  // capacity 1: skip the current backoff
	reportDue    chan struct{}  // capacity 1: send an updated report to the peer
	grace        gracePeriods   // of planned restarts
	blocked      penalty        // backoff after a protocol violation

	offered []string // the addresses that the peer last announced
	members []string // the learned addresses that are dialled
	stored  []string // those of them that are on disk

	// Consumer only.
	feeds  []*feed     // sorted by name
	shared *sharedConn // nil while there is no connection

	// Provider only.
	exports        []Export
	marks          map[string]*Marks // by export
	sessions       []*providerSession
	conns          []*peerConn    // served by gRPC
	current        *peerConn      // the connection in conns that carries the sessions, or is about to
	brokenAt       model.Time     // when the current connection was last found closed
	bulk           *peerConn      // the newest connection in conns that this node dialled for listings
	dialling       bool           // a new bulk connection is being dialled
	endReason      error          // why the connection ended, if known
	backupStreams  int            // open backup streams
	shownRelease   Release        // what the handshake showed of the peer
	peerSoftware   string         // the version in its last report
	consumerReport *Told          // the consumer's last report
	budget         *requestBudget // shared by all of the consumer's connections
	refusalSent    chan struct{}  // closed once the consumer has been told of a revocation
	firstAddress   int            // index of the address that is dialled first
}

func newLink(hub *Hub, cfg LinkConfig) *link {
	l := &link{
		cfg: cfg, hub: hub, incoming: make(chan *peerConn, 2), backups: make(chan struct{}, 1), refusalSent: make(chan struct{}),
		skipBackoff: make(chan struct{}, 1), reportDue: make(chan struct{}, 1), budget: newRequestBudget(peerBudget),
		status: Status{State: StateConnecting, Since: hub.clock()},
	}
	if len(cfg.Known) > 0 {
		l.knownChain, l.heard = cfg.Known, hub.clock() // the peer may have been connected until just now
	}
	if cfg.FollowMembers {
		l.members, l.stored = cfg.Members, cfg.Members
	}
	if cfg.Refused {
		l.status.State = StateDisabled
		l.status.Detail = cfg.Refusal.String()
	}
	l.grace.begin(hub.now(), cfg.Grace)
	l.due.Store(int64(never))
	l.begin(&cfg)
	return l
}

// dropUnwanted stops the exports and mounts that cfg no longer has, and waits until they are unused.
func (l *link) dropUnwanted(cfg *LinkConfig) {
	l.dropExports(cfg.Exports)
	l.dropMounts(cfg.Mounts)
}

// addWanted starts the exports and mounts of cfg. Call dropUnwanted first.
func (l *link) addWanted(cfg *LinkConfig) {
	l.begin(cfg)
	l.updateStatus()
}

func (l *link) begin(cfg *LinkConfig) {
	l.mu.Lock()
	l.exports = slices.Clone(cfg.Exports)
	l.mu.Unlock()
	for _, m := range cfg.Mounts {
		l.addMount(m)
	}
}

// run keeps the link connected until ctx ends, and then notifies the peer.
func (l *link) run(ctx context.Context) {
	l.logged.stopOn(ctx)
	defer l.finish()
	revoked := l.cfg.Refused && l.cfg.Refusal == pki.Revoked
	switch {
	case revoked && l.cfg.Role == pki.RoleProvider && l.cfg.Dials:
		l.notifyRevoked(ctx)
		return
	case l.cfg.Refused, l.cfg.Role == pki.RoleProvider && !l.cfg.Dials:
		<-ctx.Done() // the peer opens the connections, so there is nothing to dial
		return
	}
	for attempt := 0; ctx.Err() == nil; {
		began, epoch := l.hub.now(), l.peerEpoch()
		conn, err := l.connect(ctx)
		if err == nil {
			l.changeState(StateStarting, "", conn.peer.Address)
			if l.cfg.Role == pki.RoleConsumer {
				err = l.consume(ctx, conn)
			} else {
				err = l.provide(ctx, conn)
			}
			l.noteAddress(conn.peer.Address, time.Duration(l.hub.now()-began))
		}
		l.recordDisconnect(err)
		// If the peer has restarted or failed over, the link does not count as flapping, however short
		// its last session was.
		if time.Duration(l.hub.now()-began) > steadyTime || l.peerEpoch() != epoch {
			attempt = 0
		}
		if l.cfg.Dials {
			l.waitToRetry(ctx, max(l.blockedFor(), retryDelay(attempt, l.hub.cfg.Reconnect)))
			attempt++
		}
	}
}

func (l *link) peerEpoch() model.Epoch {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.knownChain.Last().Epoch
}

// finish ends the sessions, gives a consumer the reason, and closes all connections.
func (l *link) finish() {
	if !l.sayFarewell() {
		return
	}
	l.mu.Lock()
	conns := l.conns
	l.stopped = true
	l.mu.Unlock()
	for _, conn := range conns {
		_ = conn.Close()
	}
	for {
		select {
		case conn := <-l.incoming:
			_ = conn.Close()
		default:
			return
		}
	}
}

// Reconnect timing. The first attempt is immediate. Later ones use exponential backoff with jitter,
// which resets once a connection has lasted steadyTime.
const (
	firstPause  = 250 * time.Millisecond
	steadyTime  = 10 * time.Second
	dialTimeout = 5 * time.Second
)

// retryDelay returns the backoff after an attempt, counted from 0.
func retryDelay(attempt int, limit time.Duration) time.Duration {
	return backoff.Policy{First: firstPause, Max: limit}.Delay(attempt + 1)
}

// waitToRetry waits between connection attempts. A diagnosis can cut the wait short.
func (l *link) waitToRetry(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	case <-l.skipBackoff:
	}
}

// connect dials the addresses, or waits for the peer to.
func (l *link) connect(ctx context.Context) (*peerConn, error) {
	if !l.cfg.Dials {
		select {
		case conn := <-l.incoming:
			return conn, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	l.hub.ways.expire(l.hub.now())
	return l.dialWithProgress(ctx, l.showStall)
}

// showStall sets the link's detail to the current problem while dialling continues, which can take
// most of a minute. It does not overwrite the fuller explanation from an earlier attempt.
func (l *link) showStall(err error) {
	next := "; still waiting"
	inHandshake := model.KindOf(err) == model.KindTimeout
	if inHandshake {
		next = "; other ways are being tried"
	}

	l.mu.Lock()
	explained := l.status.Detail == err.Error()
	if inHandshake && model.KindOf(l.problem) == model.KindTimeout {
		explained = l.status.Detail == l.problem.Error()
	}
	changed := false
	if l.status.State == StateConnecting && !explained {
		changed = l.setState(StateConnecting, err.Error()+next)
		l.status.Problem = err.Error()
		l.status.Failed = l.hub.clock()
	}
	l.mu.Unlock()

	if changed {
		l.notify()
	}
}

func (l *link) dial(ctx context.Context) (*peerConn, error) { return l.dialWithProgress(ctx, nil) }

// dialWithProgress is dial with a callback for slow attempts; see dialPlan.stalled.
func (l *link) dialWithProgress(ctx context.Context, stalled func(error)) (*peerConn, error) {
	addresses := l.addresses()
	if len(addresses) == 0 {
		return nil, &model.Error{
			Kind: model.KindInvalid, Detail: "link " + l.cfg.Name + " has no address to dial", Remedy: "set its addresses to host:port",
		}
	}
	plan := l.plan(addresses)
	plan.stalled, plan.to.Stalled = stalled, stalled
	conn, err := l.hub.connectTo(ctx, plan, l.pkiConfig())
	if err == nil {
		l.noteRoute(conn)
		l.recordArrival(conn)
	}
	return conn, err
}

func (l *link) plan(addresses []string) dialPlan {
	plan := newPlan(l.cfg.Name, addresses, l.cfg.Proxy, l.cfg.ServerName)
	plan.announced = slices.DeleteFunc(slices.Clone(addresses), func(address string) bool { return slices.Contains(l.cfg.Addresses, address) })
	return plan
}

// pkiConfig returns how the link authenticates when it dials.
func (l *link) pkiConfig() pki.Config {
	config := l.hub.pkiConfig(pki.ProtocolConsumer)
	if l.cfg.Role == pki.RoleProvider {
		config = l.hub.pkiConfig(pki.ProtocolProvider)
	}
	config.Node = l.cfg.Peer
	return config
}

// noteRoute records the route and transport of the newest connection.
func (l *link) noteRoute(conn *peerConn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.status.Route, l.status.Transport = conn.route, conn.transport
}

// acceptConn takes a connection that the peer dialled. A consumer opens its urgent or bulk streams on
// it. From a provider it is the shared connection, the bulk connection, or a replacement for a
// shared connection that the provider has abandoned.
func (l *link) acceptConn(conn *peerConn) {
	if l.cfg.Role == pki.RoleProvider {
		l.adopt(conn)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.stopped {
		select {
		case l.incoming <- conn:
			return
		default:
		}
	}
	_ = conn.Close()
}

func closed(conn *peerConn) bool {
	select {
	case <-conn.done:
		return true
	default:
		return false
	}
}

// startTimeout is how long a session may take to get its first heartbeat echoed.
const startTimeout = 10 * time.Second
