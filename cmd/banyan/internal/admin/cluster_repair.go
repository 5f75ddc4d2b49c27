package admin

import (
	"context"
	"path/filepath"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/server"

	"github.com/spf13/cobra"
)

type differenceJSON struct {
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	Member string `json:"member"`
	Leader string `json:"leader"`
}

type rebuildJSON struct {
	Member      string           `json:"member"`
	Differences []differenceJSON `json:"differences"`
	Total       int              `json:"total"`
	Folder      string           `json:"folder,omitempty"` // where the member's old files are kept, once the rebuild has begun
}

func newClusterRebuild(c *cli.Invocation) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "rebuild MEMBER",
		Short: "Show how a member differs from the leader, and rebuild it",
		Long: `List the events, audit rows, contexts, settings and records in which a running member differs
from the leader. A member that has diverged may hold the only copy of confirmed writes: repeat
those that you need.

With --yes, the member then moves its files to the folder "replaced" of its data directory and
copies the leader's. It votes again once it has caught up. Without --yes, the command only
reports and exits with 1.`,
		Example: "  banyan cluster rebuild c\n  banyan cluster rebuild c --yes",
		Args:    cobra.ExactArgs(1),
		RunE:    func(cmd *cobra.Command, args []string) error { return rebuildMember(cmd.Context(), c, args[0], yes) },
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "replace the member's data with the leader's")
	return cmd
}

func rebuildMember(ctx context.Context, c *cli.Invocation, name string, yes bool) error {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	defer stop()
	answer, err := client.System(ctx, "cluster_difference", cli.Texts("member", name))
	if err != nil {
		return err
	}
	found := rebuildJSON{Member: name, Differences: []differenceJSON{}}
	rows := cli.TableOf(answer, "differences")
	found.Total, _ = strconv.Atoi(cli.Result(answer, "total"))
	for i := range rows.Rows {
		found.Differences = append(found.Differences, differenceJSON{rows.Cell(i, "kind"), rows.Cell(i, "name"), rows.Cell(i, "member"), rows.Cell(i, "leader")})
	}
	if yes {
		if answer, err = client.System(ctx, "cluster_rebuild", cli.Texts("member", name)); err != nil {
			return err
		}
		found.Folder = cli.Result(answer, "folder")
	}
	if err := printDifferences(c, &found); err != nil {
		return err
	}
	if !yes {
		return &model.Error{Kind: model.KindConflict, Detail: "nothing was changed", Remedy: "repeat the writes that you need, then rebuild the member with --yes"}
	}
	c.Note("Member %s is being rebuilt; `banyan cluster status` shows when it is up. Its former files are in %s of its directory.", cli.Clean(name), cli.Clean(found.Folder))
	return nil
}

func printDifferences(c *cli.Invocation, found *rebuildJSON) error {
	if c.JSON {
		return c.PrintJSON(found)
	}
	if found.Total == 0 {
		return c.Printf("no difference in events, contexts, settings or records\n")
	}
	out := &cli.Table{}
	out.Add("KIND", "NAME", "ON "+found.Member, "ON THE LEADER")
	for _, d := range found.Differences {
		out.Add(d.Kind, d.Name, cli.OrDash(d.Member), cli.OrDash(d.Leader))
	}
	return cli.AndMore(out, found.Total-len(found.Differences)).Write(c.Out)
}

func newClusterReaddress(c *cli.Invocation) *cobra.Command {
	var dir string
	var move server.MoveConfig
	cmd := &cobra.Command{
		Use:   "readdress MEMBER=HOST:PORT... --dir DIR",
		Short: "Give members new addresses",
		Long: `Give some or all members new cluster addresses, and keep their data. Stop the members that move,
run the command on each of them with the same list, and start them again. Members that stay
where they are need nothing.

Listeners on the host of the member's former address move to the new host, also in node.yaml.
The API certificate gets the new hosts once there is a leader.`,
		Example: "  banyan cluster readdress --dir /var/lib/banyan a=10.1.0.1:7444 b=10.1.0.2:7444 c=10.1.0.3:7444",
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if dir == "" {
				return cli.Usagef(cmd, "give --dir DIR")
			}
			move.File = filepath.Join(dir, configName)
			move.Addresses = map[string]string{}
			for _, arg := range args {
				name, address, paired := strings.Cut(arg, "=")
				if _, twice := move.Addresses[name]; !paired || twice {
					return cli.Usagef(cmd, "%q: give each member once, as MEMBER=HOST:PORT", arg)
				}
				move.Addresses[name] = address
			}
			m, err := server.MoveMember(move)
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(map[string]string{"member": m.Name, "address": m.Address, "api": m.API, "links": m.Links})
			}
			return c.Printf("%s\n", cli.Clean("member "+m.Name+" is now at "+m.Address+", with its API at "+m.API+"; start it with: banyan serve --dir "+dir))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&dir, "dir", "", "data directory of the stopped member")
	flags.StringVar(&move.Listen, "listen", "", "`HOST:PORT` to listen on for members")
	flags.StringVar(&move.API, "api", "", "API listen address")
	flags.StringVar(&move.Links, "links", "", "listen address for links from other nodes")
	flags.StringSliceVar(&move.Hosts, "host", nil, "further name or address of this server for the API certificate; may be repeated")
	return cmd
}
