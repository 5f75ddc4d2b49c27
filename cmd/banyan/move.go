package main

import (
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newMove(c *cli) *cobra.Command {
	var expected string
	cmd := &cobra.Command{
		Use:   "move PATH NEW_PATH",
		Short: "Rename or move a context",
		Long: `Give a context, and everything below it, a new path on the node that owns it. IDs, settings,
secrets and events are kept, and references such as a device's parent are updated. Patterns
in access rules, exports and alerts are not. A moved device reconnects.`,
		Example: `  banyan move /devices/plc /devices/plc-7
  banyan move /sites/berlin/devices/pump /sites/berlin/devices/hall/pump`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: c.completePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := parsePath(cmd, args)
			if err != nil {
				return err
			}
			to, err := parsePath(cmd, args[1:])
			if err != nil {
				return err
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			done, err := ask(ctx, at, "move", model.Address{Path: path}, at.catalog.Move, &apiv1.MoveRequest{
				Path: path.String(), To: to.String(), Expected: expected,
			})
			if err != nil {
				return err
			}
			return c.printDone("moved "+path.String()+" to "+to.String(), doneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
		},
	}
	cmd.Flags().StringVar(&expected, "expected", "", "fail unless this is the current revision")
	return cmd
}
