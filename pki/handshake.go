package pki

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"banyan/internal/fault"
	"banyan/model"

	"github.com/hashicorp/go-hclog"
)

// Time and byte limits of a connection before it is authenticated.
const (
	HandshakeTimeout  = 10 * time.Second
	MaxHandshakeBytes = 64 << 10
)

// Config defines how one end of a connection between nodes authenticates itself, and which peers it
// accepts.
type Config struct {
	// Certificate returns this node's certificate followed by its root, usually from Leaf.Current.
	// It is called for each handshake. Required.
	Certificate func() *tls.Certificate
	// CertificateFor, usually Leaf.For, is used instead if it is set. It gets the time that the peer
	// has stated, or else this node's. Connect then states this node's clock, except when joining.
	CertificateFor func(peer time.Time) *tls.Certificate
	// Protocols lists the accepted ALPN protocols, from those that this package defines. Required;
	// Connect needs exactly one.
	Protocols []string
	// Node is the expected peer. Connect requires it (for ProtocolJoin, use Token.Node); Accept
	// does not allow it.
	Node model.NodeID
	// ServerName is sent by Connect (SNI), for load balancers that route by it. It has no part in
	// authentication. An IP address is not sent.
	ServerName string
	// Pins supplies the roots of known nodes. Required unless the only protocol is ProtocolJoin.
	Pins Pins
	// Invited returns nil if any invitation is open, and otherwise an error from Refuse. It is
	// called before a joining node's certificates are verified, so that unauthenticated clients
	// cannot cause that work when nobody is invited. If nil, joining is assumed to be open.
	Invited func() error
	// Admit decides whether to accept a peer whose certificate is valid. It may refuse a revoked or
	// disabled link, a wrong role or a missing invitation. Both ends call it once per connection.
	// It returns nil or an error from Refuse. Any other error also refuses, but its text is not
	// sent to the peer. Required.
	Admit func(Peer) error
	// Timeout limits the handshake and the exchange of verdicts. Default HandshakeTimeout; too
	// short a value locks out distant peers.
	Timeout time.Duration
	// Clock supplies the time for validity checks. Default time.Now.
	Clock func() time.Time
	// Logger records each refusal with its incident number and the details withheld from unknown
	// clients. By default nothing is logged.
	Logger hclog.Logger
	// Notes rate-limits log lines about unknown clients; nil means no limit.
	Notes *Notes
}

func (c *Config) validate(dialled bool) error {
	onlyJoin := true
	for _, p := range c.Protocols {
		if classOf(p) == ClassNone {
			return model.Errorf(model.KindInvalid, "pki: unknown protocol %q", p)
		}
		onlyJoin = onlyJoin && p == ProtocolJoin
	}
	switch {
	case c.Certificate == nil || c.Admit == nil || len(c.Protocols) == 0:
		return model.Errorf(model.KindInvalid, "pki: Certificate, Admit and Protocols are required")
	case c.Pins == nil && !onlyJoin:
		return model.Errorf(model.KindInvalid, "pki: Pins are required")
	case dialled && (len(c.Protocols) != 1 || c.Node.IsZero()):
		return model.Errorf(model.KindInvalid, "pki: Connect needs exactly one protocol and a node")
	case !dialled && !c.Node.IsZero():
		return model.Errorf(model.KindInvalid, "pki: Accept does not take a node")
	}
	if c.Timeout <= 0 {
		c.Timeout = HandshakeTimeout
	}
	if c.Clock == nil {
		c.Clock = time.Now
	}
	if c.Logger == nil {
		c.Logger = hclog.NewNullLogger()
	}
	return nil
}

// Accept mutually authenticates an accepted connection, and returns it if both ends accept. On
// failure it closes conn, after telling the other end as much as it may know, and returns a
// *model.Error. The Peer then holds whatever the other end had claimed. A refusal by this end has
// already been logged with its incident number.
func Accept(ctx context.Context, conn net.Conn, config Config) (*tls.Conn, Peer, error) {
	return handshake(ctx, conn, config, false)
}

// Connect is the dialling counterpart of Accept.
func Connect(ctx context.Context, conn net.Conn, config Config) (*tls.Conn, Peer, error) {
	return handshake(ctx, conn, config, true)
}

// attempt is the state of one handshake.
type attempt struct {
	config  Config
	dialled bool
	raw     *guardedConn

	peer      Peer
	known     bool  // the peer may be told why it is refused
	verifyErr error // the result of VerifyConnection; errUnverified until that has run

	peerClock string // subject serial number of the acceptor's certificate, which may carry its clock

	offered  []string // the dialler's ALPN protocols, as seen by the acceptor
	versions []uint16
}

var errUnverified = Refuse(NoCertificate, "the other end was never verified")

