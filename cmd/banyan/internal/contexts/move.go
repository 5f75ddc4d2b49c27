package contexts

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

type moveJSON struct {
	cli.DoneJSON
	DryRun     bool                 `json:"dry_run,omitempty"`
	References []rest.MoveReference `json:"references,omitempty"`
}

func newMove(c *cli.Invocation) *cobra.Command {
	var q apiv1.MoveRequest
	var dryRun bool
	var relink relinkFlags
	cmd := &cobra.Command{
		Use:   "move PATH NEW_PATH",
		Short: "Rename or move a context or a site",
		Long: `Give a context or a mounted site, and everything below it, a new path. IDs, settings, secrets,
events, history and open alerts are kept. A moved device reconnects.

Access rules, exports, routes, definitions and other settings that name the old path are
rewritten, if you may change them. The command lists what it has rewritten, what it has not, and
whose rights change. A move that would escape a restricting access rule is refused, unless you
may change that rule.

With --relink, a site moves below a region, which invites it. The command prints a token for
"banyan join" at the site. The old link stays until the site has arrived through the region,
and only then are settings rewritten. "banyan moves" shows the progress.`,
		Example: `  banyan move /sites/kiel /regions/north/kiel --dry-run
  banyan move /sites/kiel /regions/north/sites/kiel --relink
  banyan move /sites/berlin/devices/pump /sites/berlin/devices/hall/pump`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			to, err := cli.ParsePath(cmd, args[1:])
			if err != nil {
				return err
			}
			if err := relink.check(cmd); err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()

			q.Path, q.To = path.String(), to.String()
			q.LeaveRights = !q.GetRights()
			if relink.enabled {
				return relink.run(ctx, c, client, &q, dryRun)
			}
			done, err := askMove(ctx, client, path, &q, dryRun)
			if err != nil {
				return err
			}
			return printMove(c, &q, &done)
		},
	}
	cmd.Flags().StringVar(&q.Expected, "expected", "", "fail unless this is the current revision")
	cmd.Flags().BoolVar(&q.Rights, "rights", true, "rewrite the access rules and exports that name the old path")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "list what refers to it and what would be rewritten, and change nothing")
	relink.addFlags(cmd)
	return cmd
}

func askMove(ctx context.Context, client *cli.Client, path model.Path, q *apiv1.MoveRequest, dryRun bool) (moveJSON, error) {
	if dryRun {
		preview, err := cli.Ask(ctx, client, "move", model.Address{Path: path}, client.Catalog.PreviewMove, &apiv1.PreviewMoveRequest{
			Path: q.GetPath(), To: q.GetTo(), Expected: q.GetExpected(), Rights: q.GetRights(), LeaveRights: q.GetLeaveRights(),
		})
		return moveJSON{cli.DoneJSON{Via: preview.GetVia()}, true, rest.MoveReferencesOf(preview.GetReferences())}, err
	}

	done, err := cli.Ask(ctx, client, "move", model.Address{Path: path}, client.Catalog.Move, q)
	return moveJSON{cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()}, false, rest.MoveReferencesOf(done.GetReferences())}, err
}

func printMove(c *cli.Invocation, q *apiv1.MoveRequest, done *moveJSON) (err error) {
	switch {
	case c.JSON:
		return c.PrintJSON(done)
	case done.DryRun && len(done.References) == 0:
		return c.Printf("would move %s to %s; no setting that you may see refers to it\n", q.GetPath(), q.GetTo())
	case done.DryRun:
		err = c.Printf("would move %s to %s\n", q.GetPath(), q.GetTo())
	default:
		err = c.PrintDone("moved "+q.GetPath()+" to "+q.GetTo(), done.DoneJSON)
	}
	if err != nil {
		return err
	}
	return c.PrintReferences(done.References)
}
