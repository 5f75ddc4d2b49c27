package main

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newRoutes(c *Invocation) *cobra.Command {
	cmd := &cobra.Command{Use: "routes", Short: "Check which routes take an alert"}
	cmd.AddCommand(newRoutesTest(c))
	return cmd
}

// notified is a channel that a route would notify.
type notified struct {
	Route   string `json:"route"`
	Channel string `json:"channel"`
	Node    string `json:"node,omitempty"` // the node that has the route, unless it is the node that was asked
	Role    string `json:"role"`
	After   string `json:"after"`
	State   string `json:"state"`
	Note    string `json:"note,omitempty"`
}

func newRoutesTest(c *Invocation) *cobra.Command {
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
			path, err := ParsePath(cmd, args)
			if err != nil {
				return err
			}
			if _, err := model.ParseSeverity(severity); err != nil {
				return err
			}
			given := Texts("path", path.String(), "severity", severity)
			for name, text := range map[string]string{"definition": definition, "labels": labels, "at": when} {
				if text != "" {
					given[name] = text
				}
			}
			ctx, at, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			list, missing, err := testRoutes(ctx, c, at, given)
			if err != nil {
				return err
			}
			return cmp.Or(printNotified(c, list), Incomplete("routes test", strings.Join(missing, ", ")))
		},
	}
	cmd.Flags().StringVar(&severity, "severity", "warning", "`SEVERITY` of the alert")
	cmd.Flags().StringVar(&definition, "definition", "", "`PATH` of the alert's definition (default any)")
	cmd.Flags().StringVar(&labels, "labels", "", "`LABELS` of the alert, like check=port-down (default any)")
	cmd.Flags().StringVar(&when, "at", "", "when the alert is raised, as an RFC 3339 `TIME` (default now)")
	CompleteWords(cmd, "severity", "debug", "info", "notice", "warning", "error", "critical")
	return cmd
}

// testRoutes asks each route that could see the alert. missing names those that did not answer.
func testRoutes(ctx context.Context, c *Invocation, at *Client, given map[string]string) (list []notified, missing []string, err error) {
	routes, err := at.Find(ctx, model.Root, &apiv1.FindRequest{Path: "/", Kinds: []string{"route"}}, math.MaxInt32)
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
		answer, err := at.Call(ctx, model.Address{Path: path, Name: "test"}, Named{Texts: given})
		if err != nil && len(via) == 0 {
			return nil, nil, err
		} else if err != nil {
			c.Note("%s: %s", path, Clean(err.Error()))
			missing = append(missing, via[len(via)-1])
			continue
		}
		rows, reason := TableOf(answer, "channels"), Result(answer, "reason")
		if len(rows.Rows) == 0 {
			c.Note("%s does not send it: %s", path, Clean(reason))
		}
		for _, row := range rows.Rows {
			cells := row.GetListValue().GetValues()
			if len(cells) < 4 {
				return nil, nil, fmt.Errorf("%s gave an answer with too few columns", path)
			}
			n := notified{path.String(), cells[0].GetStringValue(), "", cells[1].GetStringValue(), ValueText("duration", cells[2]), cells[3].GetStringValue(), reason}
			if len(via) > 0 {
				n.Node = via[len(via)-1]
			}
			list = append(list, n)
		}
	}
	return list, missing, nil
}

func printNotified(c *Invocation, list []notified) error {
	if len(list) == 0 {
		c.Note("Nobody would be notified.")
		return nil
	}
	t := &Table{}
	t.Add("ROUTE", "CHANNEL", "NODE", "ROLE", "AFTER", "STATE", "NOTE")
	for _, n := range list {
		if t.Add(n.Route, n.Channel, OrDash(n.Node), n.Role, n.After, OrDash(n.State), OrDash(n.Note)); c.JSON {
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
