package access

import (
	"context"
	"strconv"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newUsersHeld(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "held",
		Short: "List the users and tokens that are held since a restore",
		Long: `List the users and tokens that "banyan restore --credentials hold" has held. A held user cannot
sign in, and a held token only delivers readings and events.`,
		Example: "  banyan users held",
		Args:    cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			answer, err := client.System(ctx, "held", nil)
			if err != nil {
				return err
			}
			rows := cli.TableOf(answer, "held")
			if c.JSON {
				return c.PrintRows(&rows)
			}
			t := &cli.Table{}
			t.Add("HELD", "KIND", "LABEL")
			for i := range rows.Rows {
				t.Add(rows.Cell(i, "path"), rows.Cell(i, "kind"), rows.Cell(i, "label"))
			}
			return t.Write(c.Out)
		}),
	}
}

func newUsersRelease(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "release PATH|all",
		Short: "Release a user or token that is held since a restore",
		Long: `Let a user or a token that "banyan users held" lists work again, or all of them. A user's tokens
are released separately. First remove those that were revoked after the backup.`,
		Example: "  banyan users release /users/alice\n  banyan users release all",
		Args:    cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			answer, err := client.System(ctx, "release_held", cli.Texts("what", args[0]))
			if err != nil {
				return err
			}
			released, _ := strconv.Atoi(cli.Result(answer, "released")) // the node sends a number
			if c.JSON {
				return c.PrintJSON(map[string]int{"released": released})
			}
			return c.Printf("released %d\n", released)
		}),
	}
}
