package peering

import (
	"context"
	"crypto/tls"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
)

// HubConfig is what all links of a node have in common.
type HubConfig struct {
	Self        tree.Hop
	Epoch       model.Epoch
	Chain       model.Chain // epoch history of this node's change numbers
	Tree        *tree.Tree
	Certificate func() *tls.Certificate
	Pins        pki.Pins
	// CertificateFor is as in pki.Config. Without it, peers whose clocks are far apart do not link.
	CertificateFor func(peer time.Time) *tls.Certificate
	// Frames rate-limits what other nodes send. If nil, the hub makes its own.
	Frames *connlimit.Frames
	Logger hclog.Logger
	// Beat is the heartbeat interval, default 2 s. A link counts as down after two intervals. A
	// shorter one detects outages sooner, but may mistake a busy machine for an outage.
	Beat time.Duration
	// Reconnect is the maximum backoff between connection attempts, default 10 s. A link may stay
	// down this long after an outage has ended.
	Reconnect time.Duration
	// Now is the wall clock shown to users and peers; time.Now if nil. It may jump at any time,
	// because heartbeats and backoff use a monotonic clock.
	Now func() time.Time
	// Dial opens connections. If nil, plain TCP is used, without proxies.
	Dial Dialer
	// Lines injects network faults into links; none if nil.
	Lines Lines
	// Software is the program's version.
	Software string
	// Release is the program's release, which it names in the handshake.
	Release string
	// Outdated reports whether a peer's release is too old for this node to work fully with it. Such a
	// peer stays linked, but is sent no request or search of a restricted caller. It is optional.
	Outdated func(release string) bool
	// Inspect can add to this node's report on a link before it is sent to the peer.
	Inspect func(link string, report *linkv1.InspectResponse)
	// Execute runs a request from the consumer of the named link.
	Execute func(ctx context.Context, link string, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error)
	// Look returns the outcome of an earlier request without running it.
	Look func(ctx context.Context, link string, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error)
	// Explain returns the access decisions that this node and those behind it would make on a
	// request from the consumer of the named link.
	Explain func(ctx context.Context, link string, request *linkv1.ExplainRequest) (*linkv1.ExplainResponse, error)
	// OfferEvents and FetchEvents serve this node's event log to the consumer of the named link. If
	// they are nil, no events are served.
	OfferEvents func(ctx context.Context, link string, request *linkv1.OfferEventsRequest) (*linkv1.OfferEventsResponse, error)
	FetchEvents func(ctx context.Context, link string, request *linkv1.FetchEventsRequest) (*linkv1.FetchEventsResponse, error)
	// Search searches events on this node and those behind it. If nil, searching is unsupported.
	Search func(ctx context.Context, link string, request *linkv1.SearchRequest) (*linkv1.SearchResponse, error)
	// Count counts events as Search finds them.
	Count func(ctx context.Context, link string, request *linkv1.CountRequest) (*linkv1.CountResponse, error)
	// Authors lists or updates the restrictions that are stored for a consumer's users.
	Authors func(ctx context.Context, link string, request *linkv1.AuthorsRequest) (*linkv1.AuthorsResponse, error)
	// History returns past values of this node and of those behind it.
	History func(ctx context.Context, link string, request *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error)
	// Redeem serves a node that joins with an invitation. Joining returns nil while an invitation
	// is open; otherwise joining nodes are refused.
	Redeem  func(ctx context.Context, candidate pki.Peer, request *linkv1.RedeemRequest) (*linkv1.RedeemResponse, error)
	Joining func() error
	// Recover serves the holder of a token for a backup that this node stores for another.
	Recover func(ctx context.Context, candidate pki.Peer, secret []byte) (Recovery, error)
	// Meet accepts or rejects the peer's epoch on a new connection; nil accepts all.
	Meet func(ctx context.Context, m Meeting) error
	// Cloned reports whether Meet has seen several machines on a link. Optional.
	Cloned func(ctx context.Context, link string) bool
	// Confirm is called before this node sends its epoch to a peer. It fails if another member of
	// the cluster has taken over, since the peer would mistake the old epoch for a clone. It is nil
	// on a single node.
	Confirm func(ctx context.Context) error
	// Members returns the addresses that this node announces. Learned stores a peer's announced
	// addresses when they have changed, and Stored returns what is on disk after that. Reported
	// receives what a peer has done with this node's addresses. All are optional.
	Members  func() []string
	Learned  func(ctx context.Context, link string, members []string)
	Stored   func(link string) []string
	Reported func(ctx context.Context, link string, u Uptake)
	// Permitted receives a consumer's enrolment policy, which replaces its previous one. Optional.
	Permitted func(p Permitted)
	// Twins is called when two nodes with the same ID alternate on a link, with their latest
	// addresses. Optional.
	Twins func(link, address, other string)
	// Reverted is called when a link's consumer shows that this node was reverted to a snapshot of its
	// memory. That is only the consumer's claim. Optional.
	Reverted func(ctx context.Context, link string)
	// Restores lists this node's own restores from backup.
	Restores []RestoreID
	// Succeed pins a peer's rotated root CA in place of the old one on all links with that peer,
	// and returns once that is durable.
	Succeed func(ctx context.Context, who pki.Peer) error
	// Shelf stores the backups of providers, and Backups supplies this node's own. Both are
	// optional.
	Shelf   Shelf
	Backups BackupSource
	// Mute returns the nodes that cannot store alerts. It is optional, is called for each
	// heartbeat, and must not block.
	Mute func() []MuteNode
	// Wished is called when the result of Wishes has changed. It must not block.
	Wished func()
	// Changed is called when the state of a link changes.
	Changed func(link string, status Status)
}

