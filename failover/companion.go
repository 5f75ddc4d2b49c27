package failover

import (
	"context"
	"errors"
	"net"
	"slices"
	"time"

	"banyan/store"
)

// Companion is a service that runs on every member, leader or not, and exchanges data outside the
// Raft log. It has connections of its own, so it cannot delay Raft's messages.
type Companion interface {
	// Run returns when ctx ends, which is after the last leadership.
	Run(ctx context.Context, peers Peers)
	// Serve handles a connection that the companion of another member has made, until ctx ends.
	Serve(ctx context.Context, conn net.Conn) error
}

// Peers gives a Companion access to its member and to the others.
type Peers interface {
	// Others returns the other members.
	Others() []Member
	// Dial connects to another member's companion. A version without one refuses as unsupported.
	Dial(ctx context.Context, to *Member) (net.Conn, error)
	// Store is the member's database, for reading.
	Store() *store.Store
}

type peers struct{ group *Group }

var _ Peers = peers{}

// Others implements Peers.
func (p peers) Others() []Member {
	return slices.DeleteFunc(slices.Clone(p.group.Roster().Members), func(m Member) bool { return m.Key == p.group.member.Key })
}

// Dial implements Peers.
func (p peers) Dial(ctx context.Context, to *Member) (net.Conn, error) {
	conn, _, err := p.group.network.call(ctx, to, &request{Kind: kindCompanion})
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// Store implements Peers.
func (p peers) Store() *store.Store { return p.group.store }

func (g *Group) runCompanion(ctx context.Context) {
	if g.cfg.Companion != nil {
		g.cfg.Companion.Run(ctx, peers{g})
	}
}

func (g *Group) serveCompanion(ctx context.Context, conn net.Conn) error {
	if g.cfg.Companion == nil {
		return refuse(conn, errTooOld)
	}
	if err := errors.Join(send(conn, &reply{}), conn.SetDeadline(time.Time{})); err != nil {
		return err
	}
	return g.cfg.Companion.Serve(ctx, conn)
}
