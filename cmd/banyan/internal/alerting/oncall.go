package alerting

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

var rotasPath = model.MustPath("/rotas")

// handoverLag is how long after the end of a shift the next one may take to arrive here, including
// clock skew. After that, who is on call counts as unknown.
const handoverLag = 5 * time.Second

func newOnCall(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use: "oncall", Short: "Show who is on call, and manage overrides and addresses", Args: cobra.NoArgs,
		Long: `List who is on call now for each rota of this node and of the nodes below it. The state is
covered, nobody, or unknown while the rota's node is unreachable; the exit code is then 5.
Create a rota with "banyan create /rotas/NAME rota users=A,B".`,
		Example: "  banyan oncall\n  banyan oncall --json",
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			list, err := fetchOnCall(ctx, client)
			if err != nil {
				return err
			}
			return printOnCall(c, list)
		}),
	}
	cmd.AddCommand(newOnCallSchedule(c), newOnCallOverrides(c), newOnCallFeed(c), newOnCallContact(c))
	return cmd
}

// onCall is the present state of a rota.
type onCall struct {
	Rota      string `json:"rota"`
	Label     string `json:"label,omitempty"`
	Node      string `json:"node,omitempty"` // unless it is the node that was asked
	State     string `json:"state"`
	User      string `json:"on_call"`
	Until     string `json:"until,omitempty"`
	Next      string `json:"next,omitempty"`
	NextGap   string `json:"next_gap,omitempty"`
	Problem   string `json:"problem,omitempty"`
	LastKnown string `json:"last_known,omitempty"`
}

// fetchOnCall lists each rota once, even that of a site which is mounted through two regions.
func fetchOnCall(ctx context.Context, client *cli.Client) (list []onCall, err error) {
	found, err := client.Find(ctx, model.Root, &apiv1.FindRequest{Path: "/", Kinds: []string{"rota"}}, math.MaxInt32)
	if err != nil {
		return nil, err
	}

	indexes := map[string]int{} // in list, by the rota's ID
	for _, entry := range found.GetEntries() {
		path, _ := model.ParsePath(entry.GetPath()) // cannot fail: the path comes from the node
		info, err := client.Describe(ctx, path)
		if model.KindOf(err) == model.KindNotFound {
			continue // removed in the meantime
		} else if err != nil {
			return nil, err
		}

		if i, listed := indexes[info.GetId()]; !listed {
			indexes[info.GetId()] = len(list)
			list = append(list, onCallOf(info))
		} else if list[i].State == "unknown" {
			list[i] = onCallOf(info)
		}
	}
	return list, nil
}

func onCallOf(info *apiv1.ContextInfo) onCall {
	text := func(name string) string {
		r, _ := cli.ReadingOf(info, name)
		return r.GetValue().GetStringValue()
	}
	o := onCall{Rota: info.GetPath(), Label: info.GetLabel(), State: "unknown"}
	if via := info.GetVia(); len(via) > 0 {
		o.Node = via[len(via)-1]
	}

	user, _ := cli.ReadingOf(info, "on_call")
	until, err := time.Parse(time.RFC3339, text("until"))
	overdue := o.Node != "" && err == nil && time.Since(until) > handoverLag // a dead link takes a while to show
	if user.GetQuality() != model.Good.String() || overdue {
		o.Problem = "there is no current answer from " + cmp.Or(o.Node, "the node")
		o.LastKnown = text("on_call")
		return o
	}

	o.State = "covered"
	if o.User = text("on_call"); o.User == "" {
		o.State = "nobody"
	}
	o.Until = cli.WholeSeconds(text("until"))
	o.Next = text("next")
	o.NextGap = cli.WholeSeconds(text("next_gap"))
	o.Problem = text("problem")
	return o
}

func printOnCall(c *cli.Invocation, list []onCall) error {
	if len(list) == 0 {
		c.Note("There are no rotas: `banyan create /rotas/NAME rota users=A,B` adds one.")
		return nil
	}

	var unreachable []string
	t := &cli.Table{}
	t.Add("ROTA", "ON CALL", "UNTIL", "NEXT", "NOTE")
	for _, o := range list {
		note := o.Problem
		if note == "" && o.NextGap != "" {
			note = "nobody from " + o.NextGap
		}
		t.Add(o.Rota, cmp.Or(o.User, "("+o.State+")"), cli.OrDash(o.Until), cli.OrDash(o.Next), cli.OrDash(note))

		if o.State == "unknown" && o.Node != "" && !slices.Contains(unreachable, o.Node) {
			unreachable = append(unreachable, o.Node)
		}
	}
	return cmp.Or(printTableOrLines(c, t, list), cli.Incomplete("oncall", strings.Join(unreachable, ", ")))
}

// printTableOrLines prints the table, or with --json each item on a line.
func printTableOrLines[T any](c *cli.Invocation, t *cli.Table, items []T) error {
	if !c.JSON {
		return t.Write(c.Out)
	}
	for _, item := range items {
		if err := c.PrintJSON(item); err != nil {
			return err
		}
	}
	return nil
}
