package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/rest"

	"github.com/spf13/cobra"
)

func newAlerts(c *cli) *cobra.Command {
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
		RunE: func(cmd *cobra.Command, _ []string) error { return c.listAlerts(cmd, q) },
	}
	cmd.Flags().StringVar(&q.Path, "path", "", "only alerts about contexts, or of definitions, at or below this `PATH`")
	cmd.Flags().StringVar(&q.Severity, "severity", "", "only alerts of at least this `SEVERITY`")
	c.sortable(cmd)
	cmd.AddCommand(newAlertsShow(c), newAlertsClosed(c), newAlertsSummary(c), newAlertsStats(c), newAlertsTest(c))
	cmd.AddCommand(alertActionCommands(c)...)
	return cmd
}

func (c *cli) listAlerts(cmd *cobra.Command, q *apiv1.ListAlertsRequest) error {
	ctx, at, stop, err := c.connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	var all []*apiv1.Alert
	var leftOut []string
	for more := true; more; more = q.GetAfter() != "" {
		page, err := ask(ctx, at, "alerts", model.Address{}, at.alerts.ListAlerts, q)
		if err != nil {
			return err
		}
		all, q.After = append(all, page.GetAlerts()...), page.GetNext()
		leftOut = append(leftOut, page.GetLeftOut()...)
	}
	defer c.noteLeftOut(leftOut)
	if c.json {
		for _, a := range all {
			if err := c.printJSON(rest.AlertOf(a)); err != nil {
				return err
			}
		}
		return nil
	}
	if len(all) == 0 {
		c.note("%s", noAlerts(leftOut))
		return nil
	}
	t, now := &table{}, time.Now()
	t.add("ID", "SEVERITY", "STATE", "AGE", "NODE", "PATH", "MESSAGE", "NOTES")
	for _, a := range all {
		t.add(a.GetId(), a.GetSeverity(), alertState(a), age(a.GetSince(), now), a.GetNode(), a.GetPath(), a.GetMessage(), orDash(alertNotes(a)))
	}
	return c.printListing(cmd, t)
}

// noAlerts is the text for an empty list. It is no all-clear if the alerts of some nodes are left out.
func noAlerts(leftOut []string) string {
	if len(leftOut) > 0 {
		return "no alerts are known, but some are left out"
	}
	return "no open alerts"
}

func (c *cli) noteLeftOut(nodes []string) {
	if len(nodes) == 0 {
		return
	}
	const listed = 10
	names := strings.Join(nodes[:min(len(nodes), listed)], ", ")
	if len(nodes) > listed {
		names += fmt.Sprintf(" and %d more", len(nodes)-listed)
	}
	c.note("Alerts and checks of devices at %s are left out by an export or your rules. Both need \"related\", and must include the devices' parents. "+
		"An export that hides names or kinds needs a second one with the preset alerts-only.", clean(names))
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

// alertNotes sums up who deals with an alert and why it is quiet.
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
	note(a.GetSuppressed() == "shelved", "shelved until "+wholeSeconds(a.GetShelvedUntil()))
	note(a.GetSuppressed() == "maintenance", "in maintenance "+a.GetCause())
	note(a.GetSuppressed() == "root-cause", "root cause "+a.GetCause())
	note(a.GetAffected() > 0, "affected devices: "+number(a.GetAffected()))
	note(a.GetCount() > 1, number(a.GetCount())+" times")
	note(a.GetFlapping(), "flapping")
	note(a.GetEscalated(), "escalated")
	return strings.Join(notes, ", ")
}

func newAlertsShow(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:               "show ID",
		Short:             "Show an alert and its timeline",
		Long:              "Show an alert and its timeline: transitions, comments, corrective actions and notifications.\nA closed alert is reconstructed from the event logs, and needs its full ID.",
		Example:           "  banyan alerts show k3v9",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.completeAlert,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			found, err := ask(ctx, at, "alerts show", model.Address{}, at.alerts.GetAlert, &apiv1.GetAlertRequest{Id: args[0]})
			switch {
			case err != nil:
				return err
			case c.json:
				return c.printJSON(rest.AlertDetailOf(found))
			}
			return c.printAlert(found)
		},
	}
}

