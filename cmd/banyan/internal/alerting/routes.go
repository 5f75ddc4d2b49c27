package alerting

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newRoutes(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{Use: "routes", Short: "Check which routes take an alert"}
	cmd.AddCommand(newRoutesTest(c))
	return cmd
}

// routeTarget is a channel that a route would notify.
type routeTarget struct {
	Route   string `json:"route"`
	Channel string `json:"channel"`
	Node    string `json:"node,omitempty"` // the node that has the route, unless it is the node that was asked
	Role    string `json:"role"`
	After   string `json:"after"`
	State   string `json:"state"`
	Note    string `json:"note,omitempty"`
}

func newRoutesTest(c *cli.Invocation) *cobra.Command {
	var severity, definition, labels, when string
	cmd := &cobra.Command{
		Use:   "test PATH",
		Short: "List the routes and channels that an alert would reach",
		Long: `List each route and channel that would be notified of an alert about PATH, with the routes of
the nodes below that this node can see. Nothing is sent. The role is first, escalation or
fallback. Routes that would not send it are named on standard error, with the reason. If a route
cannot be asked, the result is incomplete and the exit code is 5.`,
		Example: `  banyan routes test /sites/berlin/devices/oven --severity critical
  banyan routes test /devices/sw1 --labels check=port-down
  banyan routes test /devices/ups --definition /alerts/device-down --at 2030-01-05T03:00:00Z`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			if _, err := model.ParseSeverity(severity); err != nil {
				return err
			}
			given := cli.Texts("path", path.String(), "severity", severity)
			for name, text := range map[string]string{"definition": definition, "labels": labels, "at": when} {
				if text != "" {
					given[name] = text
				}
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			list, missing, err := testRoutes(ctx, c, client, given)
			if err != nil {
				return err
			}
			return cmp.Or(printRouteTargets(c, list), cli.Incomplete("routes test", strings.Join(missing, ", ")))
		},
	}
	cmd.Flags().StringVar(&severity, "severity", "warning", "`SEVERITY` of the alert")
	cmd.Flags().StringVar(&definition, "definition", "", "`PATH` of the alert's definition (default any)")
	cmd.Flags().StringVar(&labels, "labels", "", "`LABELS` of the alert, like check=port-down (default any)")
	cmd.Flags().StringVar(&when, "at", "", "when the alert is raised, as an RFC 3339 `TIME` (default now)")
	cli.CompleteWords(cmd, "severity", "debug", "info", "notice", "warning", "error", "critical")
	return cmd
}

// testRoutes asks each route that could see the alert. missing names those that did not answer.
func testRoutes(ctx context.Context, c *cli.Invocation, client *cli.Client, given map[string]string) (list []routeTarget, missing []string, err error) {
	routes, err := client.Find(ctx, model.Root, &apiv1.FindRequest{Path: "/", Kinds: []string{"route"}}, math.MaxInt32)
	if err != nil {
		return nil, nil, err
	}
	subject, _ := model.ParsePath(given["path"])
	for _, route := range routes.GetEntries() {
		path, _ := model.ParsePath(route.GetPath()) // cannot fail: the path comes from the node
		via := route.GetVia()
		// A route of another node is usually at ROOT/routes/NAME, and sees only what is below ROOT.
		if folder := path.Parent(); len(via) > 0 && folder.Base() == "routes" && !folder.Parent().Contains(subject) {
			continue
		}
		answer, err := client.Call(ctx, model.Address{Path: path, Name: "test"}, cli.Named{Texts: given})
		if err != nil && len(via) == 0 {
			return nil, nil, err
		} else if err != nil {
			c.Note("%s: %s", path, cli.Clean(err.Error()))
			missing = append(missing, via[len(via)-1])
			continue
		}
		rows := cli.TableOf(answer, "channels")
		reason := cli.Result(answer, "reason")
		if len(rows.Rows) == 0 {
			c.Note("%s does not send it: %s", path, cli.Clean(reason))
		}
		for _, row := range rows.Rows {
			cells := row.GetListValue().GetValues()
			if len(cells) < 4 {
				return nil, nil, fmt.Errorf("%s gave an answer with too few columns", path)
			}
			n := routeTarget{path.String(), cells[0].GetStringValue(), "", cells[1].GetStringValue(), cli.ValueText("duration", cells[2]), cells[3].GetStringValue(), reason}
			if len(via) > 0 {
				n.Node = via[len(via)-1]
			}
			list = append(list, n)
		}
	}
	return list, missing, nil
}

func printRouteTargets(c *cli.Invocation, list []routeTarget) error {
	if len(list) == 0 {
		c.Note("Nobody would be notified by the routes that you may see.")
		return nil
	}
	t := &cli.Table{}
	t.Add("ROUTE", "CHANNEL", "NODE", "ROLE", "AFTER", "STATE", "NOTE")
	for _, n := range list {
		t.Add(n.Route, n.Channel, cli.OrDash(n.Node), n.Role, n.After, cli.OrDash(n.State), cli.OrDash(n.Note))
		if c.JSON {
			if err := c.PrintJSON(n); err != nil {
				return err
			}
		}
	}
	if c.JSON {
		return nil
	}
	return t.Write(c.Out)
}