// Hub runs the links of a node: it accepts, dials and monitors their connections.
type Hub struct {
	linkv1.UnimplementedLinkServiceServer
	linkv1.UnimplementedJoinServiceServer
	cfg       HubConfig
	createdAt time.Time
	log       hclog.Logger
	listener  *connListener
	incoming  chan incomingConn // from Accept

	ways       wayCache
	traffic    traffic
	rates      rateRequests
	reconnects reconnects
	meters     meters
	notes      pki.Notes
	server     *grpc.Server
	wake       chan struct{} // capacity 1: a link needs a tick

	listings chan struct{} // semaphore of 2, so that one is decoded while another is applied; see handleBulkFrame

	// reconciling serialises Reconcile: an old link and a new one must not use a mirror at once.
	reconciling sync.Mutex

	restarting atomic.Bool // the coming stop is planned

	notices sync.Map // the latest Notice of each link, by its name
	sent    sync.Map // the *Sent of each consumer, by its ID

	// mu guards links, starting and refusals.
	mu       sync.Mutex
	links    map[string]*runningLink
	starting []LinkConfig           // what Reconcile adds to links once the old ones have stopped
	refusals map[string]pki.Refusal // why each stopped link was stopped
	ctx      context.Context        //nolint:containedctx // the parent of the links' contexts; Reconcile starts links outside Run
}

// runningLink is a link with the handle of its goroutine.
type runningLink struct {
	mounts []Mount // as of the last Reconcile, which alone uses it
	link   *link
	cancel context.CancelFunc
	done   chan struct{}
}

// Services lists every gRPC service available over links.
var Services = []*grpc.ServiceDesc{&linkv1.LinkService_ServiceDesc, &linkv1.JoinService_ServiceDesc}

// NewHub returns a hub. Links do nothing until Run is called.
func NewHub(cfg HubConfig) *Hub {
	if cfg.Beat == 0 {
		cfg.Beat = 2 * time.Second
	}
	if cfg.Dial == nil {
		cfg.Dial = DialEach(func(ctx context.Context, address string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		})
	}
	if cfg.Reconnect == 0 {
		cfg.Reconnect = 10 * time.Second
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Frames == nil {
		cfg.Frames = connlimit.NewFrames()
	}
	if cfg.Lines == nil {
		cfg.Lines = noFaults{}
	}
	h := &Hub{
		cfg: cfg, createdAt: time.Now(), log: cfg.Logger.Named("peering"), listener: newConnListener(), server: newServer(), wake: make(chan struct{}, 1),
		links: make(map[string]*runningLink), refusals: make(map[string]pki.Refusal), listings: make(chan struct{}, 2),
		incoming: make(chan incomingConn),
	}
	for _, service := range Services {
		h.server.RegisterService(budgeted(*service), h)
	}
	return h
}

// now returns monotonic time, for measuring durations.
func (h *Hub) now() model.Time { return model.TimeOf(h.createdAt.Add(time.Since(h.createdAt))) }

// clock returns the node's wall-clock time.
func (h *Hub) clock() model.Time { return model.TimeOf(h.cfg.Now()) }

func (h *Hub) changed(name string, status Status) {
	if h.cfg.Changed != nil {
		h.cfg.Changed(name, status)
	}
}

// Run serves listener, which may be nil, and runs the links given to Reconcile. When ctx ends, it
// closes all connections.
func (h *Hub) Run(ctx context.Context, listener net.Listener) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	h.reconnects.begin(h.now())
	h.mu.Lock()
	h.ctx = ctx
	for _, r := range h.links {
		h.start(r)
	}
	h.mu.Unlock()
	var work sync.WaitGroup
	work.Go(func() { _ = h.server.Serve(h.listener) })
	work.Go(func() { h.watch(ctx) })
	work.Go(func() { h.acceptIncoming(ctx) })
	if listener != nil {
		work.Go(func() { h.accept(ctx, listener) })
		context.AfterFunc(ctx, func() { _ = listener.Close() })
	}
	<-ctx.Done()
	h.Reconcile(nil)
	h.server.Stop()
	_ = h.listener.Close()
	work.Wait()
	return nil
}

func (h *Hub) all() []*runningLink {
	h.mu.Lock()
	defer h.mu.Unlock()
	list := make([]*runningLink, 0, len(h.links))
	for _, r := range h.links {
		list = append(list, r)
	}
	return list
}

