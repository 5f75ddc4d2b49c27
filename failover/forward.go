package failover

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/net/connlimit"
)

// Limits of client connections at a member.
const (
	// holdTimeout is how long a connection waits for a leader before it is closed. It spans an
	// ordinary election, so that a client who connects during one notices only a delay.
	holdTimeout = 5 * time.Second
	maxWaiting  = 4096 // connections that have not reached the leader
	maxDialling = 16   // connections to the leader that are being opened
	retryEvery  = 50 * time.Millisecond
)

// route proxies a client's connection to the leader's node. TLS ends there, so a follower forwards
// bytes that it cannot read.
func (g *Group) route(memberCtx context.Context, listener string, client net.Conn) {
	select {
	case g.waiting <- struct{}{}:
	default:
		_ = client.Close()
		return
	}
	leader, upstream, taken := g.findLeader(memberCtx, listener, client)
	noLeader := !taken && upstream == nil
	if noLeader && g.cfg.Refuse != nil && memberCtx.Err() == nil {
		g.cfg.Refuse(listener, client, g.whyNoLeader())
	}

	<-g.waiting
	if taken {
		return
	}
	defer client.Close()
	if upstream == nil {
		return
	}
	defer upstream.Close()
	// A leader that was cut off never closes its end.
	ctx, cancel := g.untilReplaced(memberCtx, leader)
	defer cancel()
	context.AfterFunc(ctx, func() {
		_ = errors.Join(upstream.SetDeadline(time.Now().Add(drainTime)), client.SetDeadline(time.Now().Add(drainTime)))
	})
	go func() {
		_, _ = io.Copy(upstream, client) // either error ends this direction
		_ = upstream.CloseWrite()
	}()
	_, _ = io.Copy(client, upstream)
}

// drainTime is how long responses of a former leader are still forwarded.
const drainTime = 100 * time.Millisecond

// findLeader hands a connection to the local node (taken), or opens one to the leader's (upstream).
// It retries for holdTimeout.
func (g *Group) findLeader(memberCtx context.Context, listener string, client net.Conn) (leader *Member, upstream *memberConn, taken bool) {
	ctx, cancel := context.WithTimeout(memberCtx, holdTimeout)
	defer cancel()
	for more := true; more; more = backoff.Sleep(ctx, retryEvery) {
		if l := g.term.Load().accepting(listener); l != nil && l.offer(ctx, client) {
			return nil, nil, true
		}
		if leader = g.leader(); leader == nil || leader.id() == g.id {
			continue
		}
		select {
		case g.dialling <- struct{}{}:
		case <-ctx.Done():
			return nil, nil, false
		}
		attempt, stop := g.whileLeader(ctx, leader)
		from := client.RemoteAddr()
		forward := &request{Kind: kindForward, Listener: listener, From: from.String(), Proxied: connlimit.IsProxied(from)}
		upstream, _, _ = g.network.call(attempt, leader, forward)
		stop()
		<-g.dialling
		if upstream != nil {
			return leader, upstream, false
		}
	}
	return nil, nil, false
}

// serveForwarded hands a connection from a follower to the node, once that is serving.
func (g *Group) serveForwarded(ctx context.Context, conn *memberConn, q *request) (handedOff bool, err error) {
	client, err := netip.ParseAddrPort(q.From)
	if err != nil {
		return false, refuse(conn, errBadMessage)
	}
	var from net.Addr = net.TCPAddrFromAddrPort(client)
	if q.Proxied {
		from = connlimit.ProxiedAddr{Addr: from}
	}

	ctx, cancel := context.WithTimeout(ctx, holdTimeout)
	defer cancel()
	ctx, stop := g.whileLeader(ctx, &g.member)
	defer stop()
	for changed := g.changed.next(); ; changed = g.changed.next() {
		if l := g.term.Load().accepting(q.Listener); l != nil {
			if err := errors.Join(send(conn, &reply{}), conn.SetDeadline(time.Time{})); err != nil {
				return false, err
			}
			return l.offer(ctx, forwardedConn{conn, from}), nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false, refuse(conn, errNoLeader)
		}
	}
}

// forwardedConn has the client's address, for the audit log and for limits by source.
type forwardedConn struct {
	net.Conn
	from net.Addr
}

// RemoteAddr implements net.Conn.
func (c forwardedConn) RemoteAddr() net.Addr { return c.from }
