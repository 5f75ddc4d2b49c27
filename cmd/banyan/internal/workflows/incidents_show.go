package workflows

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newIncidentsShow(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:               "show ID",
		Short:             "Show an incident with its alerts, procedure and timeline",
		Example:           "  banyan incidents show q7m2",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: completeIncident(c),
		RunE: func(cmd *cobra.Command, args []string) error {
			found, err := fetchIncident(c, cmd, args[0])
			if err != nil {
				return err
			}
			for _, warning := range found.GetWarnings() {
				c.Note("%s", cli.Clean(warning))
			}
			if c.JSON {
				return c.PrintJSON(rest.IncidentDetailOf(found))
			}
			return printIncident(c, found)
		},
	}
}

// fetchIncident returns an incident with all pages of its timeline.
func fetchIncident(c *cli.Invocation, cmd *cobra.Command, id string) (*apiv1.GetIncidentResponse, error) {
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return nil, err
	}
	defer stop()

	var earlier []*apiv1.IncidentEntry
	for {
		q := &apiv1.GetIncidentRequest{Id: id, SkipEntries: uint32(len(earlier))}
		part, err := cli.Ask(ctx, client, "incidents show", model.Address{}, client.Incidents.GetIncident, q)
		if err != nil {
			return nil, err
		}
		earlier = append(earlier, part.GetTimeline()...)
		if part.GetMoreEntries() == 0 {
			part.Timeline = earlier
			return part, nil
		}
	}
}

func printIncident(c *cli.Invocation, found *apiv1.GetIncidentResponse) error {
	tables := []*cli.Table{incidentFacts(found.GetIncident())}
	section := func(rows int, header ...string) *cli.Table {
		t := &cli.Table{}
		t.Add(header...)
		if rows > 0 {
			tables = append(tables, t)
		}
		return t
	}

	alerts := section(len(found.GetAlerts()), "ALERT", "SEVERITY", "STATE", "PATH", "MESSAGE")
	for _, a := range found.GetAlerts() {
		alerts.Add(a.GetId(), a.GetSeverity(), a.GetState(), a.GetPath(), a.GetMessage())
	}

	steps := section(len(found.GetSteps()), "STEP", "DONE", "BY", "WHAT", "COMMAND")
	for _, s := range found.GetSteps() {
		done := cli.WholeSeconds(s.GetDoneAt())
		if s.GetPending() {
			done = "pending"
		}
		steps.Add(cli.Number(int64(s.GetNumber())), cli.OrDash(done), cli.OrDash(s.GetDoneBy()), s.GetText(), cli.OrDash(s.GetCommand()))
	}

	timeline := section(len(found.GetTimeline()), "WRITTEN", "ARRIVED", "WHO", "WHAT")
	for _, e := range found.GetTimeline() {
		lines := strings.Split(strings.ReplaceAll(entryText(e, found.GetIncident().GetId()), "\r\n", "\n"), "\n")
		timeline.Add(cli.WholeSeconds(e.GetWritten()), entryArrival(e), cli.OrDash(cmp.Or(e.GetSource(), e.GetBy(), cli.Route(e.GetVia()))), lines[0])
		for _, line := range lines[1:] {
			timeline.Add("", "", "", line)
		}
	}
	return c.PrintSections(tables...)
}

func incidentFacts(in *apiv1.Incident) *cli.Table {
	after := func(t string) string {
		if t == "" {
			return ""
		}
		return cli.WholeSeconds(t) + ", after " + timeBetween(in.GetOpenedAt(), t).Round(time.Second).String()
	}

	t, ticket := &cli.Table{}, in.GetTicket()
	for _, row := range [][2]string{
		{"incident", in.GetId()}, {"title", in.GetTitle()}, {"severity", in.GetSeverity()}, {"state", in.GetState()}, {"owner", in.GetOwner()},
		{"node", in.GetNode()}, {"opened", cli.WholeSeconds(in.GetOpenedAt()) + " by " + in.GetOpenedBy()},
		{"acknowledged", after(in.GetAcknowledgedAt())}, {"mitigated", after(in.GetMitigatedAt())}, {"resolved", after(in.GetResolvedAt())},
		{"ticket", joinNonEmpty(", ", ticket.GetNumber(), ticket.GetStatus(), ticket.GetAssignee(), ticket.GetUrl())},
		{"desk", joinNonEmpty(" at ", ticket.GetDesk(), ticket.GetNode())}, {"notes", incidentNotes(in)},
	} {
		if row[1] != "" {
			t.Add(row[0], row[1])
		}
	}
	return t
}

// timeBetween returns the duration between two timestamps of a response.
func timeBetween(from, until string) time.Duration {
	start, _ := model.ParseTime(from)
	end, _ := model.ParseTime(until)
	return time.Duration(end - start)
}

func joinNonEmpty(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), separator)
}

func entryArrival(e *apiv1.IncidentEntry) string {
	switch {
	case e.GetPending():
		return "pending"
	case e.GetUndelivered() != "":
		return "undelivered"
	case e.GetArrived() == "":
		return "-"
	case timeBetween(e.GetWritten(), e.GetArrived()).Abs() < 2*time.Second:
		return "at once"
	}
	return cli.WholeSeconds(e.GetArrived())
}

func entryText(e *apiv1.IncidentEntry, shown string) string {
	text := joinNonEmpty("\n", e.GetSummary(), e.GetText())
	if e.GetIncident() != shown {
		text = "[" + e.GetIncident() + "] " + text
	}
	if why := cmp.Or(e.GetOverruled(), e.GetUndelivered()); why != "" {
		text += " (no effect: " + why + ")"
	}
	return text
}
