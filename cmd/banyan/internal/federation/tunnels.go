package federation

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newTunnels(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "tunnels",
		Short:   "List and end tunnels, and show their records",
		Long:    "List the open tunnels that begin at this node, pass it or end here.",
		Example: "  banyan tunnels",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			columns := []string{"id", "user", "device", "port", "ends", "sent", "received", "reason"}
			return explainHiddenSystem(c.ListAt(cmd, cli.SystemPath, "tunnels", "tunnels", "no tunnel is open", columns...))
		},
	}
	cmd.AddCommand(newTunnelsEnd(c), newTunnelRecords(c))
	return cmd
}

// explainHiddenSystem explains the not-found error that a user gets who may not see /system.
func explainHiddenSystem(err error) error {
	if model.KindOf(err) != model.KindNotFound {
		return err
	}
	return model.Errorf(model.KindNotFound, "this needs administer on /system of the node at which you are signed in, and a release that has tunnels")
}

func newTunnelsEnd(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:     "end ID",
		Short:   "End a tunnel at once",
		Long:    "End a tunnel, and reset its connections. Its user can open another one as long as the grants stay.",
		Example: "  banyan tunnels end 7k2mqf4xw3ab",
		Args:    cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			if _, err := client.System(ctx, "end_tunnel", cli.Texts("id", args[0])); err != nil {
				return explainHiddenSystem(err)
			}
			return c.PrintDone("ended tunnel "+cli.Clean(args[0]), cli.DoneJSON{Mirrored: true})
		}),
	}
}
