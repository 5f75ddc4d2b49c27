package main

import (
	"strconv"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// requestJSON is a request as --json shows it.
type requestJSON struct {
	ID        string       `json:"id"`
	Role      string       `json:"role"`
	Fate      string       `json:"fate"`
	Since     string       `json:"since"`
	Operation string       `json:"operation"`
	Path      string       `json:"path"`
	Name      string       `json:"name,omitempty"`
	Who       string       `json:"who,omitempty"`
	Made      string       `json:"made"`
	Until     string       `json:"until"`
	Attempts  int64        `json:"attempts"`
	Via       []string     `json:"via,omitempty"`
	Kind      string       `json:"kind,omitempty"`
	Problem   string       `json:"problem,omitempty"`
	Revision  string       `json:"revision,omitempty"`
	Results   []resultJSON `json:"results,omitempty"`
}

func requestOf(info *apiv1.RequestInfo) requestJSON {
	form := requestJSON{
		info.GetId(), info.GetRole(), info.GetFate(), info.GetSince(), info.GetOperation(), info.GetPath(), info.GetName(), info.GetWho(), info.GetMade(),
		info.GetUntil(), info.GetAttempts(), info.GetVia(), info.GetKind(), info.GetProblem(), info.GetRevision(), nil,
	}
	for _, r := range info.GetResults() {
		form.Results = append(form.Results, resultJSON{r.GetName(), r.GetType(), valueJSON(r.GetType(), r.GetValue()), r.GetUnit()})
	}
	return form
}

func newRequests(c *cli) *cobra.Command {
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
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			t := &table{}
			t.add("REQUEST", "FATE", "SINCE", "UNTIL", "ROLE", "WHO", "DOES", "TRIES", "WHY")
			for after, more := "", true; more; {
				answer, err := ask(ctx, at, "requests", model.Address{}, at.trees.Requests, &apiv1.RequestsRequest{Ended: all, After: after})
				if err != nil {
					return err
				}
				for _, info := range answer.GetRequests() {
					after = info.GetId()
					if c.json {
						if err := c.printJSON(requestOf(info)); err != nil {
							return err
						}
						continue
					}
					t.add(info.GetId(), info.GetFate(), wholeSeconds(info.GetSince()), wholeSeconds(info.GetUntil()), info.GetRole(), orDash(info.GetWho()),
						info.GetOperation()+" "+addressOf(info), strconv.FormatInt(info.GetAttempts(), 10), orDash(info.GetProblem()))
				}
				more = answer.GetMore()
			}
			if c.json {
				return nil
			}
			return t.write(c.out)
		},
	}
	cmd.Flags().BoolVar(&all, "all", false, "include finished requests")
	cmd.AddCommand(newRequestsShow(c), newRequestsCancel(c))
	return cmd
}

func newRequestsShow(c *cli) *cobra.Command {
	var wait bool
	cmd := &cobra.Command{
		Use:   "show ID",
		Short: "Show a request and its result",
		Long: `Show a request and its result. The exit code reflects the outcome: 0 done, 6 not finished, 5
expired or unknown, or the code of the error if it failed. ID may be shortened to a unique
prefix of at least four digits.`,
		Example:           "  banyan requests show 00112233445566778899aabbccddeeff\n  banyan requests show 0011 --wait",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.completeRequest,
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "" { // an empty ID would list all
				return usagef(cmd, "the ID of the request is missing")
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := ask(ctx, at, "requests show", model.Address{}, at.trees.Requests, &apiv1.RequestsRequest{Id: args[0]})
			if err != nil {
				return err
			}
			info := answer.GetRequests()[0]
			if wait {
				if info, err = c.await(cmd.Context(), at, info); err != nil {
					return err
				}
			}
			return c.printRequest(info)
		},
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "wait until the request finishes, ignoring --timeout")
	return cmd
}

func newRequestsCancel(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "cancel ID",
		Short: "Cancel a request that has not been sent",
		Long: `Cancel a request that was made on this node and has not been sent. A request that was sent
may already have been executed and cannot be cancelled. ID may be shortened to a unique
prefix of at least four digits.`,
		Example:           "  banyan requests cancel 00112233445566778899aabbccddeeff",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.completeRequest,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			info, err := ask(ctx, at, "requests cancel", model.Address{}, at.trees.CancelRequest, &apiv1.CancelRequestRequest{Id: args[0]})
			switch {
			case err != nil:
				return err
			case c.json:
				return c.printJSON(requestOf(info))
			}
			return c.printf("cancelled: %s %s\n", clean(info.GetOperation()), clean(addressOf(info)))
		},
	}
}

// completeRequest completes the first argument with request IDs.
func (c *cli) completeRequest(cmd *cobra.Command, args []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	const no = cobra.ShellCompDirectiveNoFileComp
	if len(args) > 0 {
		return nil, no
	}
	ctx, at, stop, ok := c.completing(cmd.Context())
	if !ok {
		return nil, no
	}
	defer stop()
	answer, err := ask(ctx, at, "requests", model.Address{}, at.trees.Requests, &apiv1.RequestsRequest{Ended: cmd.Name() != "cancel"})
	if err != nil {
		return nil, no
	}
	var found []cobra.Completion
	for _, info := range answer.GetRequests() {
		if strings.HasPrefix(info.GetId(), typed) {
			found = append(found, cobra.CompletionWithDesc(clean(info.GetId()), clean(info.GetFate()+": "+info.GetOperation()+" "+addressOf(info))))
		}
	}
	return found, no
}

// printRequest prints a request in full.
func (c *cli) printRequest(info *apiv1.RequestInfo) error {
	if c.json {
		if err := c.printJSON(requestOf(info)); err != nil {
			return err
		}
		return endedWith{code: outcomeCode(info)}.orNil()
	}
	t := &table{}
	for _, row := range [][2]string{
		{"request", info.GetId()}, {"fate", info.GetFate()}, {"since", wholeSeconds(info.GetSince())}, {"why", info.GetProblem()},
		{"does", info.GetOperation() + " " + addressOf(info)}, {"who", info.GetWho()}, {"made", wholeSeconds(info.GetMade())},
		{"until", wholeSeconds(info.GetUntil())}, {"role", info.GetRole()}, {"tries", strconv.FormatInt(info.GetAttempts(), 10)},
		{"via", route(info.GetVia())}, {"revision", info.GetRevision()},
	} {
		if row[1] != "" {
			t.add(row[0], row[1])
		}
	}
	for _, r := range info.GetResults() {
		t.add(r.GetName(), measureText(r.GetType(), r.GetValue(), r.GetUnit()))
	}
	if err := t.write(c.out); err != nil {
		return err
	}
	return endedWith{code: outcomeCode(info)}.orNil()
}
