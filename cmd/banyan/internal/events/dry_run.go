package events

import (
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// dryRunCommand makes a command that dry-runs a rule or a processor on stored events. Its arguments are an
// existing name, settings that override it, and a time range.
func dryRunCommand(c *cli.Invocation, cmd *cobra.Command, kind, function string, show func(*apiv1.CallResponse) error) *cobra.Command {
	var since, until string
	var flags cli.NamedFlags
	address := model.Address{Path: rulesPath, Name: function}
	cmd.ValidArgsFunction = completeDryRun(c, address)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 && !strings.Contains(args[0], "=") {
			args = append([]string{kind + "=" + args[0]}, args[1:]...)
		}
		for _, given := range [][2]string{{"since", since}, {"until", until}} {
			instant, err := cli.InstantOrAgo(given[0], given[1], time.Now())
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			if instant != "" {
				args = append(args, given[0]+"="+instant)
			}
		}
		given, err := flags.Read(c, cmd, args)
		if err != nil {
			return err
		}
		ctx, client, stop, err := c.Connect(cmd.Context())
		if err != nil {
			return err
		}
		defer stop()
		answer, err := client.Call(ctx, address, given)
		if err != nil {
			return err
		}
		if c.JSON {
			return c.PrintResults(address, answer)
		}
		return show(answer)
	}
	flags.Register(cmd)
	cmd.Flags().StringVar(&since, "since", "24h", "use events received at or after this time")
	cmd.Flags().StringVar(&until, "until", "", "use events received before this time")
	return cmd
}

// completeDryRun completes the name of a rule or processor, and then its settings.
func completeDryRun(c *cli.Invocation, function model.Address) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return c.CompleteParameters(cmd, []string{function.String()}, cli.NameCallable)
		}
		ctx, client, stop, ok := c.Completing(cmd.Context())
		if !ok {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		defer stop()
		var found []cobra.Completion
		for _, path := range client.PathsFor(ctx, rulesPath.String()+"/"+typed) {
			found = append(found, strings.TrimPrefix(path, rulesPath.String()+"/"))
		}
		return found, cobra.ShellCompDirectiveNoFileComp
	}
}
