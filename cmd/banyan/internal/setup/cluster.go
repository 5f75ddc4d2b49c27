package setup

import (
	"context"
	"net"
	"slices"
	"time"

	"banyan/failover"
	"banyan/model"
	"banyan/server"
)

// Cluster describes the cluster that a node forms or joins on its first start. Without Members there
// is none.
type Cluster struct {
	Member, Address, Listen string   // name, advertised address and listen address of this member
	Founder                 string   // the member that may create the cluster
	Members                 []string // the addresses of all members
	// Invite asks the running cluster for an invitation for this member.
	Invite func(context.Context) (token string, err error)
}

// joins reports whether this member joins a cluster instead of creating a node. A founder that has
// lost its data must not create a second cluster beside the first; members listen only once they
// belong to one.
func (c *Cluster) joins(ctx context.Context) bool {
	return len(c.Members) > 0 && (c.Member != c.Founder || slices.ContainsFunc(c.Members, func(address string) bool {
		if address == c.Address {
			return false
		}
		conn, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", address)
		if err == nil {
			_ = conn.Close() // nothing was sent
		}
		return err == nil || ctx.Err() != nil
	}))
}

func (b *FirstStart) isMember() bool { return failover.IsMember(b.File.Data) }

// foundCluster makes the running node the first member. The node restarts within this process.
func (b *FirstStart) foundCluster(ctx context.Context, node *server.Server) error {
	given := map[string]string{"member": b.Cluster.Member, "address": b.Cluster.Address, "listen": b.Cluster.Listen}
	err := node.Call(ctx, model.Address{Path: model.MustPath("/system"), Name: "cluster_init"}, textArguments(given))
	interrupted := []model.ErrorKind{model.KindUnavailable, model.KindUnknownFate, model.KindCanceled} // errors that the restart can cause
	if err != nil && !slices.Contains(interrupted, model.KindOf(err)) {
		return err
	}
	for deadline := time.After(2 * time.Minute); !b.isMember(); {
		select {
		case <-time.After(100 * time.Millisecond):
		case <-deadline:
			return model.Errorf(model.KindTimeout, "the cluster was not created: the log above has the cause")
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// joinMembers waits for the cluster, invites this member and redeems the invitation.
func (b *FirstStart) joinMembers(ctx context.Context) error {
	c := &b.Cluster
	join := server.JoinConfig{Dir: b.File.Data, Member: c.Member, Address: c.Address, Listen: c.Listen, Listeners: b.File.Listeners}
	return b.retry(ctx, "cannot join the cluster yet", 30*time.Second, func(ctx context.Context) (err error) {
		if join.Token == "" { // a token is kept between attempts, because only 16 may be open
			if join.Token, err = c.Invite(ctx); err != nil {
				return err
			}
		}
		if _, err = server.JoinCluster(ctx, join); model.KindOf(err) == model.KindUnauthenticated {
			join.Token = ""
			return model.Errorf(model.KindConflict, "the invitation was used up by an earlier attempt")
		}
		return err
	})
}