// Reconcile starts, stops and restarts links so that the running ones match wanted. A link that is
// removed tells its peer.
func (h *Hub) Reconcile(wanted []LinkConfig) {
	h.reconciling.Lock()
	defer h.reconciling.Unlock()
	byName := make(map[string]*LinkConfig, len(wanted))
	for i := range wanted {
		byName[wanted[i].Name] = &wanted[i]
	}
	// Stop the links that were removed or changed, and the exports and mounts that are gone.
	var work sync.WaitGroup
	h.mu.Lock()
	for name, r := range h.links {
		cfg, keep := byName[name]
		if keep && cfg.sameLink(&r.link.cfg) {
			if cfg.Role == pki.RoleProvider || !slices.Equal(r.mounts, cfg.Mounts) { // otherwise there is nothing to drop
				work.Go(func() { r.link.dropUnwanted(cfg) })
			}
			r.mounts = slices.Clone(cfg.Mounts)
			continue
		}
		h.refusals[name] = pki.Revoked
		if keep && cfg.ID == r.link.cfg.ID {
			h.refusals[name] = pki.RefusedOtherwise // a stopped link restarts with the new configuration
			if cfg.Refused {
				h.refusals[name] = cfg.Refusal
			}
		}
		delete(h.links, name)
		work.Go(r.stop)
	}
	h.starting = slices.DeleteFunc(slices.Clone(wanted), func(c LinkConfig) bool { return h.links[c.Name] != nil })
	h.mu.Unlock()
	work.Wait()
	h.cfg.Lines.Forget(func(link string) bool { return byName[link] != nil })
	// Start the new links, and then the new exports and mounts of the others.
	h.mu.Lock()
	h.starting = nil
	var unchanged []*runningLink
	for name, cfg := range byName {
		if r := h.links[name]; r != nil {
			unchanged = append(unchanged, r)
			continue
		}
		r := &runningLink{link: newLink(h, *cfg), mounts: slices.Clone(cfg.Mounts)}
		h.links[name] = r
		if h.ctx != nil && h.ctx.Err() == nil {
			h.start(r)
		}
	}
	h.mu.Unlock()
	for _, r := range unchanged {
		r.link.addWanted(byName[r.link.cfg.Name])
	}
}

func (h *Hub) start(r *runningLink) {
	ctx, cancel := context.WithCancel(h.ctx)
	r.cancel, r.done = cancel, make(chan struct{})
	go func() {
		defer close(r.done)
		r.link.run(ctx)
	}()
}

func (r *runningLink) stop() {
	if r.cancel == nil {
		return
	}
	r.cancel()
	<-r.done
}

// farewellFor returns the Farewell that explains why the named link was stopped.
func (h *Hub) farewellFor(name string) *linkv1.Farewell {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.ctx.Err() != nil && h.restarting.Load() {
		return &linkv1.Farewell{Link: true, Error: proto.FromError(model.Errorf(model.KindUnavailable, "%s", h.cfg.Self.Name+restartFarewell))}
	}
	if h.ctx.Err() != nil {
		return &linkv1.Farewell{Link: true, Error: proto.FromError(model.Errorf(model.KindUnavailable, "%s shut down; waiting for it to come back", h.cfg.Self.Name))}
	}
	if h.refusals[name] == pki.RefusedOtherwise { // the link restarts with new settings, which is not a refusal
		return &linkv1.Farewell{Link: true, Error: proto.FromError(model.Errorf(model.KindUnavailable, "the link was changed at %s; waiting for it to reconnect", h.cfg.Self.Name))}
	}
	return &linkv1.Farewell{Link: true, Error: proto.FromError(refuse(h.refusals[name])), Refusal: h.refusals[name].String()}
}

// Status returns the status of the named link, and whether the link exists.
func (h *Hub) Status(name string) (Status, bool) {
	h.mu.Lock()
	r := h.links[name]
	h.mu.Unlock()
	if r == nil {
		return Status{}, false
	}
	return r.link.statusAsOf(h.now()), true
}

// Ask sends a request about exported data to a link's provider, and waits for its outcome.
func (h *Hub) Ask(ctx context.Context, name string, request *linkv1.ExecuteRequest) (*linkv1.ExecuteResponse, error) {
	h.mu.Lock()
	r := h.links[name]
	h.mu.Unlock()
	if r == nil {
		return nil, notSent{model.Errorf(model.KindUnavailable, "link %s is not running", name)}
	}
	return r.link.execute(ctx, request)
}

// AskWhy asks a link's provider to explain the access decision it would make.
func (h *Hub) AskWhy(ctx context.Context, name string, request *linkv1.ExplainRequest) (*linkv1.ExplainResponse, error) {
	h.mu.Lock()
	r := h.links[name]
	h.mu.Unlock()
	if r == nil {
		return nil, model.Errorf(model.KindNotFound, "there is no link called %s", name)
	}
	client, err := r.link.clientFor(request.GetExport())
	if err != nil {
		return nil, err
	}
	response, err := client.Explain(ctx, request)
	return response, proto.FromStatus(err)
}
