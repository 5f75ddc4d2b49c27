package main

import (
	"banyan/model"
	"banyan/server"

	"github.com/spf13/cobra"
)

var (
	linksPath   = model.MustPath("/links")
	exportsPath = model.MustPath("/exports")
	mountsPath  = model.MustPath("/mounts")
)

func newLinks(c *cli) *cobra.Command {
	list := listing{linksPath, []string{server.KindLink}, "LINK", []column{
		{head: "PEER", name: "peer_name"}, {head: "ROLE", name: "role"}, {head: "DIALS", name: "dials"}, {head: "STATE", name: "state"},
		{head: "SINCE", name: "since", text: since}, {head: "LAG", name: "lag", text: lag},
		{head: "IN", name: "bytes_in", text: size}, {head: "OUT", name: "bytes_out", text: size}, {head: "PER DAY", name: "bytes_per_day", text: size},
		{head: "ADDRESS", name: "address"}, {head: "REHEARSAL", name: "rehearsal"}, {head: "DETAIL", name: "detail"},
	}}
	cmd := list.command(c, "links", "List links to other nodes",
		`List a node's links. ROLE is this node's role: a consumer mounts the peer's tree, a provider
exports its own. DIALS says whether this node opens the connections. LAG is the heartbeat
round-trip time. IN and OUT are today's traffic (UTC), including TLS overhead; PER DAY
projects the last hour's traffic over a day. REHEARSAL shows any fault injection in
progress.

To save traffic on a metered link, raise the mount's interval and the link's heartbeat
interval (beat).`,
		"  banyan links\n  banyan set /mounts/berlin:interval 10m\n  banyan set /links/berlin:beat 1m\n  banyan links revoke berlin")
	cmd.AddCommand(newRevoke(c), newPurge(c), newAnnounce(c))
	return cmd
}

func newRevoke(c *cli) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "revoke NAME",
		Short: "Revoke a link permanently",
		Long: `Revoke a link permanently. Its connections close at once and the peer is refused from then
on. A consumer hides the history that it has copied; "banyan links purge" has it deleted.`,
		Example:           "  banyan links revoke berlin",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.completeChild(linksPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := linksPath.Child(args[0])
			if err != nil {
				return usagef(cmd, "%v", err)
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			edit := changeOf(path, named{texts: texts("revoked", "true")})
			if dryRun {
				return c.tryEdit(ctx, at, "revoke", path, edit)
			}
			c.warnOfLosses(ctx, at, edit)
			address := model.Address{Path: path, Name: "revoke"}
			answer, err := at.call(ctx, address, named{})
			if err != nil {
				return err
			}
			return c.printDone("revoked "+path.String(), doneJSON{Mirrored: true, Via: answer.GetVia()})
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only say what the nodes above would lose")
	return cmd
}
