package alerting

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

const alertCoverageHelp = `
Standard error names the nodes that did not answer or have lost events, and those whose event logs
no longer cover the whole period.`

func alertPeriodFlags(cmd *cobra.Command, q *apiv1.GetAlertStatsRequest, since string) {
	cmd.Flags().StringVar(&q.Since, "since", since, "the start of the period: a duration or a `TIME`")
	cmd.Flags().StringVar(&q.Until, "until", "", "the end of the period: a duration before now or a `TIME` (default now)")
	cmd.Flags().StringVar(&q.Path, "path", "", "only alerts about contexts, or of definitions, at or below this `PATH`")
}

func newAlertsClosed(c *cli.Invocation) *cobra.Command {
	q := &apiv1.GetAlertStatsRequest{List: "closed"}
	cmd := &cobra.Command{
		Use:     "closed",
		Short:   "List the alerts that were closed in a period",
		Long:    "List the alerts of this node and of all nodes below it that were closed in a period, the last first.\n" + alertCoverageHelp,
		Example: "  banyan alerts closed\n  banyan alerts closed --since 48h --until 24h --path /sites/berlin --json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			stats, err := alertSummary(cmd.Context(), c, "alerts closed", q)
			if err != nil {
				return err
			}
			return printClosedAlerts(c, cmd, stats.GetSummary().GetAlerts())
		},
	}
	alertPeriodFlags(cmd, q, "24h")
	c.Sortable(cmd)
	return cmd
}

func printClosedAlerts(c *cli.Invocation, cmd *cobra.Command, closed []*apiv1.AlertOccurrence) error {
	if c.JSON {
		for _, o := range closed {
			if err := c.PrintJSON(rest.AlertOccurrenceOf(o)); err != nil {
				return err
			}
		}
		return nil
	}
	if len(closed) == 0 {
		c.Note("no closed alerts were found in this period")
		return nil
	}
	t := &cli.Table{}
	t.Add("ID", "SEVERITY", "RAISED", "CLOSED", "NODE", "PATH", "MESSAGE", "NOTES")
	for _, o := range closed {
		a := o.GetAlert()
		t.Add(a.GetId(), cli.OrDash(a.GetSeverity()), cli.WholeSeconds(a.GetSince()), cli.WholeSeconds(o.GetClosedAt()), a.GetNode(), a.GetPath(), a.GetMessage(), occurrenceNotes(o))
	}
	return c.PrintListing(cmd, t)
}

func occurrenceNotes(o *apiv1.AlertOccurrence) string {
	a := o.GetAlert()
	notes := alertNotes(a)
	if a.GetEndReason() != "" && a.GetClearedAt() == "" {
		notes = strings.TrimSuffix("withdrawn: "+a.GetEndReason()+", "+notes, ", ")
	}
	return cli.OrDash(notes)
}

func newAlertsSummary(c *cli.Invocation) *cobra.Command {
	q := &apiv1.GetAlertStatsRequest{List: "all"}
	cmd := &cobra.Command{
		Use:   "summary",
		Short: "Summarize a shift: what was raised, cleared and shelved, and what is still open",
		Long: `Count and list the alerts of this node and of all nodes below it that were raised, cleared,
withdrawn, shelved or closed in a period, and those that were raised before its end and are open now.
` + alertCoverageHelp,
		Example: "  banyan alerts summary\n  banyan alerts summary --since 2030-01-02T06:00:00Z --until 2030-01-02T14:00:00Z",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			stats, err := alertSummary(cmd.Context(), c, "alerts summary", q)
			switch {
			case err != nil:
				return err
			case c.JSON:
				return c.PrintJSON(rest.AlertStatsOf(stats))
			}
			return printAlertSummary(c, stats)
		},
	}
	alertPeriodFlags(cmd, q, "8h")
	return cmd
}

