package contexts

import (
	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newCall(c *cli.Invocation) *cobra.Command {
	var flags cli.NamedFlags
	var queue cli.QueueFlags
	cmd := &cobra.Command{
		Use:   "call PATH:FUNCTION [NAME=VALUE]...",
		Short: "Call a function of a context",
		Long: `Call a function on the node that owns the context, and print the result. NAME=VALUE is
parsed according to the parameter's type; NAME:=JSON takes the JSON form. "banyan get PATH"
lists a context's functions. --timeout also cancels the work on the owner.

A function that commands equipment also prints whether the device has followed, as "banyan set" does.`,
		Example: `  banyan call /sites/berlin/devices/local:poll_now --timeout 3s
  banyan call /devices/plc:write register=40001 values:='[1,2,3]'`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompleteAddress(cli.NameCallable),
		RunE: func(cmd *cobra.Command, args []string) error {
			address, err := cli.ParseAddress(cmd, args[0])
			if err == nil {
				err = queue.Check(cmd)
			}
			if err != nil {
				return err
			}
			flags.Verbatim = address.Name == "put" && flags.Secret != "messages" // a queue's message, not a spreadsheet
			given, err := flags.Read(c, cmd, args[1:])
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := cli.Ask(ctx, client, "call", address, client.Trees.Call, &apiv1.CallRequest{
				Path: address.Path.String(), Function: address.Name, Texts: given.Texts, Arguments: given.Values, Until: queue.Until, Confirm: queue.Confirm,
			})
			if err != nil {
				return err
			}
			if ended, err := c.Settled(cmd.Context(), client, &queue, answer.GetRequest()); !ended || err != nil {
				return err
			}
			if err := c.PrintResults(address, answer); err != nil {
				return err
			}
			return c.ReportCommand(answer.GetCommand(), queue.Confirm)
		},
	}
	flags.Register(cmd)
	queue.Register(cmd)
	queue.RegisterConfirm(cmd)
	return cmd
}
