package federation

import (
	"context"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newFleetResume(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "resume NAME",
		Short: "Resume the roll-out of a staged assignment that has paused or stopped",
		Long: `Go on with a staged assignment in spite of what has paused or stopped it, which "banyan fleet
status" shows. Sites that took the version back get it again, with a new trial. To correct the
version instead, assign it again.`,
		Example: "  banyan fleet resume base",
		Args:    cobra.ExactArgs(1),
		RunE: cli.ConnectedFor(c, assignmentPath, func(ctx context.Context, client *cli.Client, path model.Path) error {
			_, err := client.Call(ctx, model.Address{Path: path, Name: "resume"}, cli.Named{})
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(map[string]string{"resumed": path.String()})
			}
			return c.Printf("resumed the roll-out of %s\n", path)
		}),
	}
}

// rolloutOf returns the phase of an assignment's roll-out and its reason. They are empty unless it is staged.
func rolloutOf(ctx context.Context, client *cli.Client, path model.Path) (phase, reason string, err error) {
	info, err := client.Describe(ctx, path)
	if err != nil {
		return "", "", err
	}
	text := func(name string) string {
		reading, _ := cli.ReadingOf(info, name)
		return reading.GetValue().GetStringValue()
	}
	return text("rollout"), text("rollout_detail"), nil
}

func describeRollout(path model.Path, phase, reason string) string {
	name := path.String()
	if path.Parent() == fleetFolder {
		name = path.Base()
	}
	switch phase {
	case "paused", "stopped":
		return "The roll-out of " + name + " has " + phase + ": " + reason + ". Change the assignment, or run `banyan fleet resume " + name + "`."
	case "complete":
		return "The roll-out of " + name + " is complete."
	}
	return "The roll-out of " + name + " is " + phase + ": " + reason + "."
}
