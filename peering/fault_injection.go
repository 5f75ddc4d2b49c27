package peering

import (
	"context"
	"net"
)

// Lines injects network faults into the connections of links. Package rehearsal implements it.
type Lines interface {
	// Dial waits for the injected dial delay of a link, and fails if its connections are blocked.
	Dial(ctx context.Context, link string) error
	// Wrap wraps a connection whose link is not known yet. join assigns the link; if that link
	// refuses connections, join closes the connection and fails.
	Wrap(conn net.Conn) (wrapped net.Conn, join func(link string) error)
	// Forget drops the state of links that no longer exist.
	Forget(there func(link string) bool)
}

// noFaults injects no faults.
type noFaults struct{}

var _ Lines = noFaults{}

func (noFaults) Dial(context.Context, string) error { return nil }
func (noFaults) Wrap(conn net.Conn) (net.Conn, func(string) error) {
	return conn, func(string) error { return nil }
}
func (noFaults) Forget(func(string) bool) {}

// dialOver opens a connection, subject to the link's fault injection and counted as its traffic,
// unless link is empty.
func (h *Hub) dialOver(ctx context.Context, link string, to Destination) (Dialled, error) {
	if link == "" {
		return h.cfg.Dial.Dial(ctx, to)
	}
	within, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	if err := h.cfg.Lines.Dial(within, link); err != nil {
		return Dialled{}, err
	}
	dialled, err := h.cfg.Dial.Dial(ctx, to)
	if err != nil {
		return Dialled{}, err
	}
	wrapped, join := h.cfg.Lines.Wrap(dialled.Conn)
	metered := &meteredConn{Conn: wrapped}
	metered.attach(h.meters.forLink(link))
	dialled.Conn = metered
	return dialled, join(link)
}
