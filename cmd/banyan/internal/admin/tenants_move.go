package admin

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/backoff"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// movePoll is how often the command asks how far a move is.
const movePoll = 500 * time.Millisecond

type tenantMoveJSON struct {
	DryRun     bool                 `json:"dry_run,omitempty"`
	Home       string               `json:"home,omitempty"`
	References []rest.MoveReference `json:"references"`
}

func newTenantMove(c *cli.Invocation) *cobra.Command {
	var worker string
	var sameAddresses, force, dryRun, cancel, noWait bool
	cmd := &cobra.Command{
		Use:   "move NAME",
		Short: "Move a tenant to another worker",
		Long: `Move a tenant with its settings, secrets, history, events, alerts and probes, and rewrite the
settings of this node that name its home. Each of the two workers reloads once. The front node
carries the move out, so it goes on if this command is interrupted.`,
		Example: "  banyan tenants move acme --worker w2 --dry-run\n  banyan tenants move acme --worker w2",
		Args:    cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&worker, "worker", "", "worker to move it to")
	flags.BoolVar(&sameAddresses, "same-addresses", false, "confirm that the private addresses on its allow-list are the same equipment at that worker")
	flags.BoolVar(&force, "force", false, "begin although a probe has not shown that it reaches that worker or the old one has settings for the tenant, or give up an unreachable target")
	flags.BoolVar(&dryRun, "dry-run", false, "only check the move, and list the settings that would change")
	flags.BoolVar(&noWait, "no-wait", false, "return once the move has begun")
	flags.BoolVar(&cancel, "cancel", false, "end a move before the other worker starts the tenant")
	cmd.MarkFlagsOneRequired("worker", "cancel")
	cmd.MarkFlagsMutuallyExclusive("worker", "cancel")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "cancel")

	return onTenant(c, cmd, func(ctx context.Context, client *cli.Client, tenant model.Path, _ []string) error {
		function := model.Address{Path: tenant, Name: "move"}
		given := cli.Named{Texts: cli.Texts("worker", worker, "same_addresses", strconv.FormatBool(sameAddresses),
			"force", strconv.FormatBool(force), "dry_run", strconv.FormatBool(dryRun))}
		if cancel {
			function.Name, given = "cancel_move", cli.Named{}
		}
		answer, err := client.Call(ctx, function, given)
		if err != nil {
			return err
		}

		done := tenantMoveJSON{DryRun: dryRun, References: cli.ReferencesIn(answer)}
		if !c.JSON {
			if err := c.PrintReferences(done.References); err != nil {
				return err
			}
		}
		summary := "the move of " + tenant.Base() + " goes on; `banyan tenants` shows its state"
		if dryRun {
			summary = tenant.Base() + " can move to " + worker + "; nothing was changed"
		} else if !noWait {
			if done.Home, err = awaitMove(cmd.Context(), c, client, tenant, worker); err != nil {
				return err
			}
			summary = tenant.Base() + " is at " + done.Home
		}
		if c.JSON {
			return c.PrintJSON(done)
		}
		return c.Printf("%s\n", cli.Clean(summary))
	})
}

// awaitMove reports the steps of a move until it has ended, and returns the tenant's home. It fails if the
// tenant is then not on the worker, unless that is empty. The timeout applies to each request.
func awaitMove(ctx context.Context, c *cli.Invocation, client *cli.Client, tenant model.Path, worker string) (home string, err error) {
	for reported := ""; backoff.Sleep(ctx, movePoll); {
		info, err := cli.AskPage(ctx, client, "get", model.Address{Path: tenant}, client.Trees.Describe, &apiv1.DescribeRequest{Path: tenant.String()})
		if kind := model.KindOf(err); kind == model.KindUnavailable || kind == model.KindTimeout { // the front node goes on when it is back
			continue
		}
		if err != nil {
			return "", err
		}
		text := func(name string) string {
			reading, _ := cli.ReadingOf(info, name)
			return reading.GetValue().GetStringValue()
		}

		switch {
		case text("state") == "": // the front node has just started
		case text("moving_to") != "" && text("detail") != reported:
			reported = text("detail")
			c.Note("Moving %s.", cli.Clean(reported))
		case text("moving_to") != "":
		case worker != "" && text("worker") != worker:
			return "", fmt.Errorf("the move was canceled, and %s is still on %s: the front node's log says why", tenant.Base(), cli.Clean(text("worker")))
		default:
			return "/workers/" + text("worker") + tenant.String(), nil
		}
	}
	return "", ctx.Err()
}
