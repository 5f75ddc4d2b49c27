package hostile

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/proto/linkv1"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
)

// Peer is a hostile node that the victim accepts as a peer.
type Peer struct {
	Name   string
	Victim model.NodeID
	Role   pki.Role // its own

	authority       *pki.Authority
	leaf            *pki.Leaf
	root            *x509.Certificate // the victim's
	address         string
	epoch           model.Epoch
	thrown          chan struct{} // capacity 1: the provider has sent its unsolicited frames
	bulkRequested   chan struct{} // capacity 1: the bulk connection was asked for
	eventsProcessed chan struct{} // capacity 1: the victim has processed the events and asked for more

	mu         sync.Mutex
	sent       Said   // guarded by mu: what was sent, by type of message
	lastNumber uint64 // the last number that next returned
}

// New creates an unlinked node in dir.
func New(dir, name string) (p *Peer, err error) {
	p = &Peer{
		Name: name, sent: Said{}, thrown: make(chan struct{}, 1), bulkRequested: make(chan struct{}, 1), eventsProcessed: make(chan struct{}, 1),
		epoch: model.Epoch{Ordinal: 1, Random: uint64(time.Now().UnixNano())},
	}
	if p.authority, err = pki.Create(dir, name, time.Now()); err != nil {
		return nil, err
	}
	p.leaf, err = p.authority.LinkLeaf(pki.LeafConfig{})
	return p, err
}

// Join creates a node in dir and joins the victim with an invitation token.
func Join(ctx context.Context, dir, name, token string) (*Peer, error) {
	t, err := pki.ParseToken(token)
	if err != nil {
		return nil, err
	}
	p, err := New(dir, name)
	if err != nil {
		return nil, err
	}
	p.Victim = t.Node
	p.Role = t.Inviter.Other()
	p.address = t.Addresses[0]
	conn, err := p.dial(ctx, pki.ProtocolJoin)
	if err != nil {
		return nil, err
	}
	client, err := clientOver(conn)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	attempt := make([]byte, 32)
	_, _ = rand.Read(attempt)
	request := &linkv1.RedeemRequest{Secret: t.Secret.Reveal(), Name: name, Roots: [][]byte{p.authority.Root().Raw}, Attempt: attempt}
	if p.Role == pki.RoleProvider {
		request.Terms = &linkv1.ExportTerms{Patterns: []string{"/**"}}
	} else {
		request.Mount = "/m"
	}
	response, err := linkv1.NewJoinServiceClient(client).Redeem(ctx, request)
	if err != nil {
		return nil, proto.FromStatus(err)
	}
	if err := proto.ToError(response.GetError()); err != nil {
		return nil, err
	}
	return p, nil
}

// ID returns the peer's ID.
func (p *Peer) ID() model.NodeID { return p.authority.ID() }

// Roots returns the victim's root.
func (p *Peer) Roots(node model.NodeID) ([]*x509.Certificate, error) {
	if node == p.Victim && p.root != nil {
		return []*x509.Certificate{p.root}, nil
	}
	return nil, nil
}

// dial opens an authenticated connection to the victim.
func (p *Peer) dial(ctx context.Context, protocol string) (net.Conn, error) {
	raw, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", p.address)
	if err != nil {
		return nil, err
	}
	conn, who, err := pki.Connect(ctx, raw, pki.Config{
		Certificate: p.leaf.Current, Protocols: []string{protocol}, Node: p.Victim, Pins: p, Admit: func(pki.Peer) error { return nil },
	})
	if err != nil {
		return nil, err
	}
	if p.root == nil {
		p.root = who.Root
	}
	return plainConn{conn}, nil
}

// dialUntilAccepted dials until the victim accepts, because it bans a peer for a while after a protocol
// violation.
func (p *Peer) dialUntilAccepted(ctx context.Context, protocol string) (net.Conn, error) {
	for {
		conn, err := p.dial(ctx, protocol)
		if err == nil || ctx.Err() != nil || !strings.Contains(err.Error(), Shunned) {
			return conn, err
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
		}
	}
}

// Shunned is a substring of the victim's refusal of a banned peer.
const Shunned = "is heard again in"

// plainConn hides from gRPC that a connection is TLS, because it is already authenticated. It closes
// at once, without waiting for a peer that does not read.
type plainConn struct{ net.Conn }

// Close closes it.
func (h plainConn) Close() error { return h.Conn.(*tls.Conn).NetConn().Close() }

// clientOver returns a gRPC client that uses one connection.
func clientOver(conn net.Conn) (*grpc.ClientConn, error) {
	var once sync.Once
	return grpc.NewClient("passthrough:///victim", grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
		var first net.Conn
		once.Do(func() { first = conn })
		if first == nil {
			return nil, errors.New("the connection has ended")
		}
		return first, nil
	}), grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDisableRetry(), grpc.WithNoProxy(), grpc.WithIdleTimeout(0),
		grpc.WithInitialWindowSize(1<<20), grpc.WithInitialConnWindowSize(1<<20),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(proto.Codec{}), grpc.MaxCallSendMsgSize(256<<20), grpc.MaxCallRecvMsgSize(8<<20)))
}

// singleConnListener is a listener for a single connection, and closes with it.
type singleConnListener struct {
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

func newSingleConnListener(conn net.Conn) *singleConnListener {
	in := &singleConnListener{conns: make(chan net.Conn, 1), done: make(chan struct{})}
	in.conns <- notifyingConn{conn, in}
	return in
}

// Accept returns the connection once, and then blocks until it has ended.
func (in *singleConnListener) Accept() (net.Conn, error) {
	select {
	case conn := <-in.conns:
		return conn, nil
	case <-in.done:
		return nil, net.ErrClosed
	}
}

// Close unblocks Accept.
func (in *singleConnListener) Close() error {
	in.once.Do(func() { close(in.done) })
	return nil
}

// Addr returns an empty address.
func (*singleConnListener) Addr() net.Addr { return &net.TCPAddr{} }

// notifyingConn is a connection that closes its listener when it is closed.
type notifyingConn struct {
	net.Conn
	in *singleConnListener
}

// Close closes both.
func (n notifyingConn) Close() error {
	_ = n.in.Close()
	return n.Conn.Close()
}

// chain returns the peer's epoch chain, which has one epoch.
func (p *Peer) chain() model.Chain { return model.Chain{{Epoch: p.epoch, First: 1}} }

// next returns a new unique number.
func (p *Peer) next() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastNumber++
	return p.lastNumber
}

// Sent returns the names of the messages and fields that the peer has sent.
func (p *Peer) Sent() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(p.sent.all())
}

// Thrown is signalled when a provider has sent its unsolicited frames.
func (p *Peer) Thrown() <-chan struct{} { return p.thrown }
