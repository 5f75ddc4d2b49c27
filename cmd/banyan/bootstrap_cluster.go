package main

import (
	"cmp"
	"context"
	"net"
	"os"
	"slices"
	"time"

	"banyan/failover"
	"banyan/model"
	"banyan/server"

	"github.com/spf13/cobra"
)

// firstCluster holds the flags with which members form a cluster on their first start.
type firstCluster struct {
	member, address, listen string
	founder, url, caFile    string
	members                 []string
}

func (f *firstCluster) add(cmd *cobra.Command) {
	addMemberFlags(cmd, &f.member, &f.address, &f.listen)
	flags := cmd.Flags()
	flags.StringSliceVar(&f.members, "members", nil, "the --address of every member of the cluster")
	flags.StringVar(&f.founder, "founder", "", "`NAME` of the member that may create the cluster; omit it once the cluster exists")
	flags.StringVar(&f.url, "cluster-url", "", "`URL` of the cluster's API")
	flags.StringVar(&f.caFile, "cluster-ca", "", "PEM `FILE` with the CA certificate to trust at --cluster-url")
}

func (f *firstCluster) check(cmd *cobra.Command) (err error) {
	if len(f.members) == 0 && cmp.Or(f.member, f.address, f.listen, f.founder, f.url, f.caFile) == "" {
		return nil
	}
	if f.member == "" || f.url == "" || !slices.Contains(f.members, f.address) {
		return usagef(cmd, "a member needs --member, --cluster-url, --members, and an --address that is one of --members")
	}
	if f.url, err = apiURL(f.url); err != nil {
		return usagef(cmd, "--cluster-url: %v", err)
	}
	return nil
}

// joins reports whether this member joins a cluster instead of creating a node. A founder that has
// lost its data must not create a second cluster beside the first; members listen only once they
// belong to one.
func (f *firstCluster) joins(ctx context.Context) bool {
	return len(f.members) > 0 && (f.member != f.founder || slices.ContainsFunc(f.members, func(address string) bool {
		if address == f.address {
			return false
		}
		conn, err := (&net.Dialer{Timeout: 5 * time.Second}).DialContext(ctx, "tcp", address)
		if err == nil {
			_ = conn.Close() // nothing was sent
		}
		return err == nil || ctx.Err() != nil
	}))
}

func (b *bootstrap) isMember() bool { return failover.IsMember(b.file.Data) }

// foundCluster makes the running node the first member. The node restarts within this process.
func (b *bootstrap) foundCluster(ctx context.Context, node *server.Server) error {
	given := texts("member", b.cluster.member, "address", b.cluster.address, "listen", b.cluster.listen)
	err := node.Call(ctx, model.Address{Path: systemPath, Name: "cluster_init"}, textArguments(given))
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
func (b *bootstrap) joinMembers(ctx context.Context) error {
	f := &b.cluster
	join := server.JoinConfig{Dir: b.file.Data, Member: f.member, Address: f.address, Listen: f.listen, Listeners: b.file.Listeners}
	return b.retry(ctx, "cannot join the cluster yet", func(ctx context.Context) (err error) {
		if join.Token == "" { // a token is kept between attempts, because only 16 may be open
			if join.Token, err = b.inviteSelf(ctx); err != nil {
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

func (b *bootstrap) inviteSelf(ctx context.Context) (token string, err error) {
	f := &b.cluster
	to := &target{what: "the cluster", url: f.url, caFrom: f.caFile, logins: adminPassword(b.password)}
	if f.caFile != "" {
		if to.ca, err = os.ReadFile(f.caFile); err != nil {
			return "", model.Errorf(model.KindUnavailable, "--cluster-ca: %w", err)
		}
	}
	at, err := b.dial(to)
	if err != nil {
		return "", err
	}
	defer at.over.CloseIdleConnections()
	status, err := at.clusterStatus(ctx)
	if err != nil {
		return "", err
	}
	for _, m := range status.Members {
		switch {
		case m.Member != f.member:
			continue
		case m.Up:
			return "", model.Errorf(model.KindConflict, "a member named %s is running", m.Member)
		}
		// The removal that an earlier attempt began may have ended since the status was read.
		if _, err := at.system(ctx, "cluster_remove", texts("member", m.Member)); err != nil && model.KindOf(err) != model.KindNotFound {
			return "", err
		}
		return "", model.Errorf(model.KindConflict, "the earlier member %s, whose data is lost, is being removed", m.Member)
	}
	answer, err := at.system(ctx, "cluster_invite", nil)
	return result(answer, "token"), err
}

// adminPassword logs in for each client, and stores nothing.
type adminPassword string

func (adminPassword) token() string { return "" }

func (p adminPassword) renew(ctx context.Context, at *client) (string, error) {
	session, err := at.login(ctx, server.AdminName, string(p))
	if model.KindOf(err) == model.KindUnauthenticated {
		return "", &model.Error{Kind: model.KindUnauthenticated, Err: err, Remedy: "a new member needs the current password of admin"}
	}
	return session.GetToken(), err
}
