package federation

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

// The kinds of context that these commands manage, as the API names them.
const (
	kindLink   = "link"
	kindExport = "export"
	kindMount  = "mount"
)

func newLinks(c *cli.Invocation) *cobra.Command {
	list := cli.Listing{Path: cli.LinksPath, Kinds: []string{kindLink}, Head: "LINK", Columns: []cli.Column{
		{Head: "PEER", Name: "peer_name"}, {Head: "ROLE", Name: "role"}, {Head: "DIALS", Name: "dials"}, {Head: "STATE", Name: "state"},
		{Head: "SINCE", Name: "since", Text: cli.Since}, {Head: "LAG", Name: "lag", Text: cli.Lag},
		{Head: "IN", Name: "bytes_in", Text: cli.Size}, {Head: "OUT", Name: "bytes_out", Text: cli.Size}, {Head: "PER DAY", Name: "bytes_per_day", Text: cli.Size},
		{Head: "ADDRESS", Name: "address"}, {Head: "TRANSPORT", Name: "transport"}, {Head: "RELEASE", Name: "peer_release"},
		{Head: "REHEARSAL", Name: "rehearsal"}, {Head: "DETAIL", Name: "detail"},
	}}
	cmd := list.Command(c, "links", "List links to other nodes",
		`List a node's links. ROLE is this node's role: a consumer mounts the peer's tree, a provider
exports its own. DIALS says whether this node opens the connections. LAG is the heartbeat
round-trip time. IN and OUT are today's traffic (UTC), including TLS overhead; PER DAY
projects the last hour's traffic over a day. TRANSPORT is direct, or websocket if
something on the way ends TLS. RELEASE is the peer's. REHEARSAL shows any fault injection
in progress.

To save traffic on a metered link, raise the mount's interval and the link's heartbeat
interval (beat).`,
		"  banyan links\n  banyan set /mounts/berlin:interval 10m\n  banyan set /links/berlin:beat 1m\n  banyan links revoke berlin")
	cmd.AddCommand(newRevoke(c), newPurge(c), newAnnounce(c), newClones(c), newChoose(c))
	return cmd
}

func newRevoke(c *cli.Invocation) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "revoke NAME",
		Short: "Revoke a link permanently",
		Long: `Revoke a link permanently. Its connections close at once and the peer is refused from then
on. A consumer hides the history that it has copied; "banyan links purge" has it deleted.`,
		Example:           "  banyan links revoke berlin",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteChild(cli.LinksPath),
		RunE: cli.ConnectedFor(c, cli.ParseLink, func(ctx context.Context, client *cli.Client, path model.Path) error {
			edit := cli.ChangeOf(path, cli.Named{Texts: cli.Texts("revoked", "true")})
			if dryRun {
				return c.TryEdit(ctx, client, "revoke", path, edit)
			}
			c.WarnOfLosses(ctx, client, edit)
			address := model.Address{Path: path, Name: "revoke"}
			answer, err := client.Call(ctx, address, cli.Named{})
			if err != nil {
				return err
			}
			return c.PrintDone("revoked "+path.String(), cli.DoneJSON{Mirrored: true, Via: answer.GetVia()})
		}),
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only say what the nodes above would lose")
	return cmd
}
