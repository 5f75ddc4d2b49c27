package admin

import (
	"context"
	"slices"
	"strconv"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/failover"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newCluster(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "cluster",
		Short: "Run a node on several servers, with automatic failover",
		Long: `A cluster runs one node on three or five servers, its members. A write is confirmed once a
majority has it on disk. Every member accepts connections and passes them to the leader, which
polls devices and runs links. When the leader fails, another member takes over.

With two servers, the second is a standby that you promote by hand. Without a subcommand,
this shows the status.`,
		Example: `  banyan cluster init --member a --address 10.0.0.1:7444
  banyan cluster invite > token.txt
  banyan cluster join - --dir /var/lib/banyan --member b --address 10.0.0.2:7444 < token.txt
  banyan cluster status`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return showCluster(cmd.Context(), c) },
	}
	cmd.AddCommand(newClusterInit(c), newClusterInvite(c), newClusterJoin(c), newClusterStatus(c), newClusterRemove(c), newClusterReplace(c),
		newClusterTransfer(c), newClusterRecover(c), newClusterRebuild(c), newClusterReaddress(c))
	return cmd
}

// changeCluster calls a function of /system, and waits until the status shows its effect.
func changeCluster(ctx context.Context, c *cli.Invocation, function string, given map[string]string, done func(before, now *cli.ClusterStatus) bool) (*cli.ClusterStatus, error) {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()
	before, err := client.ClusterStatus(ctx)
	if err != nil {
		return nil, err
	}
	// The change itself may end the leadership, and with it the request.
	if _, err := client.System(ctx, function, given); err != nil && !slices.Contains(failoverErrors, model.KindOf(err)) {
		return nil, err
	}
	for {
		now, err := client.ClusterStatus(ctx)
		switch {
		case err == nil && done(before, now):
			return now, nil
		case model.KindOf(err) == model.KindUnauthenticated && len(before.Members) == 1 && function == "cluster_remove":
			return &cli.ClusterStatus{}, nil // a single node does not keep sessions
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-ctx.Done():
			return nil, &model.Error{
				Kind: model.KindTimeout, Detail: "the change was requested, and has not taken effect yet", Remedy: "check `banyan cluster status` and the members' logs",
			}
		}
	}
}

// failoverErrors are the errors that a change of leader can cause in a request that has succeeded.
var failoverErrors = []model.ErrorKind{model.KindUnavailable, model.KindUnknownFate, model.KindCanceled}

func newClusterInit(c *cli.Invocation) *cobra.Command {
	var member, address, listen string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "init --member NAME --address HOST:PORT",
		Short: "Make a running node the first member of a cluster",
		Long: `Make a running node the first member of a cluster. It keeps its identity, data, links and
sessions, and pauses for a moment while it restarts. --address is a new listener at which the
other members reach this one.`,
		Example: "  banyan cluster init --member a --address 10.0.0.1:7444",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if member == "" || address == "" {
				return cli.Usagef(cmd, "give --member NAME and --address HOST:PORT")
			}
			given := cli.Texts("member", member, "address", address, "listen", listen, "election_timeout", timeout.String())
			status, err := changeCluster(cmd.Context(), c, "cluster_init", given, func(_, now *cli.ClusterStatus) bool { return len(now.Members) > 0 })
			if err != nil {
				return err
			}
			c.Note("The node is now a cluster. Add members with `banyan cluster invite`.")
			return printCluster(c, status)
		},
	}
	addMemberFlags(cmd, &member, &address, &listen)
	cmd.Flags().DurationVar(&timeout, "election-timeout", failover.DefaultTimeout, "time without a heartbeat before an election; raise it if round trips between members exceed 40ms")
	return cmd
}

func addMemberFlags(cmd *cobra.Command, member, address, listen *string) {
	cmd.Flags().StringVar(member, "member", "", "`NAME` of this member")
	cmd.Flags().StringVar(address, "address", "", "`HOST:PORT` at which other members reach this one")
	cmd.Flags().StringVar(listen, "listen", "", "`HOST:PORT` to listen on for members (default --address)")
}

