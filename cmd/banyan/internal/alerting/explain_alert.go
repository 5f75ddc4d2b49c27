package alerting

import (
	"cmp"
	"context"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// ExplainAlert returns "banyan explain alert".
func ExplainAlert(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "alert ID",
		Short: "Show who was notified of an alert and when, or why not",
		Long: `Show for each route, on this node and on the nodes below it, which channels were notified of an
alert and with what outcome, or why none was, and what the route will send next. You get only the
routes, channels, maintenance windows and root causes that you may see.

For an open alert, the first four characters of its ID are enough. A closed alert needs its full
ID, which "banyan alerts closed" lists. If a node does not answer or has lost events of that time,
the result is incomplete and the exit code is 5.`,
		Example:           "  banyan explain alert k3v9\n  banyan explain alert k3v9q2xa1njd5c8 --json",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteAlert,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			explained, err := cli.Ask(ctx, client, "explain alert", model.Address{}, client.Alerts.ExplainAlert, &apiv1.ExplainAlertRequest{Id: args[0]})
			if err != nil {
				return err
			}

			return cmp.Or(printAlertExplanation(c, explained), incompleteExplanation("explain alert", explained))
		}),
	}
}

// incompleteExplanation is the error after an explanation that lacks a node or its events, or nil.
func incompleteExplanation(op string, e *apiv1.ExplainAlertResponse) error {
	nodes := map[string][]string{}
	for _, gap := range e.GetGaps() {
		nodes[gap.GetReason()] = append(nodes[gap.GetReason()], cli.Clean(gap.GetNode()))
	}
	if unsearched := nodes["unsearched"]; len(unsearched) > 0 && len(nodes["unreachable"]) == 0 {
		return model.Errorf(model.KindUnavailable, "%s: events of %s are missing", op, strings.Join(unsearched, ", "))
	}
	return cli.Incomplete(op, strings.Join(nodes["unreachable"], ", "))
}

func printAlertExplanation(c *cli.Invocation, e *apiv1.ExplainAlertResponse) error {
	if c.JSON {
		return c.PrintJSON(rest.AlertExplanationOf(e))
	}

	a := e.GetAlert()
	state := alertState(a)
	if e.GetClosed() {
		state = "closed"
	}
	lines := []string{a.GetId() + " (" + strings.TrimPrefix(a.GetSeverity()+", "+state, ", ") + "): " + a.GetMessage(), e.GetSummary()}
	for _, gap := range e.GetGaps() {
		lines = append(lines, gap.GetText())
	}
	for _, line := range lines {
		if err := c.Printf("%s\n", cli.Clean(line)); err != nil {
			return err
		}
	}

	for _, r := range e.GetRoutes() {
		if err := printRouting(c, routingHeading(r, a), r.GetDeliveries(), r.GetNext()); err != nil {
			return err
		}
	}
	if others := e.GetOtherDeliveries(); len(others) > 0 {
		return printRouting(c, "Other notifications", others, nil)
	}
	return nil
}

func routingHeading(r *apiv1.AlertRouting, a *apiv1.Alert) string {
	heading := r.GetRoute() + " at " + r.GetNode() + ": " + r.GetState()
	if r.GetText() != "" {
		heading += "; " + r.GetText()
	}
	if r.GetState() != "skipped" && r.GetReason() == "shelved" && a.GetShelvedUntil() != "" {
		heading += " until " + cli.WholeSeconds(a.GetShelvedUntil())
	}
	if r.GetCause() != "" {
		heading += ": " + r.GetCause() + " (" + r.GetCauseMessage() + ")"
	}
	return heading
}

func printRouting(c *cli.Invocation, heading string, deliveries []*apiv1.AlertDelivery, next []*apiv1.AlertNextStep) error {
	if err := c.Printf("\n%s\n", cli.Clean(heading)); err != nil {
		return err
	}

	t := &cli.Table{}
	for _, d := range deliveries {
		outcome := d.GetOutcome()
		if d.GetFallback() {
			outcome += " as fallback"
		}
		if d.GetDetail() != "" {
			outcome += ": " + d.GetDetail()
		}
		t.Add("", cli.WholeSeconds(d.GetTime()), d.GetEvent(), d.GetChannel(), outcome)
	}
	for _, step := range next {
		t.Add("", cli.WholeSeconds(step.GetTime()), step.GetEvent(), step.GetChannel(), "next")
	}
	return t.Write(c.Out)
}
