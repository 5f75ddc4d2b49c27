package failover

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"banyan/internal/net/connlimit"
)

// serveMember handles a connection to the cluster listener.
func (g *Group) serveMember(ctx context.Context, raw net.Conn) {
	secured := tls.Server(raw, g.network.tlsConfig())
	var q request
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	err := errors.Join(raw.SetDeadline(time.Now().Add(connectTimeout)), receiveAtMost(secured, maxRequestBytes, &q))
	stop()
	if err != nil {
		_ = raw.Close()
		return
	}

	state := secured.ConnectionState()
	conn := g.network.track(secured, keyOf(&state))
	handedOff := false
	switch roster := g.Roster(); {
	case q.Kind == kindJoin:
		err = g.serveJoin(ctx, conn, &q)
	case roster.byKey(conn.key) == nil:
		err = send(conn, &reply{Stranger: roster.Index})
	default:
		connlimit.ConnOf(raw).LetIn()
		handedOff, err = g.dispatch(ctx, conn, &q)
	}
	if err != nil && ctx.Err() == nil {
		g.log.Debug("a member's connection ended", "kind", q.Kind, "from", raw.RemoteAddr(), "error", err)
	}
	if !handedOff {
		_ = conn.Close()
	}
}

// dispatch serves a member's request, and reports whether the connection was passed to another
// goroutine, which then closes it.
func (g *Group) dispatch(ctx context.Context, conn *memberConn, q *request) (handedOff bool, err error) {
	switch q.Kind {
	case kindSnapshot:
		return false, g.serveSnapshot(ctx, conn, q.Index)
	case kindCopies:
		return false, g.serveCopies(conn)
	case kindForward:
		return g.serveForwarded(ctx, conn, q)
	case kindHistory:
		return false, g.serveHistory(ctx, conn, q)
	case kindItems:
		return false, g.serveItems(ctx, conn)
	case kindRebuild:
		return false, g.serveRebuild(conn, q)
	case kindMoved:
		return false, g.serveMoved(conn, q)
	case kindOwner:
		return false, g.serveOwner(ctx, conn, q)
	case kindConsult:
		return false, g.serveConsult(ctx, conn)
	case kindCompanion:
		return false, g.serveCompanion(ctx, conn)
	case kindRaft, kindGossip, kindPackets, kindReport:
	default:
		return false, refuse(conn, errTooOld)
	}

	if err := errors.Join(send(conn, &reply{}), conn.SetDeadline(time.Time{})); err != nil {
		return false, err
	}
	switch q.Kind {
	case kindRaft:
		return g.transport.streams.offer(ctx, conn), nil
	case kindGossip:
		return g.gossip.streams.offer(ctx, conn), nil
	case kindPackets:
		return false, g.gossip.servePackets(conn)
	}
	return false, g.serveReports(conn)
}
