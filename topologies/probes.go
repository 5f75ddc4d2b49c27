package topologies

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/tree"
	"banyan/tree/subscription"

	"github.com/hashicorp/go-hclog"
)

// Probes simulates many lightweight providers in one process, to put load on the node they link to.
// Each has an identity, a tree of contexts with ten variables each, and a hub that keeps a real TLS
// link. None has settings or a store.
type Probes struct {
	cfg    ProbesConfig
	all    []*probe
	dialer cuttableDialer
	work   sync.WaitGroup
	cancel context.CancelFunc
}

// ProbesConfig configures Probes.
type ProbesConfig struct {
	Dir      string   // where their identities are stored
	Tokens   []string // one provider invitation per probe
	Contexts int      // per probe
	Logger   hclog.Logger
}

type probe struct {
	name string
	tree *tree.Tree
	hub  *peering.Hub
}

const (
	probeJoins = 4               // concurrent joins
	joinTime   = 2 * time.Minute // per probe; one attempt has only seconds, which a busy machine can exceed
	joinPause  = 200 * time.Millisecond
)

// JoinProbes creates the probes and returns when all have joined. They run until Close.
func JoinProbes(ctx context.Context, cfg ProbesConfig) (*Probes, error) {
	ctx, end := context.WithCancel(ctx)
	p := &Probes{cfg: cfg, all: make([]*probe, len(cfg.Tokens)), cancel: end}
	p.dialer.open = make(map[net.Conn]bool)
	failed := make(chan error, len(p.all))
	slots := make(chan struct{}, probeJoins)
	for i := range p.all {
		p.work.Go(func() {
			slots <- struct{}{}
			var err error
			p.all[i], err = p.join(ctx, i)
			<-slots
			failed <- err
		})
	}
	for range p.all {
		if err := <-failed; err != nil {
			p.Close()
			return nil, err
		}
	}
	return p, nil
}

// Close ends all probes.
func (p *Probes) Close() {
	p.cancel()
	p.work.Wait()
}

// Up counts the probes whose link is up on a connection made after since.
func (p *Probes) Up(since time.Time) (up int) {
	for _, pr := range p.all {
		if status, there := pr.hub.Status("centre"); there && status.State == peering.StateUp && status.Since.Std().After(since) {
			up++
		}
	}
	return up
}

// Cut resets all connections without notice.
func (p *Probes) Cut() { p.dialer.cut() }

// Dialled counts the connections established so far.
func (p *Probes) Dialled() uint64 { return p.dialer.count.Load() }

// cuttableDialer is a dialer that can reset all of its connections.
type cuttableDialer struct {
	count atomic.Uint64
	mu    sync.Mutex // guards open
	open  map[net.Conn]bool
}

func (c *cuttableDialer) dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err == nil {
		c.count.Add(1)
		c.mu.Lock()
		c.open[conn] = true
		c.mu.Unlock()
	}
	return conn, err
}

func (c *cuttableDialer) cut() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for conn := range c.open {
		_ = conn.(*net.TCPConn).SetLinger(0)
		_ = conn.Close()
	}
	clear(c.open)
}

// ProbeName returns the node name of a probe.
func ProbeName(number int) string { return fmt.Sprintf("probe-%04d", number) }

// join creates a probe and redeems its invitation.
func (p *Probes) join(ctx context.Context, number int) (*probe, error) {
	token, err := pki.ParseToken(p.cfg.Tokens[number])
	if err != nil {
		return nil, err
	}
	pr := &probe{name: ProbeName(number)}
	authority, err := pki.Create(filepath.Join(p.cfg.Dir, pr.name), pr.name, time.Now())
	if err != nil {
		return nil, err
	}
	leaf, err := authority.LinkLeaf(pki.LeafConfig{})
	if err != nil {
		return nil, err
	}
	epoch := model.Epoch{Ordinal: 1, Random: 1}
	pr.tree = tree.New(tree.Config{FirstChange: 1})
	if err := FillProbe(pr.tree, authority.ID(), epoch, p.cfg.Contexts); err != nil {
		return nil, err
	}
	known := Known{}
	pr.hub = peering.NewHub(peering.HubConfig{
		Self: tree.Hop{Node: authority.ID(), Name: pr.name}, Epoch: epoch, Chain: model.Chain{{Epoch: epoch, First: 1}}, Tree: pr.tree,
		Certificate: leaf.Current, Pins: known, Dial: peering.DialEach(p.dialer.dial), Logger: p.cfg.Logger, OfferEvents: offerNothing(epoch),
	})
	p.work.Go(func() { _ = pr.hub.Run(ctx, nil) })
	p.work.Go(func() { _ = leaf.Run(ctx) })
	peer, err := pr.redeem(ctx, token, authority)
	if err != nil {
		return nil, fmt.Errorf("%s joins: %w", pr.name, err)
	}
	known[peer.Node] = peer.Root
	pr.hub.Reconcile([]peering.LinkConfig{{
		Name: "centre", Peer: peer.Node, Role: pki.RoleProvider, Dials: true, Addresses: token.Addresses,
		Exports: []peering.Export{{Name: "all", View: subscription.NewView(pr.tree, model.Root, Everything{})}},
	}})
	return pr, nil
}

// redeem presents an invitation and retries on failure. Repeating the same attempt is idempotent.
func (p *probe) redeem(ctx context.Context, token pki.Token, authority *pki.Authority) (peer pki.Peer, err error) {
	secret := token.Secret.Reveal()
	attempt := sha256.Sum256(secret)
	for began := time.Now(); time.Since(began) < joinTime && ctx.Err() == nil; time.Sleep(joinPause) {
		_, peer, _, err = p.hub.Join(ctx, token, peering.Proxy{}, &linkv1.RedeemRequest{
			Secret: secret, Name: p.name, Roots: [][]byte{authority.Root().Raw}, Attempt: attempt[:],
		})
		if err == nil {
			return peer, nil
		}
	}
	return peer, err
}

// offerNothing answers a long poll for events like an idle node: with none, after the requested
// wait.
func offerNothing(epoch model.Epoch) func(context.Context, string, *linkv1.OfferEventsRequest) (*linkv1.OfferEventsResponse, error) {
	return func(ctx context.Context, _ string, q *linkv1.OfferEventsRequest) (*linkv1.OfferEventsResponse, error) {
		select {
		case <-time.After(time.Duration(q.GetWaitNanoseconds())):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		answer := &linkv1.OfferEventsResponse{Epoch: proto.FromEpoch(epoch)}
		for _, wanted := range q.GetLogs() {
			answer.Logs = append(answer.Logs, &linkv1.LogOffer{Log: wanted.GetLog(), At: 1})
		}
		return answer, nil
	}
}
