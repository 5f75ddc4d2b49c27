package alerting

import (
	"context"
	"strconv"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newAlerts(c *cli.Invocation) *cobra.Command {
	q := &apiv1.ListAlertsRequest{}
	cmd := &cobra.Command{
		Use:   "alerts",
		Short: "List open alerts, and acknowledge, shelve or assign them",
		Long: `List the open alerts of this node and of all nodes below it, most severe first. An alert is open
until it has both cleared and been acknowledged. Its state is one of:

  active    the condition holds
  cleared   the condition has ended, and nobody has acknowledged the alert
  unknown   the input is stale or bad, or the node that owns the alert is unreachable

Define alerts with "banyan create /alerts/NAME alert ...". Wherever an ID is expected, its first
four characters are enough if they are unique.`,
		Example: `  banyan create /alerts/hot alert 'watch=/devices/*:setpoint' 'when=value > 80' 'clear=value < 75'
  banyan alerts
  banyan alerts --severity error --path /sites/berlin --json
  banyan alerts ack k3v9 --comment "on my way"`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return listAlerts(c, cmd, q) },
	}
	cmd.Flags().StringVar(&q.Path, "path", "", "only alerts about contexts, or of definitions, at or below this `PATH`")
	cmd.Flags().StringVar(&q.Severity, "severity", "", "only alerts of at least this `SEVERITY`")
	c.Sortable(cmd)
	cmd.AddCommand(newAlertsShow(c), newAlertsClosed(c), newAlertsSummary(c), newAlertsStats(c), newAlertsTest(c))
	cmd.AddCommand(alertActionCommands(c)...)
	return cmd
}

func listAlerts(c *cli.Invocation, cmd *cobra.Command, q *apiv1.ListAlertsRequest) error {
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	var all []*apiv1.Alert
	var leftOut []string
	for more := true; more; more = q.GetAfter() != "" {
		page, err := cli.Ask(ctx, client, "alerts", model.Address{}, client.Alerts.ListAlerts, q)
		if err != nil {
			return err
		}
		all = append(all, page.GetAlerts()...)
		q.After = page.GetNext()
		leftOut = append(leftOut, page.GetLeftOut()...)
	}
	defer c.NoteLeftOut(leftOut)
	if c.JSON {
		for _, a := range all {
			if err := c.PrintJSON(rest.AlertOf(a)); err != nil {
				return err
			}
		}
		return nil
	}
	if len(all) == 0 {
		c.Note("%s", noAlerts(leftOut))
		return nil
	}
	t, now := &cli.Table{}, time.Now()
	t.Add("ID", "SEVERITY", "STATE", "AGE", "NODE", "PATH", "MESSAGE", "NOTES")
	for _, a := range all {
		t.Add(a.GetId(), a.GetSeverity(), alertState(a), cli.Age(a.GetSince(), now), a.GetNode(), a.GetPath(), a.GetMessage(), cli.OrDash(alertNotes(a)))
	}
	return c.PrintListing(cmd, t)
}

// noAlerts is the text for an empty list. It avoids an all-clear if the alerts of some nodes are left out.
func noAlerts(leftOut []string) string {
	if len(leftOut) > 0 {
		return "no alerts are known, but some are left out"
	}
	return "no open alerts"
}

func alertState(a *apiv1.Alert) string {
	switch {
	case a.GetUnknown():
		return "unknown"
	case a.GetActive():
		return "active"
	}
	return "cleared"
}

// alertNotes summarises who is handling an alert, and why its notifications are suppressed.
func alertNotes(a *apiv1.Alert) string {
	var notes []string
	note := func(applies bool, text string) {
		if applies {
			notes = append(notes, text)
		}
	}
	note(a.GetAcknowledged(), "acknowledged by "+a.GetAcknowledgedBy())
	for _, p := range a.GetPending() {
		note(true, p.GetAction()+" by "+p.GetBy()+" is pending")
	}
	note(a.GetAssignedTo() != "", "assigned to "+a.GetAssignedTo())
	note(a.GetSuppressed() == "shelved", "shelved until "+cli.WholeSeconds(a.GetShelvedUntil()))
	note(a.GetSuppressed() == "maintenance", "in maintenance "+a.GetCause())
	note(a.GetSuppressed() == "root-cause", "root cause "+a.GetCause())
	note(a.GetAffected() > 0, "affected devices: "+cli.Number(a.GetAffected()))
	note(a.GetCount() > 1, cli.Number(a.GetCount())+" times")
	note(a.GetFlapping(), "flapping")
	note(a.GetEscalated(), "escalated")
	return strings.Join(notes, ", ")
}

func newAlertsShow(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:               "show ID",
		Short:             "Show an alert and its timeline",
		Long:              "Show an alert and its timeline: transitions, comments, corrective actions and notifications.\nA closed alert is reconstructed from the event logs, and needs its full ID.",
		Example:           "  banyan alerts show k3v9",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteAlert,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			found, err := cli.Ask(ctx, client, "alerts show", model.Address{}, client.Alerts.GetAlert, &apiv1.GetAlertRequest{Id: args[0]})
			switch {
			case err != nil:
				return err
			case c.JSON:
				return c.PrintJSON(rest.AlertDetailOf(found))
			}
			return printAlert(c, found)
		}),
	}
}

