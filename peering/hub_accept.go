package peering

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"

	"banyan/internal/backoff"
	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/pki"
)

// Doorstep is the connection limiter's hold on an accepted connection. Unless LetIn is called, the
// limiter closes the connection after a timeout. A listener's connections need not implement it.
type Doorstep interface{ LetIn() bool }

// accept accepts connections. The listener limits how many may be unauthenticated at once.
func (h *Hub) accept(ctx context.Context, listener net.Listener) {
	var work sync.WaitGroup
	defer work.Wait()
	for {
		conn, err := listener.Accept()
		if err != nil {
			if ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			h.log.Warn("accepting a connection failed", "error", err)
			backoff.Sleep(ctx, tickTime)
			continue
		}
		work.Go(func() { h.authenticate(ctx, conn, TransportDirect) })
	}
}

// incomingConn is a connection that another listener passed to Accept.
type incomingConn struct {
	conn      net.Conn
	transport string
}

// Accept takes a connection that arrived at another listener, and authenticates it like one of its
// own. It closes conn if ctx ends before the hub is running.
func (h *Hub) Accept(ctx context.Context, conn net.Conn, transport string) {
	select {
	case h.incoming <- incomingConn{conn, transport}:
	case <-ctx.Done():
		_ = conn.Close()
	}
}

func (h *Hub) acceptIncoming(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	for {
		select {
		case next := <-h.incoming:
			work.Go(func() { h.authenticate(ctx, next.conn, next.transport) })
		case <-ctx.Done():
			return
		}
	}
}

// authenticate runs the TLS handshake and passes the connection on if the peer is expected.
func (h *Hub) authenticate(ctx context.Context, conn net.Conn, transport string) {
	config := h.pkiConfig(pki.ProtocolConsumer, pki.ProtocolProvider, pki.ProtocolJoin)
	config.Invited, config.Admit = h.invited, h.admit
	limiter, _ := conn.(Doorstep)
	conn, join := h.cfg.Lines.Wrap(conn)
	metered := &meteredConn{Conn: conn}
	secured, who, err := pki.Accept(ctx, connlimit.Gather(metered), config)
	if err != nil {
		h.recordRefusal(who, err) // already logged
		return
	}
	if err := h.pinRotatedRoot(ctx, who); err != nil {
		h.log.Error("an incoming connection was rejected", "error", err)
		_ = secured.Close()
		return
	}
	authenticated := h.newPeerConn(secured, who)
	authenticated.limiter, authenticated.transport = limiter, transport
	if who.Protocol == pki.ProtocolJoin { // not trusted until its token has been checked
		h.listener.deliver(authenticated)
		return
	}
	l := h.linkOf(who)
	if l == nil {
		_ = authenticated.Close()
		return
	}
	authenticated.markAuthenticated()
	metered.attach(h.meters.forLink(l.cfg.Name))
	if join(l.cfg.Name) != nil {
		return // refused by fault injection
	}
	l.noteRoute(authenticated)
	l.recordArrival(authenticated)
	l.acceptConn(authenticated)
}

func (h *Hub) pkiConfig(protocols ...string) pki.Config {
	return pki.Config{
		Certificate: h.cfg.Certificate, CertificateFor: h.cfg.CertificateFor,
		Protocols: protocols, Pins: h.cfg.Pins, Clock: h.cfg.Now, Logger: h.log, Notes: &h.notes,
	}
}

// invited returns nil if an invitation is open.
func (h *Hub) invited() error {
	if h.cfg.Joining == nil {
		return pki.Refuse(pki.InvitationForeign, "there is no open invitation")
	}
	return h.cfg.Joining()
}

// admit authorizes a peer that dialled. It needs a link with matching roles and dial direction.
func (h *Hub) admit(who pki.Peer) error {
	if who.Protocol == pki.ProtocolJoin {
		return nil // invited has already checked this peer
	}
	if !who.Pinned {
		return pki.Refuse(pki.UnknownNode, "there is no link with this node")
	}

	l, err := h.linkToAccept(who)
	if err != nil {
		return err
	}
	return l.checkBlocked() // without mu: the link may be waiting for the tree, and all heartbeats need mu
}

// linkToAccept returns the link on which a peer may dial, or the reason why there is none.
func (h *Hub) linkToAccept(who pki.Peer) (*link, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var unusable []*link
	known, bothDial := false, false
	for _, r := range h.links {
		cfg := &r.link.cfg
		if cfg.Peer != who.Node {
			continue
		}
		switch known = true; {
		case cfg.Role != who.Role().Other():
		case cfg.Refused:
			unusable = append(unusable, r.link) // it counts unless the peer has another link, such as a recreated one
		case cfg.Dials:
			bothDial = true
		default:
			return r.link, nil
		}
	}

	if err := h.checkStarting(who.Node, who.Role().Other()); err != nil {
		return nil, err
	}
	if bothDial {
		return nil, pki.Refuse(pki.WrongRole, "both nodes are set to dial this link")
	}
	if len(unusable) > 0 {
		return nil, refuseFor(unusable)
	}
	if known {
		return nil, pki.Refuse(pki.WrongRole, "the link with this node has the opposite roles")
	}
	return nil, pki.Refuse(pki.UnknownNode, "there is no link with this node")
}

// checkStarting returns a temporary error while Reconcile has yet to start a link with a peer. Until
// then, a refusal based on the peer's other links could be wrong. The caller holds mu.
func (h *Hub) checkStarting(peer model.NodeID, role pki.Role) error {
	if slices.ContainsFunc(h.starting, func(c LinkConfig) bool { return c.Peer == peer && c.Role == role }) {
		return model.Errorf(model.KindUnavailable, "the link is restarting at %s", h.cfg.Self.Name)
	}
	return nil
}

// refuseFor returns the error for a peer that has only these unusable links. It says revoked, or
// purged, only if that is true of all of them, because a consumer then deletes its copies.
func refuseFor(unusable []*link) *model.Error {
	purged := true
	for _, l := range unusable {
		if l.cfg.Refusal != pki.Revoked {
			return refuse(l.cfg.Refusal)
		}
		purged = purged && l.cfg.Purged
	}
	if purged {
		return pki.Refuse(pki.Revoked, purgedDetail)
	}
	return refuse(pki.Revoked)
}

// refuse returns the error for a link that may not be used.
func refuse(reason pki.Refusal) *model.Error {
	switch reason {
	case pki.Revoked:
		return pki.Refuse(reason, "the link was revoked")
	case pki.Disabled:
		return pki.Refuse(reason, "the link is disabled")
	case pki.Unapproved:
		return pki.Refuse(reason, pki.AwaitsApproval)
	default:
		return pki.Refuse(reason, "the link was changed")
	}
}

func (h *Hub) linkOf(who pki.Peer) *link {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range h.links {
		cfg := &r.link.cfg
		accepts := !cfg.Dials && !cfg.Refused
		if accepts && cfg.Peer == who.Node && cfg.Role == who.Role().Other() {
			return r.link
		}
	}
	return nil
}