func newClusterInvite(c *cli.Invocation) *cobra.Command {
	var standby bool
	cmd := &cobra.Command{
		Use:   "invite",
		Short: "Print a token with which one member can join",
		Long: `Print a token for "banyan cluster join". It works once, within an hour. Whoever redeems it
gets all of the node's data and keys, so treat it like the administrator's password.`,
		Example: "  banyan cluster invite > token.txt\n  banyan cluster invite --standby",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return inviteMember(cmd.Context(), c, standby) },
	}
	cmd.Flags().BoolVar(&standby, "standby", false, "the member copies everything, but does not vote")
	return cmd
}

func inviteMember(ctx context.Context, c *cli.Invocation, standby bool) error {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	defer stop()
	answer, err := client.System(ctx, "cluster_invite", cli.Texts("standby", strconv.FormatBool(standby)))
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintJSON(map[string]string{"token": cli.Result(answer, "token"), "expires": cli.Result(answer, "expires")})
	}
	c.Note("Run `banyan cluster join` with this token on the new server, before %s:", cli.WholeSeconds(cli.Result(answer, "expires")))
	return c.Printf("%s\n", cli.Clean(cli.Result(answer, "token")))
}

func newClusterRemove(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "remove MEMBER",
		Short: "Remove a member",
		Long: `Remove a member, whether it is running or not. A leader first hands over. The command is
refused if the remaining voters would have no running majority.

Removing the last member makes the cluster a single node again, with the same identity and
data.`,
		Example: "  banyan cluster remove c",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			status, err := removeMember(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			return printCluster(c, status)
		},
	}
}

func removeMember(ctx context.Context, c *cli.Invocation, name string) (*cli.ClusterStatus, error) {
	status, err := changeCluster(ctx, c, "cluster_remove", cli.Texts("member", name), func(_, now *cli.ClusterStatus) bool {
		return !slices.ContainsFunc(now.Members, func(m cli.MemberJSON) bool { return m.Member == name })
	})
	if err == nil && len(status.Members) > 0 {
		c.Note("Member %s is removed. Its directory still holds the node's data and keys: delete it.", cli.Clean(name))
	}
	return status, err
}

func newClusterReplace(c *cli.Invocation) *cobra.Command {
	var standby bool
	cmd := &cobra.Command{
		Use:   "replace MEMBER",
		Short: "Remove a member, and print a token for its successor",
		Long: `Remove a member and print a token for "banyan cluster join". The successor may have the same
name and address. Removing first means that a dead member never counts against the majority.`,
		Example: "  banyan cluster replace c > token.txt",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			before, err := fetchCluster(cmd.Context(), c)
			if err != nil {
				return err
			}
			if len(before.Members) == 1 {
				return &model.Error{Kind: model.KindConflict, Detail: "the only member cannot be replaced", Remedy: "add another with `banyan cluster invite`, then remove this one"}
			}
			if _, err := removeMember(cmd.Context(), c, args[0]); err != nil {
				return err
			}
			return inviteMember(cmd.Context(), c, standby)
		},
	}
	cmd.Flags().BoolVar(&standby, "standby", false, "the successor copies everything, but does not vote")
	return cmd
}

func newClusterTransfer(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "transfer [MEMBER]",
		Short: "Pass the leadership to another member",
		Long: `Pass the leadership to a member, or to any running voter. If MEMBER is a standby, it swaps
roles with the leader. Nothing is lost; clients and links reconnect.`,
		Example: "  banyan cluster transfer\n  banyan cluster transfer b",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := append(args, "")[0]
			status, err := changeCluster(cmd.Context(), c, "cluster_transfer", cli.Texts("member", name), func(before, now *cli.ClusterStatus) bool {
				return now.Leader == name || name == "" && now.Leader != before.Leader
			})
			if err != nil {
				return err
			}
			return printCluster(c, status)
		},
	}
}