func printAlert(c *cli.Invocation, found *apiv1.GetAlertResponse) error {
	a, t := found.GetAlert(), &cli.Table{}
	state := alertState(a)
	if found.GetClosed() {
		state = "closed"
	}
	for _, row := range [][2]string{
		{"alert", a.GetId()}, {"message", a.GetMessage()}, {"severity", a.GetSeverity()}, {"state", state}, {"why", a.GetUnknownReason()},
		{"since", cli.WholeSeconds(a.GetSince())}, {"path", a.GetPath()}, {"variable", a.GetVariable()}, {"value", a.GetValue()},
		{"node", a.GetNode()}, {"via", cli.Route(a.GetVia())}, {"definition", a.GetDefinition()}, {"notes", alertNotes(a)},
	} {
		if row[1] != "" {
			t.Add(row[0], row[1])
		}
	}
	heading := "description"
	for line := range strings.Lines(a.GetDescription()) {
		t.Add(heading, strings.TrimSpace(line))
		heading = ""
	}

	timeline := &cli.Table{}
	timeline.Add("TIME", "WHAT", "WHO", "VIA", "TEXT")
	for _, e := range found.GetTimeline() {
		timeline.Add(cli.WholeSeconds(e.GetTime()), e.GetKind(), cli.OrDash(e.GetBy()), cli.OrDash(cli.Route(e.GetVia())), cli.OrDash(e.GetText()))
	}
	if found.GetTruncated() {
		c.Note("only the newest entries are shown; all are in: banyan events search --source %s", cli.Clean(a.GetId()))
	}
	c.NoteUnsearched(found.GetMissing())
	return c.PrintSections(t, timeline)
}

func newAlertsStats(c *cli.Invocation) *cobra.Command {
	q := &apiv1.GetAlertStatsRequest{}
	cmd := &cobra.Command{
		Use:   "stats",
		Short: "Show alarm rate, floods, the most frequent alerts and the time to acknowledge",
		Long: `Show alarm management figures for this node and all nodes below it.

A flood begins with more than 10 alerts in 10 minutes and ends with fewer than 5. An alert is
chattering if it was raised three times within a minute, and stale if it has been active for more
than 24 hours.`,
		Example: "  banyan alerts stats\n  banyan alerts stats --since 168h --path /sites/berlin",
		Args:    cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			stats, err := cli.Ask(ctx, client, "alerts stats", model.Address{}, client.Alerts.GetAlertStats, q)
			switch {
			case err != nil:
				return err
			case c.JSON:
				return c.PrintJSON(rest.AlertStatsOf(stats))
			}
			return printAlertStats(c, stats)
		}),
	}
	alertPeriodFlags(cmd, q, "24h")
	return cmd
}

func printAlertStats(c *cli.Invocation, s *apiv1.AlertStats) error {
	seconds := func(n float64) string { return cli.Span(time.Duration(n * float64(time.Second))) }
	summary := &cli.Table{}
	summary.Add("period", cli.WholeSeconds(s.GetFrom())+" to "+cli.WholeSeconds(s.GetUntil()))
	summary.Add("raised", cli.Number(s.GetRaised()))
	summary.Add("per hour", strconv.FormatFloat(s.GetPerHour(), 'f', 1, 64))
	summary.Add("peak in 10 minutes", cli.Number(s.GetPeakPerTenMinutes()))
	summary.Add("open now", cli.Number(s.GetOpen()))
	summary.Add("acknowledged", cli.Number(s.GetAcknowledged()))
	if s.GetAcknowledged() > 0 {
		summary.Add("time to acknowledge", "median "+seconds(s.GetAcknowledgeMedianSeconds())+", p90 "+seconds(s.GetAcknowledgeP90Seconds()))
	}
	tables := []*cli.Table{summary}
	section := func(rows int, header ...string) *cli.Table {
		t := &cli.Table{}
		t.Add(header...)
		if rows > 0 {
			tables = append(tables, t)
		}
		return t
	}
	floods := section(len(s.GetFloods()), "FLOOD FROM", "UNTIL", "RAISED")
	for _, f := range s.GetFloods() {
		floods.Add(cli.WholeSeconds(f.GetFrom()), cli.WholeSeconds(f.GetUntil()), cli.Number(f.GetRaised()))
	}
	sources := func(title string, list []*apiv1.AlertSource) {
		t := section(len(list), title, "DEFINITION", "RAISED")
		for _, a := range list {
			t.Add(strings.TrimSuffix(a.GetPath()+":"+a.GetVariable(), ":"), a.GetDefinition(), cli.Number(a.GetRaised()))
		}
	}
	sources("MOST FREQUENT", s.GetTop())
	sources("CHATTERING", s.GetChattering())
	stale := section(len(s.GetStale()), "STALE", "AGE", "PATH", "MESSAGE")
	for _, a := range s.GetStale() {
		stale.Add(a.GetId(), cli.Age(a.GetSince(), time.Now()), a.GetPath(), a.GetMessage())
	}
	noteAlertCoverage(c, s)
	return c.PrintSections(tables...)
}
