package federation

import (
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newFleetPrune(c *cli.Invocation) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "prune NAME [SITE]",
		Short: "List or remove what an assignment no longer contains",
		Long: `List the contexts that an assignment has created and no longer contains: at all its sites, or at
the one with the path SITE. --yes removes them, with your own rights, and fails if any is left.
Nothing is removed that the assignment did not create, or that another assignment contains.`,
		Example: "  banyan fleet prune base\n  banyan fleet prune base /sites/berlin --yes",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := assignmentPath(cmd, args)
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()

			site := strings.Join(args[1:], "")
			answer, err := client.Call(ctx, model.Address{Path: path, Name: "leftovers"}, cli.Named{Texts: cli.Texts("site", site)})
			if err == nil && yes {
				answer, err = client.Call(ctx, model.Address{Path: path, Name: "prune"}, cli.Named{Texts: cli.Texts("site", site, "digest", cli.Result(answer, "digest"))})
			}
			if err != nil {
				return err
			}
			return printLeftovers(c, answer, yes)
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "remove the contexts")
	return cmd
}

func printLeftovers(c *cli.Invocation, answer *apiv1.CallResponse, pruned bool) (err error) {
	rows := cli.TableOf(answer, "contexts")
	if c.JSON {
		err = c.PrintRows(&rows)
	} else {
		err = rows.Print("path", "kind", "outcome", "detail").Write(c.Out)
	}
	if err != nil {
		return err
	}

	counts := map[string]int{}
	for i := range rows.Rows {
		counts[rows.Cell(i, "outcome")]++
	}
	switch more, left := cli.Result(answer, "more"), len(rows.Rows)-counts["removed"]; {
	case len(rows.Rows) == 0:
		c.Note("Nothing is left over.")
	case pruned && more != "0":
		return model.Errorf(model.KindExhausted, "%s more did not fit in the list; run the command again", more)
	case pruned && left > 0:
		return model.Errorf(model.KindConflict, "%d of %d were not removed", left, len(rows.Rows))
	case more != "0":
		c.Note("%s more are listed once these are removed with --yes.", cli.Clean(more))
	case counts["removable"] > 0:
		c.Note("Nothing was removed. To remove them, add --yes.")
	}
	return nil
}
