package admin

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

type retireJSON struct {
	rest.Retired
	DryRun bool `json:"dry_run,omitempty"`
}

func newRetire(c *cli.Invocation) *cobra.Command {
	var q apiv1.RetireRequest
	var yes, dryRun bool
	cmd := &cobra.Command{
		Use:   "retire PATH",
		Short: "Remove a site for good",
		Long: `Remove the site that is mounted at PATH, whether or not it is reachable: its link, its mounts,
its stored backups and the requests that are queued for it. Its name and its path are then free.
What a history copy has of it stays readable at the old paths, unless you delete that too.

Without --yes, the command only lists what would go and what would stay, and exits with 1. Run
it at the node that mounts the site. It changes nothing on the site's own machine.`,
		Example:           "  banyan retire /sites/kiel --dry-run\n  banyan retire /sites/kiel --yes",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: cli.ConnectedFor(c, cli.ParsePath, func(ctx context.Context, client *cli.Client, path model.Path) error {
			q.Path, q.DryRun = path.String(), dryRun || !yes
			done, err := cli.Ask(ctx, client, "retire", model.Address{Path: path}, client.Sites.Retire, &q)
			if err != nil {
				return err
			}
			if err := printRetired(c, path, &retireJSON{rest.RetiredOf(done), q.GetDryRun()}); err != nil || yes || dryRun {
				return err
			}
			return &model.Error{Kind: model.KindConflict, Op: "retire", Path: path, Detail: "nothing was removed", Remedy: "add --yes to retire it"}
		}),
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "retire it; this cannot be undone")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only list what would go and what would stay")
	cmd.Flags().BoolVar(&q.DeleteHistory, "delete-history", false, "also delete this node's copy of its history")
	return cmd
}

func printRetired(c *cli.Invocation, path model.Path, done *retireJSON) error {
	if c.JSON {
		return c.PrintJSON(done)
	}
	verb := "retired"
	if done.DryRun {
		verb = "would retire"
	}
	if err := c.Printf("%s %s\n", verb, path); err != nil {
		return err
	}

	t := &cli.Table{}
	t.Add("OUTCOME", "WHAT", "PATH", "DETAIL")
	for _, item := range done.Items {
		t.Add(item.Outcome, item.What, item.Path, item.Detail)
	}
	return t.Write(c.Out)
}
