package admin

import (
	"cmp"
	"context"
	"os"
	"slices"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/model"
	"banyan/server"

	"github.com/spf13/cobra"
)

// firstCluster holds the flags with which members form a cluster on their first start.
type firstCluster struct {
	setup.Cluster
	URL, CAFile string
}

func (f *firstCluster) add(cmd *cobra.Command) {
	addMemberFlags(cmd, &f.Member, &f.Address, &f.Listen)
	flags := cmd.Flags()
	flags.StringSliceVar(&f.Members, "members", nil, "the --address of every member of the cluster")
	flags.StringVar(&f.Founder, "founder", "", "`NAME` of the member that may create the cluster; omit it once the cluster exists")
	flags.StringVar(&f.URL, "cluster-url", "", "`URL` of the cluster's API")
	flags.StringVar(&f.CAFile, "cluster-ca", "", "PEM `FILE` with the CA certificate to trust at --cluster-url")
}

func (f *firstCluster) check(cmd *cobra.Command) (err error) {
	if len(f.Members) == 0 && cmp.Or(f.Member, f.Address, f.Listen, f.Founder, f.URL, f.CAFile) == "" {
		return nil
	}
	if f.Member == "" || f.URL == "" || !slices.Contains(f.Members, f.Address) {
		return cli.Usagef(cmd, "a member needs --member, --cluster-url, --members, and an --address that is one of --members")
	}
	if f.URL, err = cli.APIURL(f.URL); err != nil {
		return cli.Usagef(cmd, "--cluster-url: %v", err)
	}
	return nil
}

// InviteSelf gets the token with which this member joins the running cluster. If the cluster still
// lists an earlier member of that name, it requests its removal and returns a conflict.
func (b *Bootstrap) InviteSelf(ctx context.Context) (token string, err error) {
	f := &b.Cluster
	target := &cli.Target{What: "the cluster", URL: f.URL, CAFrom: f.CAFile, Logins: adminPassword(b.password)}
	if f.CAFile != "" {
		if target.CA, err = os.ReadFile(f.CAFile); err != nil {
			return "", model.Errorf(model.KindUnavailable, "--cluster-ca: %w", err)
		}
	}
	client, err := b.Dial(target)
	if err != nil {
		return "", err
	}
	defer client.HTTP.CloseIdleConnections()
	status, err := client.ClusterStatus(ctx)
	if err != nil {
		return "", err
	}
	for _, m := range status.Members {
		switch {
		case m.Member != f.Member:
			continue
		case m.Up:
			return "", model.Errorf(model.KindConflict, "a member named %s is running", m.Member)
		}
		// The removal that an earlier attempt began may have ended since the status was read.
		if _, err := client.System(ctx, "cluster_remove", cli.Texts("member", m.Member)); err != nil && model.KindOf(err) != model.KindNotFound {
			return "", err
		}
		return "", model.Errorf(model.KindConflict, "the earlier member %s, whose data is lost, is being removed", m.Member)
	}
	answer, err := client.System(ctx, "cluster_invite", nil)
	return cli.Result(answer, "token"), err
}

// adminPassword logs in for each client, and stores nothing.
type adminPassword string

func (adminPassword) Token() string { return "" }

func (p adminPassword) Renew(ctx context.Context, client *cli.Client) (string, error) {
	session, err := client.Login(ctx, server.AdminName, string(p))
	if model.KindOf(err) == model.KindUnauthenticated {
		return "", &model.Error{Kind: model.KindUnauthenticated, Err: err, Remedy: "a new member needs the current password of admin"}
	}
	return session.GetToken(), err
}