func handshake(ctx context.Context, conn net.Conn, config Config, dialled bool) (*tls.Conn, Peer, error) {
	if err := config.validate(dialled); err != nil {
		_ = conn.Close()
		return nil, Peer{}, err
	}
	a := &attempt{config: config, dialled: dialled, verifyErr: errUnverified,
		raw: &guardedConn{Conn: conn, dialled: dialled, remaining: MaxHandshakeBytes}}
	ctx, cancel := context.WithTimeout(ctx, config.Timeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	secured, err := a.run(ctx)
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		return nil, a.peer, a.withOperation(ctx, err)
	}
	a.raw.authenticated.Store(true)
	return secured, a.peer, nil
}

func (a *attempt) run(ctx context.Context) (*tls.Conn, error) {
	conn := tls.Server(a.raw, a.tlsConfig())
	if a.dialled {
		conn = tls.Client(a.raw, a.tlsConfig())
	}
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, a.explain(ctx, err)
	}
	if err := a.exchange(ctx, fault.Overheard(conn, "verdict")); err != nil {
		_ = conn.CloseWrite() // a clean shutdown, so that the refusal does not look like a broken connection
		return nil, err
	}
	return conn, nil
}

// tlsConfig returns a configuration that must never leave this package. Its VerifyConnection only
// stores the result in a.verifyErr and lets the handshake succeed; exchange enforces it afterwards.
func (a *attempt) tlsConfig() *tls.Config {
	config := &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: a.config.Protocols, SessionTicketsDisabled: true, Time: a.config.Clock,
		VerifyConnection: func(state tls.ConnectionState) error {
			a.peer, a.known, a.verifyErr = a.config.identify(state)
			a.peer.Dialler = !a.dialled
			if len(state.PeerCertificates) > 0 {
				a.peerClock = state.PeerCertificates[0].Subject.SerialNumber
			}
			if address := a.raw.RemoteAddr(); address != nil {
				a.peer.Address = address.String()
			}
			return nil
		},
	}
	if a.dialled {
		config.ServerName = a.config.ServerName
		config.InsecureSkipVerify = true // there is no host name to verify; VerifyConnection calls identify instead
		if a.config.CertificateFor != nil && a.config.Protocols[0] != ProtocolJoin {
			config.NextProtos = []string{a.config.Protocols[0], clockText(a.config.Clock())}
		}
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			// If only the dates are wrong, identify ourselves, so that the peer can report clock skew.
			if a.verifyErr != nil && !(a.known && isAboutDates(a.verifyErr)) {
				return &tls.Certificate{}, nil // do not reveal our identity to the wrong node
			}
			return a.config.certificate(a.peerClock), nil
		}
		return config
	}
	config.ClientAuth = tls.RequestClientCert
	config.GetCertificate = func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		return a.config.certificate(hello.SupportedProtos...), nil
	}
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		a.offered = slices.DeleteFunc(slices.Clone(hello.SupportedProtos), isClockText)
		a.versions = hello.SupportedVersions
		return nil, nil
	}
	return config
}

// exchange sends our verdict and reads the peer's. The dialler goes first, so the acceptor has read
// everything by the time it replies. Closing after a refusal then cannot cause a TCP reset, which
// would discard the refusal in transit.
func (a *attempt) exchange(ctx context.Context, conn net.Conn) error {
	if a.dialled {
		if err := a.decide(ctx, conn); err != nil {
			return err
		}
		return a.readPeerVerdict(ctx, conn)
	}
	if err := a.readPeerVerdict(ctx, conn); err != nil {
		return err
	}
	return a.decide(ctx, conn)
}

// readPeerVerdict reads the other end's verdict.
func (a *attempt) readPeerVerdict(ctx context.Context, conn net.Conn) error {
	v, err := readVerdict(conn)
	switch {
	case err != nil && a.verifyErr != nil:
		return a.refuse(conn, a.verifyErr)
	case err != nil:
		return a.explain(ctx, err)
	case v.OK:
		return nil
	}
	peer := "the other end"
	if a.verifyErr == nil {
		peer = "node " + a.peer.Node.Short()
	}
	return v.refusalError(peer)
}

// decide computes and sends our verdict.
func (a *attempt) decide(ctx context.Context, conn net.Conn) error {
	err := a.verifyErr
	if err == nil {
		err = a.config.Admit(a.peer)
	}
	if err != nil {
		return a.refuse(conn, err)
	}
	if err := writeVerdict(conn, verdict{OK: true}); err != nil {
		return a.explain(ctx, err)
	}
	return nil
}

