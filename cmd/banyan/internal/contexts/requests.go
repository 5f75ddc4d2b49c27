package contexts

import (
	"context"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newRequests(c *cli.Invocation) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use:   "requests",
		Short: "List queued requests and their outcomes",
		Long: `List a node's durable requests: those made here with --until, those it forwards, and those
it executes as the owner. You see your own requests and those for contexts that you may
view. The states are:

  pending   waiting; not yet sent to the owner
  sent      sent; no response yet
  started   the owner is executing it
  done      the owner has executed it
  failed    refused or cancelled; not executed
  expired   the deadline passed; it will not be executed
  unknown   it may or may not have been executed; check before retrying

Only the originating node resends a request. A request is never executed twice unless it is
declared idempotent. Finished requests are kept for a day.`,
		Example: "  banyan set /sites/berlin/devices/plc:limit 40 --until 2h\n  banyan requests\n  banyan requests show ID --wait\n  banyan requests cancel ID",
		Args:    cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			t := &cli.Table{}
			t.Add("REQUEST", "FATE", "SINCE", "UNTIL", "ROLE", "WHO", "DOES", "TRIES", "WHY")
			for after, more := "", true; more; {
				answer, err := cli.Ask(ctx, client, "requests", model.Address{}, client.Trees.Requests, &apiv1.RequestsRequest{Ended: all, After: after})
				if err != nil {
					return err
				}
				for _, info := range answer.GetRequests() {
					after = info.GetId()
					if c.JSON {
						if err := c.PrintJSON(cli.RequestOf(info)); err != nil {
							return err
						}
						continue
					}
					t.Add(info.GetId(), info.GetFate(), cli.WholeSeconds(info.GetSince()), cli.WholeSeconds(info.GetUntil()), info.GetRole(), cli.OrDash(info.GetWho()),
						info.GetOperation()+" "+cli.AddressOf(info), strconv.FormatInt(info.GetAttempts(), 10), cli.OrDash(info.GetProblem()))
				}
				more = answer.GetMore()
			}
			if c.JSON {
				return nil
			}
			return t.Write(c.Out)
		}),
	}
	cmd.Flags().BoolVar(&all, "all", false, "include finished requests")
	cmd.AddCommand(newRequestsShow(c), newRequestsCancel(c))
	return cmd
}

func newRequestsShow(c *cli.Invocation) *cobra.Command {
	var wait bool
	cmd := &cobra.Command{
		Use:   "show ID",
		Short: "Show a request and its result",
		Long: `Show a request and its result. The exit code reflects the outcome: 0 done, 6 not finished, 5
expired or unknown, or the code of the error if it failed. ID may be shortened to a unique
prefix of at least four digits.`,
		Example:           "  banyan requests show 00112233445566778899aabbccddeeff\n  banyan requests show 0011 --wait",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeRequest(c),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "" { // an empty ID would list all
				return cli.Usagef(cmd, "the ID of the request is missing")
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := cli.Ask(ctx, client, "requests show", model.Address{}, client.Trees.Requests, &apiv1.RequestsRequest{Id: args[0]})
			if err != nil {
				return err
			}
			info := answer.GetRequests()[0]
			if wait {
				if info, err = c.Await(cmd.Context(), client, info); err != nil {
					return err
				}
			}
			return c.PrintRequest(info)
		},
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "wait until the request finishes, ignoring --timeout")
	return cmd
}

func newRequestsCancel(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "cancel ID",
		Short: "Cancel a request that has not been sent",
		Long: `Cancel a request that was made on this node and has not been sent. A request that was sent
may already have been executed and cannot be cancelled. ID may be shortened to a unique
prefix of at least four digits.`,
		Example:           "  banyan requests cancel 00112233445566778899aabbccddeeff",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeRequest(c),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			info, err := cli.Ask(ctx, client, "requests cancel", model.Address{}, client.Trees.CancelRequest, &apiv1.CancelRequestRequest{Id: args[0]})
			switch {
			case err != nil:
				return err
			case c.JSON:
				return c.PrintJSON(cli.RequestOf(info))
			}
			return c.Printf("cancelled: %s %s\n", cli.Clean(info.GetOperation()), cli.Clean(cli.AddressOf(info)))
		}),
	}
}

// completeRequest completes the first argument with request IDs.
func completeRequest(c *cli.Invocation) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
		const no = cobra.ShellCompDirectiveNoFileComp
		if len(args) > 0 {
			return nil, no
		}
		ctx, client, stop, ok := c.Completing(cmd.Context())
		if !ok {
			return nil, no
		}
		defer stop()
		answer, err := cli.Ask(ctx, client, "requests", model.Address{}, client.Trees.Requests, &apiv1.RequestsRequest{Ended: cmd.Name() != "cancel"})
		if err != nil {
			return nil, no
		}
		var found []cobra.Completion
		for _, info := range answer.GetRequests() {
			if strings.HasPrefix(info.GetId(), typed) {
				found = append(found, cobra.CompletionWithDesc(cli.Clean(info.GetId()), cli.Clean(info.GetFate()+": "+info.GetOperation()+" "+cli.AddressOf(info))))
			}
		}
		return found, no
	}
}
