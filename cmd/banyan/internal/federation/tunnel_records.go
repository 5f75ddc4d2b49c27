package federation

import (
	"maps"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newTunnelRecords(c *cli.Invocation) *cobra.Command {
	var since, until, tenant string
	var asCSV bool
	cmd := &cobra.Command{
		Use:   "records [PATH]",
		Short: "List who has used tunnels, when, and for how many bytes",
		Long: `List the tunnels that this node's audit log has, oldest first. PATH limits them to the devices of a
site or a tenant. Refusals are in "banyan audit --operation tunnel". A tenant's administrator sees
the tunnels into the tenant's network.`,
		Example: "  banyan tunnels records /sites/berlin --since 30d --csv > berlin.csv",
		Args:    cobra.MaximumNArgs(1),
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		given := cli.Texts("path", append(args, "/")[0])
		for flag, text := range map[string]string{"since": since, "until": until} {
			if given[flag], err = cli.PastTime(cmd, flag, text); err != nil {
				return err
			}
		}
		maps.DeleteFunc(given, func(_, text string) bool { return text == "" })
		all, err := listTunnelRecords(c, cmd, tenant, given)
		switch {
		case err != nil:
			return err
		case c.JSON:
			return c.PrintRows(&all)
		case !asCSV:
			return all.Print("began", "ended", "user", "device", "port", "sent", "received", "reason", "cause").Write(c.Out)
		}

		rows := [][]string{all.Names}
		for i := range all.Rows {
			var row []string
			for _, name := range all.Names {
				row = append(row, all.Cell(i, name))
			}
			rows = append(rows, row)
		}
		return cli.WriteSheet(c.Out, rows)
	}
	cmd.Flags().StringVar(&since, "since", "", "only those that began since this time, or this long ago")
	cmd.Flags().StringVar(&until, "until", "", "only those that began before this time, or this long ago")
	cmd.Flags().StringVar(&tenant, "tenant", "", "list this tenant's own records, as its administrators see them")
	cmd.Flags().BoolVar(&asCSV, "csv", false, "print CSV")
	return cmd
}

func listTunnelRecords(c *cli.Invocation, cmd *cobra.Command, tenant string, given map[string]string) (all cli.ResultTable, err error) {
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return all, err
	}
	defer stop()
	for {
		answer, err := client.CallOfTenant(ctx, tenant, "/users", "tunnel_records", given)
		page := cli.TableOf(answer, "tunnels")
		all.Names = page.Names
		all.Types = page.Types
		all.Rows = append(all.Rows, page.Rows...)
		if given["after"] = cli.Result(answer, "next"); given["after"] == "" {
			return all, explainHiddenSystem(err)
		}
	}
}
