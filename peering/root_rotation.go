package peering

import (
	"context"

	"banyan/model"
	"banyan/pki"
)

// pinRotatedRoot pins a peer's rotated root CA in place of the old one, before the connection that
// presented it carries any data. If the commit fails, the connection is refused and retried.
func (h *Hub) pinRotatedRoot(ctx context.Context, who pki.Peer) error {
	if who.Succeeds == nil || h.cfg.Succeed == nil {
		return nil
	}
	if err := h.cfg.Succeed(ctx, who); err != nil {
		return model.Errorf(model.KindUnavailable, "the new root of node %s cannot be pinned: %w", who.Node.Short(), err)
	}
	return nil
}

// Reconnect ends the sessions of all links. The dialling side reconnects at once, and both ends
// present their current certificates. Connections last indefinitely, so without this a peer might
// not see a new root CA until the old one has expired.
func (h *Hub) Reconnect() {
	for _, r := range h.all() {
		r.link.disconnect()
		signal(r.link.skipBackoff)
	}
}

func (l *link) disconnect() {
	l.mu.Lock()
	var conns []*peerConn
	if l.shared != nil {
		conns = append(conns, l.shared.conn)
	}
	if l.current != nil {
		conns = append(conns, l.current)
	}
	l.mu.Unlock()
	for _, conn := range conns {
		_ = conn.Close()
	}
}

// recordRefusal notes on a link that a connection claiming to be its peer was refused. Otherwise a
// node that only listens could not show why its peer never connects.
func (h *Hub) recordRefusal(who pki.Peer, err error) {
	if _, refused := pki.RefusalOf(err); !refused || who.Node.IsZero() {
		return
	}
	for _, r := range h.all() {
		l := r.link
		isPeer := l.cfg.Peer == who.Node && l.cfg.Role == who.Role().Other()
		listens := !l.cfg.Dials && !l.cfg.Refused
		if !isPeer || !listens {
			continue
		}
		l.mu.Lock()
		waits := l.status.State == StateConnecting || l.status.State == StateRefused
		l.status.Problem = err.Error()
		l.status.Failed = l.hub.clock()
		l.problem = err
		l.mu.Unlock()
		if waits {
			l.changeState(StateRefused, err.Error(), who.Address)
		}
	}
}
