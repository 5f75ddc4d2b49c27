package federation

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newPurge(c *cli.Invocation) *cobra.Command {
	var yes, dryRun bool
	cmd := &cobra.Command{
		Use:   "purge NAME",
		Short: "Delete withdrawn history at the nodes above",
		Long: `Have the consumer of a link, and the nodes above it, delete the history that they have copied
of everything that the link no longer exports. For a revoked link, that is all of it. Without a
purge they only hide that history until it expires, and show it again if it is exported again.

Run this at the provider. It does not affect what you withdraw later, nor stored reports. A node
that is offline deletes the history when it is connected again, so keep the link until then.
For a minute after a purge, the link cannot be removed, nor its exports widened.

Without --yes, the command only says what would be deleted, and exits with 1.`,
		Example:           "  banyan links purge hq --dry-run\n  banyan links purge hq --yes",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteChild(cli.LinksPath),
		RunE: cli.ConnectedFor(c, cli.ParseLink, func(ctx context.Context, client *cli.Client, path model.Path) error {
			given, outcome := cli.Named{}, "would purge"
			if yes && !dryRun {
				given = cli.Named{Texts: cli.Texts("confirm", "true")}
				outcome = "purged"
			}
			address := model.Address{Path: path, Name: "purge"}
			answer, err := client.Call(ctx, address, given)
			if err != nil {
				return err
			}

			if c.JSON {
				err = c.PrintResults(address, answer)
			} else {
				err = c.Printf("%s %s\n%s\n", outcome, path, cli.Clean(cli.Result(answer, "summary")))
			}
			if err != nil || yes || dryRun {
				return err
			}
			return &model.Error{Kind: model.KindConflict, Op: "purge", Path: path, Detail: "nothing was deleted", Remedy: "add --yes to purge it"}
		}),
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "purge it; this cannot be undone")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only say what would be deleted")
	return cmd
}
