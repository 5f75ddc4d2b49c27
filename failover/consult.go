package failover

import (
	"context"
	"errors"
	"net"
	"time"
)

// Consult sends a request to GroupConfig.Consulted of another member, and returns its answer. It
// waits until ctx ends. A member whose version is too old refuses the request as unsupported.
func (t *Term) Consult(ctx context.Context, member string, question []byte) ([]byte, error) {
	to, err := t.group.Roster().named(member)
	if err != nil {
		return nil, err
	}
	conn, _, err := t.group.network.call(ctx, to, &request{Kind: kindConsult})
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()

	if err := writeFrame(conn, question); err != nil {
		return nil, err
	}
	return readFrame(conn, maxFrameBytes)
}

func (g *Group) serveConsult(ctx context.Context, conn net.Conn) error {
	if g.cfg.Consulted == nil {
		return refuse(conn, errTooOld)
	}
	if err := errors.Join(conn.SetDeadline(time.Now().Add(connectTimeout)), send(conn, &reply{})); err != nil {
		return err
	}
	question, err := readFrame(conn, maxFrameBytes)
	if err != nil {
		return err
	}

	answer, err := g.cfg.Consulted(ctx, question)
	if err != nil {
		return err
	}
	return errors.Join(conn.SetDeadline(time.Now().Add(connectTimeout)), writeFrame(conn, answer))
}
