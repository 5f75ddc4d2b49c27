package timeseries

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/devices"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newHistoryJoin(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "join PATH",
		Short: "Let a device continue the history of an earlier one at its path",
		Long: `A device that is created where one of another kind or address was removed begins a history of
its own. This command makes it continue the earlier one's history and events, for example
after the equipment got a new address. Variables with the same names are joined.

This cannot be undone: look first, with "banyan history --earlier". It needs the right
configure on the device.`,
		Example:           `  banyan history join /devices/meter`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: cli.ConnectedFor(c, cli.ParsePath, func(ctx context.Context, client *cli.Client, path model.Path) error {
			earlier, err := cli.EarlierDevice(ctx, client, path)
			if err != nil {
				return err
			}
			if !earlier {
				return &model.Error{Kind: model.KindConflict, Op: "history join", Path: path, Detail: "no history of an earlier device is kept apart from it"}
			}
			at := model.Address{Path: path, Name: devices.SettingEarlier}
			done, err := cli.Ask(ctx, client, "history join", at, client.Trees.Set, &apiv1.SetRequest{Address: at.String()})
			if err != nil {
				return err
			}
			return c.PrintDone(path.String()+" continues the history of the earlier device", cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()})
		}),
	}
}
