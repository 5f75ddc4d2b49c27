package access

import (
	"context"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newExplain(c *cli.Invocation, others []*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "explain",
		Short:   "Explain an access decision or an alert's notifications, or diagnose a link",
		Long:    `Explain why a user is allowed or denied something, or who was notified of an alert, or diagnose a link.`,
		Example: "  banyan explain right alice /devices/plc-7:setpoint operate\n  banyan explain alert k3v9\n  banyan explain link hq",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newExplainRight(c))
	cmd.AddCommand(others...)
	return cmd
}

func newExplainRight(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "right USER PATH[:NAME] [RIGHT]",
		Short: "Explain an access decision, rule by rule and node by node",
		Long: `Show whether a user has a right on a context, setting, variable or function, and which rule
decides on each node between here and the owner. USER is a local user, or alice@hq for a
user of a linked node. RIGHT is view, operate, configure or administer, and defaults to the
right that NAME requires.

Asking about another user requires the administer right on the node. The exit code is 0 even
if access is denied.`,
		Example: "  banyan explain right alice /devices/plc-7:setpoint\n  banyan explain right alice /sites/berlin/devices/plc-7 configure",
		Args:    cobra.RangeArgs(2, 3),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := model.ParseAddress(args[1]); err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			right := ""
			if len(args) == 3 {
				if _, err := model.ParseRight(args[2]); err != nil {
					return cli.Usagef(cmd, "%v", err)
				}
				right = args[2]
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			explained, err := explainRight(ctx, client, args[0], args[1], right)
			if err != nil {
				return err
			}
			return printExplanation(c, explained)
		},
	}
}

// explainRight explains an access decision. For the caller it uses Who, which needs no right, and for
// other users /system:explain_right.
func explainRight(ctx context.Context, client *cli.Client, user, address, right string) (*apiv1.Explanation, error) {
	who, err := askWho(ctx, client, &apiv1.WhoRequest{})
	if err != nil {
		return nil, err
	}
	if user == who.GetName() {
		who, err = askWho(ctx, client, &apiv1.WhoRequest{Address: address, Right: right})
		return who.GetExplanation(), err
	}
	answer, err := client.System(ctx, "explain_right", cli.Texts("user", user, "address", address, "right", right))
	if err != nil {
		return nil, err
	}
	out := &apiv1.Explanation{Allowed: cli.Result(answer, "allowed") == "true", Text: cli.Result(answer, "text"), Remedy: cli.Result(answer, "remedy")}
	rows := cli.TableOf(answer, "hops")
	for i := range rows.Rows {
		cell := func(name string) string { return rows.Cell(i, name) }
		rule, _ := strconv.ParseInt(cell("rule"), 10, 32)
		out.Hops = append(out.Hops, &apiv1.ExplainedHop{
			Node: cell("node"), Known: cell("known") == "true", Allowed: cell("allowed") == "true", Rule: int32(rule), Origin: cell("origin"),
			Has: cell("has"), Need: cell("need"), Text: cell("text"),
		})
	}
	return out, nil
}

func printExplanation(c *cli.Invocation, e *apiv1.Explanation) error {
	if c.JSON {
		type hop struct {
			Node    string `json:"node"`
			Known   bool   `json:"known"`
			Allowed bool   `json:"allowed"`
			Rule    int32  `json:"rule,omitempty"`
			Origin  string `json:"origin,omitempty"`
			Has     string `json:"has,omitempty"`
			Need    string `json:"need,omitempty"`
			Text    string `json:"text"`
		}
		hops := []hop{}
		for _, h := range e.GetHops() {
			hops = append(hops, hop{h.GetNode(), h.GetKnown(), h.GetAllowed(), h.GetRule(), h.GetOrigin(), h.GetHas(), h.GetNeed(), h.GetText()})
		}
		return c.PrintJSON(struct {
			Allowed bool   `json:"allowed"`
			Text    string `json:"text"`
			Remedy  string `json:"remedy,omitempty"`
			Hops    []hop  `json:"hops"`
		}{e.GetAllowed(), e.GetText(), e.GetRemedy(), hops})
	}
	verdict := "no"
	if e.GetAllowed() {
		verdict = "yes"
	}
	var lines []string
	for _, h := range e.GetHops() {
		lines = append(lines, "  "+cli.Clean(h.GetText()))
	}
	if e.GetRemedy() != "" {
		lines = append(lines, "what to do: "+cli.Clean(e.GetRemedy()))
	}
	return c.Printf("%s\n%s\n", verdict, strings.Join(lines, "\n"))
}
