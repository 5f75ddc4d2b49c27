package alerting

import (
	"context"
	"slices"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/backoff"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// drillArrivalTimeout is how long a drill's alert may take to get from its owner to this node.
const drillArrivalTimeout = 15 * time.Second

func newDrill(c *cli.Invocation) *cobra.Command {
	var length time.Duration
	var cutOff bool
	cmd := &cobra.Command{
		Use:   "drill PATH",
		Short: "Send a marked test alert about a device, and report each delivery",
		Long: `Raise one test alert at the node that owns a device. It takes the routes that the device's failure
would take, on every tier, so real people are notified. Each message is marked as a drill. It runs no
action, task or rule, opens no incident, counts in no report, and ends by itself.

The command waits for the deliveries and escalations that are due within --for, and lists them as
"banyan explain alert" does. The exit code is 1 if there was no delivery, and 5 if that is unknown
or a node did not answer. You need the right operate on the device.`,
		Example:           "  banyan drill /devices/pump\n  banyan drill /sites/berlin/devices/pump --for 20m",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()

			id, err := startDrill(ctx, c, client, path, length, cutOff)
			if err != nil {
				return err
			}
			c.Note("Started %s, which ends in %s. Waiting for its deliveries.", cli.Clean(id), length)
			explained, err := awaitDrill(cmd.Context(), client, id)
			if err != nil {
				return err
			}
			return reportDrill(c, explained)
		},
	}
	cmd.Flags().DurationVar(&length, "for", 2*time.Minute, "how long the drill lasts, 10s to 4h")
	cmd.Flags().BoolVar(&cutOff, "cut-off", false, "suppose that the device's site is cut off: use only its own routes, also those on standby")
	return cmd
}

func startDrill(ctx context.Context, c *cli.Invocation, client *cli.Client, path model.Path, length time.Duration, cutOff bool) (string, error) {
	if _, err := client.Describe(ctx, path); err != nil {
		return "", err
	}
	nodes, err := checkNodes(ctx, c, client, path)
	if err != nil {
		return "", err
	}
	if len(nodes) != 1 || nodes[0].path == "" {
		return "", invalid.Input("name one device, like /devices/pump", "a drill needs a device")
	}

	given := cli.Texts("for", length.String())
	if cutOff {
		given["cut_off"] = "true"
	}
	answer, err := nodes[0].call(ctx, client, "drill", given)
	if model.KindOf(err) == model.KindNotFound {
		return "", &model.Error{Kind: model.KindUnsupported, Detail: "the device's node offers no drills", Remedy: "let it export the functions of its /checks"}
	}
	if warning := cli.Result(answer, "warning"); warning != "" {
		c.Note("Warning: %s.", cli.Clean(warning))
	}
	return cli.Result(answer, "id"), err
}

// awaitDrill polls a drill's explanation, and returns it once no more deliveries are due.
func awaitDrill(ctx context.Context, client *cli.Client, id string) (*apiv1.ExplainAlertResponse, error) {
	wasSettled := false // it must be settled twice, since a tier's routes pick up the alert a moment late
	for began := time.Now(); ; {
		attempt, stop := client.Bound(ctx)
		e, err := cli.Ask(attempt, client, "drill", model.Address{}, client.Alerts.ExplainAlert, &apiv1.ExplainAlertRequest{Id: id})
		stop()

		switch missing := model.KindOf(err) == model.KindNotFound; {
		case missing && time.Since(began) > drillArrivalTimeout:
			return nil, &model.Error{
				Kind: model.KindConflict, Detail: "the drill is running, but cannot be seen at this node",
				Remedy: "the exports and your rules must include the device's alerts, and all members of a cluster must be upgraded",
			}
		case missing:
		case err != nil, e.GetClosed(), wasSettled && drillSettled(e):
			return e, err
		default:
			wasSettled = drillSettled(e)
		}
		if !backoff.Sleep(ctx, min(time.Second+time.Since(began)/20, 10*time.Second)) {
			return nil, ctx.Err()
		}
	}
}

// drillSettled reports whether no route has a delivery pending or planned, other than reminders.
func drillSettled(e *apiv1.ExplainAlertResponse) bool {
	due := func(step *apiv1.AlertNextStep) bool { return step.GetEvent() != "reminder" }
	waits := func(d *apiv1.AlertDelivery) bool { return d.GetOutcome() == "queued" || d.GetOutcome() == "retrying" }
	return !slices.ContainsFunc(e.GetRoutes(), func(r *apiv1.AlertRouting) bool {
		return r.GetState() == "pending" || slices.ContainsFunc(r.GetNext(), due) || slices.ContainsFunc(r.GetDeliveries(), waits)
	})
}

func reportDrill(c *cli.Invocation, e *apiv1.ExplainAlertResponse) error {
	if err := printAlertExplanation(c, e); err != nil {
		return err
	}
	if err := incompleteExplanation("drill", e); err != nil {
		return err
	}

	switch {
	case slices.ContainsFunc(e.GetRoutes(), func(r *apiv1.AlertRouting) bool { return r.GetState() == "notified" }):
		return nil
	case len(e.GetGaps()) > 0:
		return &model.Error{
			Kind: model.KindUnavailable, Detail: "it is unknown whether the drill has reached anybody, because you cannot see all routes",
			Remedy: "ask those who should have got it, or run the drill as an administrator",
		}
	}
	return model.Errorf(model.KindConflict, "the drill has reached nobody through this node or those below it")
}
