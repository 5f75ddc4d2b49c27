package failover

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"math/big"
	"net"
	"strconv"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/pki"
)

// connectTimeout is the time allowed for connecting, sending the request and getting the reply.
const connectTimeout = 5 * time.Second

// network makes the connections between members. They use mutual TLS 1.3, and each end is
// identified by the key that the roster lists for it. Names and dates in certificates play no part,
// so neither a wrong clock nor a rotation of the node's root separates members.
type network struct {
	certificate tls.Certificate
	serverName  string // names the caller, for whoever reads a packet capture
	dial        func(ctx context.Context, address string) (net.Conn, error)
	// onUnlisted is called with the index of another member's roster that does not list this one.
	onUnlisted func(index uint64)
	// addresses knows members that have moved; nil if only Member.Address counts.
	addresses *addressBook

	mu     sync.Mutex // guards conns and closed
	conns  map[*memberConn]struct{}
	closed bool
}

func newNetwork(self *identity, number int, dial func(context.Context, string) (net.Conn, error)) (*network, error) {
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, self.Key.Public(), self.Key)
	if err != nil {
		return nil, err
	}
	if dial == nil {
		dial = func(ctx context.Context, address string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", address)
		}
	}
	return &network{
		certificate: tls.Certificate{Certificate: [][]byte{der}, PrivateKey: self.Key}, serverName: "member-" + strconv.Itoa(number),
		dial: dial, onUnlisted: func(uint64) {}, conns: map[*memberConn]struct{}{},
	}, nil
}

func (n *network) tlsConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{pki.ProtocolMember}, SessionTicketsDisabled: true,
		Certificates: []tls.Certificate{n.certificate}, ClientAuth: tls.RequireAnyClientCert,
	}
}

// keyOf returns the public key of the other end, or "" if it is not an Ed25519 key.
func keyOf(state *tls.ConnectionState) string {
	if len(state.PeerCertificates) == 0 {
		return ""
	}
	key, _ := state.PeerCertificates[0].PublicKey.(ed25519.PublicKey)
	return hex.EncodeToString(key)
}

// memberConn is a connection that closes when the member at its other end is removed.
type memberConn struct {
	*tls.Conn
	network *network
	key     string
}

// Close does not send a TLS alert, which would wait for a peer that has stopped reading.
func (c *memberConn) Close() error {
	c.network.mu.Lock()
	delete(c.network.conns, c)
	c.network.mu.Unlock()
	return c.NetConn().Close()
}

func (n *network) track(conn *tls.Conn, key string) *memberConn {
	c := &memberConn{Conn: conn, network: n, key: key}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		_ = conn.NetConn().Close() // its first use fails
	} else {
		n.conns[c] = struct{}{}
	}
	return c
}

// closeWhere closes the connections to some members.
func (n *network) closeWhere(matches func(key string) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for c := range n.conns {
		if matches(c.key) {
			_ = c.NetConn().Close()
			delete(n.conns, c)
		}
	}
}

func (n *network) close() {
	n.mu.Lock()
	n.closed = true
	n.mu.Unlock()
	n.closeWhere(func(string) bool { return true })
}

// call connects to a member, sends a request and reads the reply.
func (n *network) call(ctx context.Context, to *Member, q *request) (*memberConn, *reply, error) {
	at := *to
	at.Address = n.addresses.addressOf(to)
	return n.callAt(ctx, &at, q)
}

// ask is call for a request that ends with its reply. It closes the connection.
func (n *network) ask(ctx context.Context, to *Member, q *request) (*reply, error) {
	conn, answer, err := n.call(ctx, to, q)
	if err == nil {
		_ = conn.Close() // the reply is complete
	}
	return answer, err
}

func (n *network) callAt(ctx context.Context, to *Member, q *request) (*memberConn, *reply, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	raw, err := n.dial(ctx, to.Address)
	if err != nil {
		return nil, nil, model.Errorf(model.KindUnavailable, "connecting to %s: %w", to.Address, err)
	}
	config := n.tlsConfig()
	config.ServerName, config.InsecureSkipVerify = n.serverName, true // VerifyConnection checks the key
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if key := keyOf(&state); key == "" || key != to.Key {
			return errors.New("it is not the expected member")
		}
		return nil
	}

	conn := n.track(tls.Client(raw, config), to.Key)
	answer := &reply{}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	if err = send(conn, q); err == nil {
		err = receive(conn, answer)
	}
	if !stop() {
		err = ctx.Err()
	}
	switch {
	case err != nil:
		err = model.Errorf(model.KindUnavailable, "connecting to %s: %w", to.Address, err)
	case answer.Stranger != 0:
		n.onUnlisted(answer.Stranger)
		err = model.Errorf(model.KindUnavailable, "%s does not know this member", to.Address)
	case answer.Problem != nil:
		err = &model.Error{Kind: answer.Problem.Kind, Detail: answer.Problem.Detail, Remedy: answer.Problem.Remedy}
	default:
		return conn, answer, nil
	}
	_ = conn.Close()
	return nil, nil, err
}

// handoff is a listener whose connections were accepted elsewhere.
type handoff struct {
	address net.Addr
	conns   chan net.Conn
	closing sync.Once
	closed  chan struct{}
}

func newHandoff(address net.Addr) *handoff {
	return &handoff{address: address, conns: make(chan net.Conn), closed: make(chan struct{})}
}

// offer reports whether the connection was accepted before ctx ended.
func (h *handoff) offer(ctx context.Context, conn net.Conn) bool {
	select {
	case h.conns <- conn:
		return true
	case <-h.closed:
	case <-ctx.Done():
	}
	return false
}

// Accept implements net.Listener.
func (h *handoff) Accept() (net.Conn, error) {
	select {
	case conn := <-h.conns:
		return conn, nil
	case <-h.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (h *handoff) Close() error {
	h.closing.Do(func() { close(h.closed) })
	return nil
}

// Addr implements net.Listener.
func (h *handoff) Addr() net.Addr { return h.address }

// acceptAll serves each connection on a goroutine of its own, until the listener is closed.
func acceptAll(ctx context.Context, l net.Listener, serve func(net.Conn)) {
	var running sync.WaitGroup
	defer running.Wait()
	for {
		conn, err := l.Accept()
		if err == nil {
			running.Go(func() { serve(conn) })
		} else if errors.Is(err, net.ErrClosed) || !backoff.Sleep(ctx, 50*time.Millisecond) {
			return
		}
	}
}