// refuse logs the full reason and returns the error for this end. It sends a known peer the reason,
// and an unknown client only an incident number.
func (a *attempt) refuse(conn io.Writer, cause error) error {
	incident := a.logIncident(cause)
	v := verdict{Refusal: RefusedOtherwise.String(), Kind: model.KindUnauthenticated, Incident: incident}
	var refused *model.Error
	if reason, ok := RefusalOf(cause); !ok {
		v.Kind = model.KindUnavailable // our failure, not the peer's
	} else if a.known && errors.As(cause, &refused) {
		v.Refusal = reason.String()
		v.Kind = refused.Kind
		v.Detail = refused.Detail
	}
	if conn != nil {
		_ = writeVerdict(conn, v) // if this fails, the peer just sees the connection close
	}
	if errors.As(cause, &refused) {
		annotated := *refused
		annotated.Detail += "; incident " + incident
		return &annotated
	}
	return cause
}

// logIncident logs a refusal, subject to the rate limit, and returns its random incident number.
func (a *attempt) logIncident(cause error) string {
	var random [4]byte
	_, _ = rand.Read(random[:]) // never fails
	incident := hex.EncodeToString(random[:])
	reason, _ := RefusalOf(cause)
	fields := []any{
		"incident", incident, "refusal", reason.String(), "reason", cause.Error(),
		"address", fmt.Sprint(a.raw.RemoteAddr()), "node", a.peer.Node.String(), "serial", a.peer.Serial,
	}
	if a.dialled && reason == WrongProtocol {
		return incident // typical of a reverse proxy; not logged, since the caller tries a WebSocket next
	}
	if !a.known {
		suppressed, write := a.config.Notes.take(time.Now())
		if !write {
			return incident
		}
		if suppressed > 0 {
			fields = append(fields, "not_written", suppressed)
		}
	}
	a.config.Logger.Warn("a connection was refused", fields...)
	return incident
}

// explain converts a TLS or network error into one with a kind, a description and a hint.
func (a *attempt) explain(ctx context.Context, err error) error {
	var remote *net.OpError
	alert := ""
	if errors.As(err, &remote) && remote.Op == "remote error" {
		alert = remote.Err.Error()
	}
	overlap := func(p string) bool { return slices.Contains(a.config.Protocols, p) }
	switch {
	case a.raw.plaintext && a.dialled:
		return Refuse(Plaintext, "what answers at this address is plaintext, not TLS: it begins with "+a.raw.first)
	case a.raw.plaintext:
		return a.refuse(nil, Refuse(Plaintext, "the other end sent plaintext, not TLS"))
	case a.raw.exceeded:
		return model.Errorf(model.KindExhausted, "the other end sent more than %d bytes before authenticating", MaxHandshakeBytes)
	case ctx.Err() != nil:
		return ctx.Err()
	case len(a.versions) > 0 && !slices.Contains(a.versions, tls.VersionTLS13):
		return a.refuse(nil, Refuse(WrongProtocol, "the other end does not speak TLS 1.3"))
	case len(a.offered) > 0 && !slices.ContainsFunc(a.offered, overlap):
		return a.refuse(nil, Refuse(WrongProtocol, fmt.Sprintf("the other end speaks the protocols %s, and this one %q",
			quoted(fmt.Sprintf("%q", a.offered)), a.config.Protocols)))
	case alert == "tls: no application protocol":
		refused := Refuse(WrongProtocol, fmt.Sprintf("what answers at this address does not speak %s", a.config.Protocols[0]))
		refused.Remedy = refusals[WrongProtocol].foreign
		return refused
	case alert != "":
		return Refuse(RefusedOtherwise, "the other end ended the handshake: "+Printable(alert, maxDetailBytes))
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, &remote):
		return model.Errorf(model.KindUnavailable, "the connection ended before both ends had accepted: %w", err)
	}
	return model.Errorf(model.KindUnauthenticated, "the handshake failed: %w", err)
}

// withOperation adds the operation to an error, and describes cancellation and timeouts.
func (a *attempt) withOperation(ctx context.Context, err error) error {
	_, refused := RefusalOf(err)
	switch {
	case refused:
	case errors.Is(ctx.Err(), context.Canceled):
		err = model.Errorf(model.KindCanceled, "cancelled: %w", ctx.Err())
	case ctx.Err() != nil:
		err = &model.Error{Kind: model.KindTimeout, Err: ctx.Err(), Detail: fmt.Sprintf("the other end had not authenticated after %s", a.config.Timeout),
			Remedy: "if it is just slow or busy, it will reconnect by itself"}
	}
	var known *model.Error
	if !errors.As(err, &known) {
		known = model.Errorf(model.KindInternal, "%w", err)
	}
	annotated := *known
	annotated.Op = "accept"
	if a.dialled {
		annotated.Op = "connect"
	}
	return &annotated
}