// alertSummary fetches all pages of a summary, and reports what they lack.
func alertSummary(ctx context.Context, c *cli.Invocation, what string, q *apiv1.GetAlertStatsRequest) (*apiv1.AlertStats, error) {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return nil, err
	}
	defer stop()
	q.Limit = 10_000
	all, err := cli.Ask(ctx, client, what, model.Address{}, client.Alerts.GetAlertStats, q)
	if err != nil {
		return nil, err
	}
	for summary := all.GetSummary(); summary.GetNext() != ""; {
		q.Since = all.GetFrom()
		q.Until = all.GetUntil()
		q.After = summary.GetNext()
		page, err := cli.Ask(ctx, client, what, model.Address{}, client.Alerts.GetAlertStats, q)
		if err != nil {
			return nil, err
		}
		summary.Alerts = append(summary.Alerts, page.GetSummary().GetAlerts()...)
		summary.Next = page.GetSummary().GetNext()
		for _, node := range page.GetMissing() {
			if !slices.Contains(all.GetMissing(), node) {
				all.Missing = append(all.Missing, node)
			}
		}
		if page.GetTruncated() {
			all.Truncated, all.From = true, page.GetFrom()
		}
	}
	noteAlertCoverage(c, all)
	return all, nil
}

func printAlertSummary(c *cli.Invocation, s *apiv1.AlertStats) error {
	period, counts := &cli.Table{}, &cli.Table{}
	period.Add("period", cli.WholeSeconds(s.GetFrom())+" to "+cli.WholeSeconds(s.GetUntil()))
	counts.Add("NODE", "RAISED", "CLEARED", "WITHDRAWN", "SHELVED", "STILL OPEN", "SHELVED NOW", "IN MAINTENANCE")
	for _, n := range append(s.GetSummary().GetNodes(), s.GetSummary().GetTotal()) {
		counts.Add(cmp.Or(n.GetNode(), "(all)"), cli.Number(n.GetRaised()), cli.Number(n.GetCleared()), cli.Number(n.GetWithdrawn()), cli.Number(n.GetShelved()),
			cli.Number(n.GetOpen()), cli.Number(n.GetOpenShelved()), cli.Number(n.GetOpenInMaintenance()))
	}
	tables := []*cli.Table{period, counts}
	for _, title := range []string{"STILL OPEN", "NOT OPEN"} {
		t := &cli.Table{}
		t.Add(title, "SEVERITY", "STATE", "RAISED", "IN THE PERIOD", "NODE", "MESSAGE", "NOTES")
		for _, o := range s.GetSummary().GetAlerts() {
			a, state := o.GetAlert(), o.GetState()
			if (state == "open") != (title == "STILL OPEN") {
				continue
			} else if state == "open" {
				state = alertState(a)
			}
			t.Add(a.GetId(), cli.OrDash(a.GetSeverity()), state, cli.WholeSeconds(a.GetSince()), cli.OrDash(strings.Join(o.GetTransitions(), ", ")), a.GetNode(), a.GetMessage(), occurrenceNotes(o))
		}
		if len(t.Rows) > 1 {
			tables = append(tables, t)
		}
	}
	return c.PrintSections(tables...)
}

// noteAlertCoverage reports what the figures of a period lack.
func noteAlertCoverage(c *cli.Invocation, s *apiv1.AlertStats) {
	if s.GetTruncated() {
		c.Note("there were too many transitions: the period is shorter than requested, and begins at %s", cli.WholeSeconds(s.GetFrom()))
	}
	c.NoteUnsearched(s.GetMissing())
	if s.GetMoreMissing() > 0 {
		c.Note("events of %d more nodes are missing", s.GetMoreMissing())
	}
	for _, e := range s.GetExpired() {
		c.Note("this may be incomplete: %s has deleted its events from before %s", cli.Clean(e.GetNode()), cli.WholeSeconds(e.GetBefore()))
	}
	if nodes := s.GetRetentionUnknown(); len(nodes) > 0 {
		c.Note("cannot tell whether the event logs cover the whole period: /events is not readable for %s", cli.Clean(strings.Join(nodes, ", ")))
	}
	if s.GetRestricted() {
		c.Note("this may be incomplete: an export or your rules leave out the alerts of some devices")
	}
}
