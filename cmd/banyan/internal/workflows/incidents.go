package workflows

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/internal/text/tenantpath"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newIncidents(c *cli.Invocation) *cobra.Command {
	q := &apiv1.ListIncidentsRequest{}
	cmd := &cobra.Command{
		Use:   "incidents",
		Short: "List, open and work on incidents",
		Long: `List the unresolved incidents of this node and of all nodes below it, most severe first.

An incident gathers alerts under one owner, with one timeline. It is open, acknowledged, mitigated
or resolved. A user opens it, or a policy does. Wherever an ID is expected, its first four
characters are enough if they are unique.`,
		Example: `  banyan incidents open "Flooded basement" --alert k3v9 --severity critical
  banyan incidents note q7m2 "pump 2 isolated"
  banyan incidents --state all --path /sites/berlin --json
  banyan create /incident-policies/all incident-policy group_by=site`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return listIncidents(c, cmd, q) },
	}
	cmd.Flags().StringVar(&q.State, "state", "", "only incidents in this `STATE`, or all")
	cmd.Flags().StringVar(&q.Path, "path", "", "only incidents that live, or have an alert, at or below this `PATH`")
	c.Sortable(cmd)
	cmd.AddCommand(newIncidentsOpen(c), newIncidentsShow(c), newIncidentsReview(c), newIncidentsTicket(c))
	for _, action := range incidentActions {
		cmd.AddCommand(action.command(c))
	}
	return cmd
}

func listIncidents(c *cli.Invocation, cmd *cobra.Command, q *apiv1.ListIncidentsRequest) error {
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()

	var all []*apiv1.Incident
	var unreachable []string
	for more := true; more; more = q.GetAfter() != "" {
		page, err := cli.Ask(ctx, client, "incidents", model.Address{}, client.Incidents.ListIncidents, q)
		if err != nil {
			return err
		}
		all = append(all, page.GetIncidents()...)
		unreachable = page.GetUnreachable()
		q.After = page.GetNext()
	}
	defer c.NoteUnanswered(unreachable)

	if c.JSON {
		for _, in := range all {
			if err := c.PrintJSON(rest.IncidentOf(in)); err != nil {
				return err
			}
		}
		return nil
	}
	if len(all) == 0 {
		c.Note("no %sincidents", strings.TrimPrefix(cmp.Or(q.GetState(), "unresolved")+" ", "all "))
		return nil
	}

	t, now := &cli.Table{}, time.Now()
	t.Add("ID", "SEVERITY", "STATE", "AGE", "NODE", "OWNER", "ALERTS", "TICKET", "TITLE", "NOTES")
	for _, in := range all {
		t.Add(in.GetId(), in.GetSeverity(), in.GetState(), cli.Age(in.GetOpenedAt(), now), incidentPlace(in), cli.OrDash(in.GetOwner()),
			cli.Number(int64(len(in.GetAlerts()))), cli.OrDash(in.GetTicket().GetNumber()), in.GetTitle(), cli.OrDash(incidentNotes(in)))
	}
	return c.PrintListing(cmd, t)
}

// incidentPlace names the node of an incident, and its tenant. The name of a probe begins with that.
func incidentPlace(in *apiv1.Incident) string {
	path, _ := model.ParsePath(in.GetPath()) // the root is in no tenant
	if home, inside := tenantpath.HomeOf(path); inside {
		return home.Base() + " on " + in.GetNode()
	}
	return in.GetNode()
}

// incidentNotes summarises what is unusual about an incident.
func incidentNotes(in *apiv1.Incident) string {
	var notes []string
	note := func(applies bool, text string) {
		if applies {
			notes = append(notes, text)
		}
	}
	note(in.GetUnknown(), "last known state: "+in.GetUnknownReason())
	resolved := in.GetState() == "resolved"
	note(!resolved && len(in.GetAlerts()) > 0 && in.GetActiveAlerts() == 0, "its alerts have ended")
	note(resolved && in.GetActiveAlerts() > 0, fmt.Sprint("alerts that have not ended: ", in.GetActiveAlerts()))
	note(in.GetEscalated(), "escalated")
	note(in.GetPendingState() != "", "to be "+in.GetPendingState())
	note(in.GetPending() > 0, fmt.Sprint("pending entries: ", in.GetPending()))
	note(in.GetUndelivered() > 0, fmt.Sprint("undelivered entries: ", in.GetUndelivered()))
	note(len(in.GetIncludes()) > 0, "includes "+strings.Join(in.GetIncludes(), " "))
	note(in.GetPartOf() != "", "part of "+in.GetPartOf())
	note(in.GetTicket().GetProblem() != "", "ticket: "+in.GetTicket().GetProblem())
	return strings.Join(notes, ", ")
}

// completeIncident completes the ID of an unresolved incident.
func completeIncident(c *cli.Invocation) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) (found []cobra.Completion, _ cobra.ShellCompDirective) {
		const no = cobra.ShellCompDirectiveNoFileComp
		if len(args) > 0 {
			return nil, no
		}
		ctx, client, stop, ok := c.Completing(cmd.Context())
		if !ok {
			return nil, no
		}
		defer stop()

		page, _ := cli.Ask(ctx, client, "incidents", model.Address{}, client.Incidents.ListIncidents, &apiv1.ListIncidentsRequest{}) // an error completes nothing
		for _, in := range page.GetIncidents() {
			if strings.HasPrefix(in.GetId(), typed) {
				found = append(found, cobra.CompletionWithDesc(cli.Clean(in.GetId()), cli.Clean(in.GetTitle())))
			}
		}
		return found, no
	}
}
