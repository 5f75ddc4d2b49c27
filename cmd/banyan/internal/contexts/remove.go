package contexts

import (
	"errors"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newRemove(c *cli.Invocation) *cobra.Command {
	var below, dryRun bool
	var expected string
	var queue cli.QueueFlags
	cmd := &cobra.Command{
		Use:   "remove PATH",
		Short: "Remove a context",
		Long:  `Remove a context on the node that owns it. A context that has children requires --below.`,
		Example: `  banyan remove /devices/sim
  banyan remove /devices/hall --below`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err == nil {
				err = queue.Check(cmd)
			}
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			edit := &apiv1.Edit{Path: path.String(), Expected: expected, Operation: &apiv1.Edit_Remove{Remove: &apiv1.RemoveEdit{Below: below}}}
			if dryRun {
				return c.TryEdit(ctx, client, "remove", path, edit)
			}
			c.WarnOfLosses(ctx, client, edit)
			inUse := channelsInUse(ctx, client, path, below)
			done, err := cli.Ask(ctx, client, "remove", model.Address{Path: path}, client.Trees.Remove, &apiv1.RemoveRequest{
				Path: path.String(), Expected: expected, Below: below, Until: queue.Until,
			})
			if err != nil {
				// The node's hint cannot name the flag, since the console and the REST API show it too.
				if refused := (*model.Error)(nil); errors.As(err, &refused) && model.HasCode(refused, model.CodeHasChildren) {
					refused.Detail = "it has children"
					refused.Remedy = "add --below to remove them too"
				}
				return err
			}
			for _, warning := range inUse {
				c.Note("warning: %s", cli.Clean(warning))
			}
			if ended, err := c.Settled(cmd.Context(), client, &queue, done.GetRequest()); !ended || err != nil {
				return err
			}
			return c.PrintDone("removed "+path.String(), cli.DoneJSON{Mirrored: done.GetMirrored(), Via: done.GetVia()})
		},
	}
	queue.Register(cmd)
	cmd.Flags().BoolVar(&below, "below", false, "also remove everything below it")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "have the owner check it, and remove nothing")
	cmd.Flags().StringVar(&expected, "expected", "", "fail unless this is the current revision")
	return cmd
}
