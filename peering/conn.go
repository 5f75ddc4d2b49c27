package peering

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/fault"
	"banyan/pki"
	"banyan/proto"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

// Limits of gRPC between nodes, all in one place.
const (
	maxStreams        = 512 // concurrent requests per connection
	maxHeaderBytes    = 16 << 10
	writeBuffer       = 128 << 10 // provider side; pooled across connections
	clientWriteBuffer = 8 << 10   // consumer side, which sends little
	readBuffer        = 0         // TLS already buffers reads
	maxConns          = 8         // per link; the oldest is closed

	// HTTP/2 flow-control windows: how much the peer may send before it is read. Provider streams
	// need large ones for fast, distant links. Consumer messages are short, and gRPC widens the
	// window by itself for a long request that is being read.
	streamWindow = 2 << 20
	connWindow   = 4 << 20
	callWindow   = 64 << 10
	callsWindow  = 1 << 20
)

// peerConn is a connection whose ends have authenticated each other. gRPC receives it after the TLS
// handshake. Closing it closes done.
type peerConn struct {
	net.Conn
	peer pki.Peer
	once sync.Once
	done chan struct{}

	route, transport string // as in Status

	clientMu sync.Mutex // guards client
	client   *grpc.ClientConn

	budget  *requestBudget
	traffic *traffic
	limiter Doorstep     // nil if this node dialled
	heard   atomic.Int64 // time of the last call, as model.Time
	refused atomic.Bool  // the consumer's epoch was rejected

	keepalive keepalive
}

// newPeerConn wraps conn with a rate limit that all connections to the same node share.
func (h *Hub) newPeerConn(conn *tls.Conn, peer pki.Peer) *peerConn {
	client := peer.Role() == pki.RoleProvider || peer.Protocol == pki.ProtocolJoin && !peer.Dialler
	done := make(chan struct{})
	return &peerConn{
		Conn: h.cfg.Frames.Wrap(conn, peer.Node.String(), client, done), peer: peer, done: done, traffic: &h.traffic, budget: newRequestBudget(joinBudget),
		keepalive: keepalive{now: h.now},
	}
}

// markAuthenticated tells the connection limiter that the peer is accepted.
func (c *peerConn) markAuthenticated() {
	if c.limiter != nil {
		c.limiter.LetIn()
	}
}

// Close closes the connection at once. It skips the TLS close alert, which would block for 5 s on a
// peer that does not read.
func (c *peerConn) Close() error {
	c.once.Do(func() { close(c.done) })
	if secured, ok := c.Conn.(interface{ NetConn() net.Conn }); ok {
		return secured.NetConn().Close()
	}
	return c.Conn.Close()
}

// sleep waits for d and reports whether the connection and ctx are both still alive.
func (c *peerConn) sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-c.done:
	case <-ctx.Done():
	}
	return false
}

// closeSoon closes the connection after a second, so that the peer can first read the reason.
func (c *peerConn) closeSoon() { time.AfterFunc(time.Second, func() { _ = c.Close() }) }

// grpc returns the connection's gRPC client, creating it on first use. The client stops working
// when the connection ends, but must still be closed.
func (c *peerConn) grpc() (*grpc.ClientConn, error) {
	c.clientMu.Lock()
	defer c.clientMu.Unlock()
	if c.client == nil {
		client, err := newClient(c)
		if err != nil {
			return nil, err
		}
		c.client = client
	}
	return c.client, nil
}

// abandon closes the connection and its gRPC client.
func (c *peerConn) abandon() {
	c.clientMu.Lock()
	client := c.client
	c.clientMu.Unlock()
	if client != nil {
		_ = client.Close()
	}
	_ = c.Close()
}

// peerAuthInfo is the gRPC AuthInfo that gives handlers access to the connection.
type peerAuthInfo struct {
	conn *peerConn
}

// AuthType names the authentication method.
func (peerAuthInfo) AuthType() string { return "banyan" }

// preauthenticated is the gRPC transport credentials for connections that are already secured.
type preauthenticated struct{}

var _ credentials.TransportCredentials = preauthenticated{}

func (preauthenticated) ClientHandshake(_ context.Context, _ string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return handOver(conn)
}

func (preauthenticated) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return handOver(conn)
}

func handOver(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	authenticated, ok := conn.(*peerConn)
	if !ok {
		return nil, nil, errors.New("the connection is not authenticated")
	}
	return fault.Overheard(authenticated, "link"), peerAuthInfo{authenticated}, nil
}

func (preauthenticated) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: "tls"}
}
func (preauthenticated) Clone() credentials.TransportCredentials { return preauthenticated{} }
func (preauthenticated) OverrideServerName(string) error         { return nil }

// connListener is a net.Listener that yields the connections passed to deliver.
type connListener struct {
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
}

func newConnListener() *connListener {
	return &connListener{conns: make(chan net.Conn), done: make(chan struct{})}
}

func (f *connListener) Accept() (net.Conn, error) {
	select {
	case conn := <-f.conns:
		return conn, nil
	case <-f.done:
		return nil, net.ErrClosed
	}
}

func (f *connListener) Close() error {
	f.once.Do(func() { close(f.done) })
	return nil
}

func (f *connListener) Addr() net.Addr { return &net.TCPAddr{} }

// deliver passes conn to Accept, or closes it if the listener is closed.
func (f *connListener) deliver(conn net.Conn) {
	select {
	case f.conns <- conn:
	case <-f.done:
		_ = conn.Close()
	}
}

// newServer returns a gRPC server for authenticated connections.
func newServer() *grpc.Server {
	return grpc.NewServer(
		grpc.Creds(preauthenticated{}), grpc.ForceServerCodecV2(proto.Codec{}),
		grpc.MaxRecvMsgSize(proto.MaxFrameBytes), grpc.MaxSendMsgSize(proto.MaxFrameBytes),
		grpc.MaxConcurrentStreams(maxStreams), grpc.MaxHeaderListSize(maxHeaderBytes), grpc.ConnectionTimeout(10*time.Second),
		grpc.InitialWindowSize(callWindow), grpc.InitialConnWindowSize(callsWindow), grpc.WriteBufferSize(writeBuffer),
		grpc.ReadBufferSize(readBuffer),
	)
}

// newClient returns a gRPC client over one authenticated connection. It never reconnects; the link
// does that.
func newClient(conn *peerConn) (*grpc.ClientConn, error) {
	var once sync.Once
	return grpc.NewClient("passthrough:///link",
		grpc.WithContextDialer(func(context.Context, string) (net.Conn, error) {
			var first net.Conn
			once.Do(func() { first = conn })
			if first == nil {
				return nil, errors.New("the connection has ended")
			}
			return first, nil
		}),
		grpc.WithTransportCredentials(preauthenticated{}), grpc.WithDisableServiceConfig(), grpc.WithDisableRetry(), grpc.WithNoProxy(),
		grpc.WithIdleTimeout(0), grpc.WithMaxHeaderListSize(maxHeaderBytes),
		grpc.WithInitialWindowSize(streamWindow), grpc.WithInitialConnWindowSize(connWindow), grpc.WithWriteBufferSize(clientWriteBuffer),
		grpc.WithReadBufferSize(readBuffer),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(proto.Codec{}), grpc.MaxCallRecvMsgSize(proto.MaxFrameBytes),
			grpc.MaxCallSendMsgSize(proto.MaxFrameBytes)),
	)
}
