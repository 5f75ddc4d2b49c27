package workflows

import (
	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/invalid"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newIncidentsTicket(c *cli.Invocation) *cobra.Command {
	var desk string
	var release bool
	cmd := &cobra.Command{
		Use:   "ticket ID",
		Short: "Hand an incident over to a service desk, or release its ticket",
		Long: `Hand an incident over to a service desk, which then creates its ticket. Handing it to the same desk
again replaces a ticket that was deleted. --release stops the updates, leaves the ticket as it is,
and lets you hand the incident to another desk.`,
		Example: `  banyan incidents ticket q7m2 --desk /desks/it
  banyan incidents ticket q7m2 --release`,
		Args: cobra.ExactArgs(1), ValidArgsFunction: completeIncident(c),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case release == (desk != ""):
				return invalid.Input("`banyan ls /desks` lists the desks", "give either --desk or --release")
			case release:
				return actOnIncident(c, cmd, &apiv1.ActOnIncidentRequest{Id: args[0], Action: "release-ticket"}, "released the ticket of", "")
			}
			return handOverIncident(c, cmd, args[0], desk)
		},
	}
	cmd.Flags().StringVar(&desk, "desk", "", "hand it to the desk at this `PATH`")
	cmd.Flags().BoolVar(&release, "release", false, "take it away from its desk")
	return cmd
}

func handOverIncident(c *cli.Invocation, cmd *cobra.Command, id, desk string) error {
	const op = "incidents ticket"
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()

	// Resolve the full ID first. The desk may be on another node, where a prefix could match another
	// incident.
	get := &apiv1.GetIncidentRequest{Id: id, SkipNotified: true}
	found, err := cli.Ask(ctx, client, op, model.Address{}, client.Incidents.GetIncident, get)
	if err != nil {
		return err
	}
	get.Id = found.GetIncident().GetId()

	take := &apiv1.CallRequest{Path: desk, Function: "take", Texts: map[string]string{"incident": get.Id}}
	if _, err := cli.Ask(ctx, client, op, model.Address{}, client.Trees.Call, take); err != nil {
		return err
	}
	if !c.JSON {
		return c.Printf("handed %s to %s; `banyan incidents show %[1]s` has the ticket once it is created\n", cli.Clean(get.Id), desk)
	}

	if found, err = cli.Ask(ctx, client, op, model.Address{}, client.Incidents.GetIncident, get); err != nil {
		return err
	}
	return c.PrintJSON(rest.IncidentOf(found.GetIncident()))
}