func (c *cli) printAlert(found *apiv1.GetAlertResponse) error {
	a, t := found.GetAlert(), &table{}
	state := alertState(a)
	if found.GetClosed() {
		state = "closed"
	}
	for _, row := range [][2]string{
		{"alert", a.GetId()}, {"message", a.GetMessage()}, {"severity", a.GetSeverity()}, {"state", state}, {"why", a.GetUnknownReason()},
		{"since", wholeSeconds(a.GetSince())}, {"path", a.GetPath()}, {"variable", a.GetVariable()}, {"value", a.GetValue()},
		{"node", a.GetNode()}, {"via", route(a.GetVia())}, {"definition", a.GetDefinition()}, {"notes", alertNotes(a)},
	} {
		if row[1] != "" {
			t.add(row[0], row[1])
		}
	}
	timeline := &table{}
	timeline.add("TIME", "WHAT", "WHO", "VIA", "TEXT")
	for _, e := range found.GetTimeline() {
		timeline.add(wholeSeconds(e.GetTime()), e.GetKind(), orDash(e.GetBy()), orDash(route(e.GetVia())), orDash(e.GetText()))
	}
	if found.GetTruncated() {
		c.note("only the newest entries are shown; all are in: banyan events search --source %s", clean(a.GetId()))
	}
	c.noteUnsearched(found.GetMissing())
	return c.printSections(t, timeline)
}

// printSections prints tables with an empty line between them.
func (c *cli) printSections(tables ...*table) error {
	for i, t := range tables {
		if i > 0 {
			if err := c.printf("\n"); err != nil {
				return err
			}
		}
		if err := t.write(c.out); err != nil {
			return err
		}
	}
	return nil
}

func (c *cli) noteUnsearched(nodes []string) {
	if len(nodes) > 0 {
		c.note("this may be incomplete: no answer from %s", clean(strings.Join(nodes, ", ")))
	}
}

// completeAlert completes the ID of an open alert.
func (c *cli) completeAlert(cmd *cobra.Command, _ []string, typed string) ([]cobra.Completion, cobra.ShellCompDirective) {
	const no = cobra.ShellCompDirectiveNoFileComp
	ctx, at, stop, ok := c.completing(cmd.Context())
	if !ok {
		return nil, no
	}
	defer stop()
	page, err := ask(ctx, at, "alerts", model.Address{}, at.alerts.ListAlerts, &apiv1.ListAlertsRequest{})
	if err != nil {
		return nil, no
	}
	var found []cobra.Completion
	for _, a := range page.GetAlerts() {
		if strings.HasPrefix(a.GetId(), typed) {
			found = append(found, cobra.CompletionWithDesc(clean(a.GetId()), clean(a.GetMessage())))
		}
	}
	return found, no
}

func newAlertsStats(c *cli) *cobra.Command {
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
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			stats, err := ask(ctx, at, "alerts stats", model.Address{}, at.alerts.GetAlertStats, q)
			switch {
			case err != nil:
				return err
			case c.json:
				return c.printJSON(rest.AlertStatsOf(stats))
			}
			return c.printAlertStats(stats)
		},
	}
	alertPeriodFlags(cmd, q, "24h")
	return cmd
}

func (c *cli) printAlertStats(s *apiv1.AlertStats) error {
	seconds := func(n float64) string { return span(time.Duration(n * float64(time.Second))) }
	summary := &table{}
	summary.add("period", wholeSeconds(s.GetFrom())+" to "+wholeSeconds(s.GetUntil()))
	summary.add("raised", number(s.GetRaised()))
	summary.add("per hour", strconv.FormatFloat(s.GetPerHour(), 'f', 1, 64))
	summary.add("peak in 10 minutes", number(s.GetPeakPerTenMinutes()))
	summary.add("open now", number(s.GetOpen()))
	summary.add("acknowledged", number(s.GetAcknowledged()))
	if s.GetAcknowledged() > 0 {
		summary.add("time to acknowledge", "median "+seconds(s.GetAcknowledgeMedianSeconds())+", p90 "+seconds(s.GetAcknowledgeP90Seconds()))
	}
	tables := []*table{summary}
	section := func(rows int, header ...string) *table {
		t := &table{}
		if t.add(header...); rows > 0 {
			tables = append(tables, t)
		}
		return t
	}
	floods := section(len(s.GetFloods()), "FLOOD FROM", "UNTIL", "RAISED")
	for _, f := range s.GetFloods() {
		floods.add(wholeSeconds(f.GetFrom()), wholeSeconds(f.GetUntil()), number(f.GetRaised()))
	}
	sources := func(title string, list []*apiv1.AlertSource) {
		t := section(len(list), title, "DEFINITION", "RAISED")
		for _, a := range list {
			t.add(strings.TrimSuffix(a.GetPath()+":"+a.GetVariable(), ":"), a.GetDefinition(), number(a.GetRaised()))
		}
	}
	sources("MOST FREQUENT", s.GetTop())
	sources("CHATTERING", s.GetChattering())
	stale := section(len(s.GetStale()), "STALE", "AGE", "PATH", "MESSAGE")
	for _, a := range s.GetStale() {
		stale.add(a.GetId(), age(a.GetSince(), time.Now()), a.GetPath(), a.GetMessage())
	}
	c.noteAlertCoverage(s)
	return c.printSections(tables...)
}
