package admin

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"path/filepath"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/server"

	"github.com/spf13/cobra"
)

func newClusterJoin(c *cli.Invocation) *cobra.Command {
	var j server.JoinConfig
	cmd := &cobra.Command{
		Use:   "join TOKEN --dir DIR --member NAME --address HOST:PORT",
		Short: "Create the data directory of a new member",
		Long: `Redeem a token from "banyan cluster invite", and create the data directory of a new member.
With - as TOKEN, it is read from standard input. Then start the member with "banyan serve": it
copies the node's data while the cluster keeps working.

Members get their votes in pairs, so the second server is a standby until the third has
caught up. By default, the member listens for clients and peers on the host of --address.`,
		Example: "  banyan cluster join - --dir /var/lib/banyan --member b --address 10.0.0.2:7444 < token.txt",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			host, _, problem := net.SplitHostPort(j.Address)
			if j.Dir == "" || j.Member == "" || problem != nil {
				return cli.Usagef(cmd, "give --dir DIR, --member NAME and --address HOST:PORT")
			}
			if listen, _, err := net.SplitHostPort(j.Listen); err == nil {
				host = listen
			}
			for port, address := range map[string]*string{"8443": &j.Listeners.API, "7443": &j.Listeners.Links} {
				if *address == "" {
					*address = net.JoinHostPort(host, port)
				}
			}
			if j.Token = args[0]; j.Token == "-" {
				if j.Token, err = c.ReadInput(); err != nil {
					return err
				}
			}
			return joinCluster(cmd.Context(), c, j)
		},
	}
	addMemberFlags(cmd, &j.Member, &j.Address, &j.Listen)
	flags := cmd.Flags()
	flags.StringVar(&j.Dir, "dir", "", "data directory to create")
	flags.StringVar(&j.Listeners.API, "api", "", "API listen address (default port 8443)")
	flags.StringVar(&j.Listeners.Links, "links", "", "listen address for links from other nodes (default port 7443)")
	flags.StringSliceVar(&j.Hosts, "host", nil, "further name or address of this server for the API certificate; may be repeated")
	return cmd
}

func joinCluster(ctx context.Context, c *cli.Invocation, j server.JoinConfig) error {
	if c.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, c.Timeout)
		defer cancel()
	}
	node, err := server.JoinCluster(ctx, j)
	if err != nil {
		return err
	}
	file := filepath.Join(j.Dir, configName)
	if err := atomicfile.Create(file, setup.NodeFile(node, j.Listeners.API, j.Listeners.Links), 0o600); err != nil && !errors.Is(err, fs.ErrExist) {
		return model.Errorf(model.KindInternal, "the member has joined, but has no configuration file: %w", err)
	}
	if c.JSON {
		return c.PrintJSON(map[string]string{"node": node, "member": j.Member, "config": file})
	}
	return c.Printf("%s\n", cli.Clean("member "+j.Member+" has joined "+node+"; start it with: banyan serve --dir "+j.Dir))
}

func newClusterRecover(c *cli.Invocation) *cobra.Command {
	var dir string
	var yes bool
	cmd := &cobra.Command{
		Use:   "recover --dir DIR",
		Short: "Promote a standby, or a survivor of a lost majority",
		Long: `Turn a stopped member into a single node with everything that it has received. Use this when
the majority, or the only voter, is lost for good. Writes that never reached this member are
lost, even if they were confirmed. Without --yes, the command only reports and exits with 1.

Members that do not answer here may be serving behind a network fault, so check on their servers
first. A recovery beside them makes two nodes with one identity, which both confirm writes.

Never start the other members again. Peers that have met the recovered node refuse them, but
clients would not. Rebuild the cluster with "banyan cluster init" and empty directories.`,
		Example: "  banyan cluster recover --dir /var/lib/banyan\n  banyan cluster recover --dir /var/lib/banyan --yes",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dir == "" {
				return cli.Usagef(cmd, "give --dir DIR")
			}
			file, err := server.LoadFile(filepath.Join(dir, configName))
			if err != nil {
				return err
			}
			plan, err := server.RecoverCluster(cmd.Context(), file, yes)
			if err != nil {
				return err
			}
			through := "the moment it copied the leader's files"
			if !plan.Through.IsZero() {
				through = plan.Through.UTC().Format(time.RFC3339)
			}
			if plan.WithoutLog {
				through = "the last one that it applied"
				c.Note("This member has lost its folder cluster, so it cannot check whether the others still work. They may be serving.")
			}
			if len(plan.Silent) > 0 {
				c.Note("These members do not answer here, but may be serving behind a network fault: %s. Check on their servers first.", cli.Clean(strings.Join(plan.Silent, ", ")))
			}
			c.Note("Member %s has the cluster's writes up to %s. Later ones are lost by recovering it.", cli.Clean(plan.Member), through)
			if len(plan.Ahead) > 0 {
				c.Note("These running members have more, and are the better choice: %s.", cli.Clean(strings.Join(plan.Ahead, ", ")))
			}
			if !yes {
				return &model.Error{Kind: model.KindConflict, Detail: "nothing was changed", Remedy: "make sure that the other members stay off, then repeat with --yes"}
			}
			if c.JSON {
				return c.PrintJSON(map[string]string{"member": plan.Member, "through": through})
			}
			return c.Printf("%s\n", cli.Clean(file.Name+" is now a single node; start it with: banyan serve --dir "+dir))
		},
	}
	cmd.Flags().StringVar(&dir, "dir", "", "data directory of the stopped member")
	cmd.Flags().BoolVar(&yes, "yes", false, "accept the possible loss, and recover")
	return cmd
}
