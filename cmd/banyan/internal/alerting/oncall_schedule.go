package alerting

import (
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// rotaPath takes the path of a rota, or the name of one of this node.
func rotaPath(cmd *cobra.Command, text string) (model.Path, error) {
	if !strings.HasPrefix(text, "/") {
		text = rotasPath.String() + "/" + text
	}
	return cli.ParsePath(cmd, []string{text})
}

func addPeriodFlags(cmd *cobra.Command) {
	cmd.Flags().String("from", "", "start `TIME`: '2030-01-07 09:00' in the rota's time zone, or RFC 3339 (default now)")
	cmd.Flags().String("until", "", "end `TIME`, written like --from")
	cmd.Flags().String("for", "", "`DURATION` instead of --until, like 12h or 3d")
	cmd.MarkFlagsMutuallyExclusive("until", "for")
}

// callRota calls a function of a rota with pairs of names and texts, and with the period flags.
func callRota(c *cli.Invocation, cmd *cobra.Command, rota, function string, pairs ...string) (*apiv1.CallResponse, error) {
	path, err := rotaPath(cmd, rota)
	if err != nil {
		return nil, err
	}
	given := cli.Texts(pairs...)
	for _, name := range []string{"from", "until", "for"} {
		if cmd.Flags().Changed(name) {
			given[name] = cmd.Flag(name).Value.String()
		}
	}

	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return nil, err
	}
	defer stop()
	return client.Call(ctx, model.Address{Path: path, Name: function}, cli.Named{Texts: given})
}

// printSchedule prints one table of the function schedule, with the times in the rota's zone.
func printSchedule(c *cli.Invocation, cmd *cobra.Command, rota, name string) error {
	answer, err := callRota(c, cmd, rota, "schedule")
	if err != nil {
		return err
	}
	zone, err := time.LoadLocation(cli.Result(answer, "timezone"))
	if err != nil {
		zone = time.UTC // each time names its zone
	}

	rows, t := cli.TableOf(answer, name), &cli.Table{}
	t.Add(strings.Fields(strings.ToUpper(strings.Join(rows.Names, " ")))...)
	var items []map[string]string
	for row := range rows.Rows {
		item, cells := map[string]string{}, []string{}
		for i, column := range rows.Names {
			text := rows.Cell(row, column)
			item[column] = text
			if at, err := time.Parse(time.RFC3339, text); err == nil && rows.Types[i] == model.TypeTime.String() {
				item[column] = at.In(zone).Format(time.RFC3339)
				text = at.In(zone).Format("Mon 2006-01-02 15:04 MST")
			}
			cells = append(cells, cli.OrDash(text))
		}
		t.Add(cells...)
		items = append(items, item)
	}
	return printTableOrLines(c, t, items)
}

func newOnCallSchedule(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use: "schedule ROTA", Short: "List the shifts and gaps of a rota",
		Long:    "List the shifts of a rota, by default for 14 days. Nobody is on call during those with a problem.",
		Example: "  banyan oncall schedule ops\n  banyan oncall schedule /sites/berlin/rotas/ops --from 2030-12-20 --for 3w",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: c.CompleteChild(rotasPath),
		RunE: func(cmd *cobra.Command, args []string) error { return printSchedule(c, cmd, args[0], "shifts") },
	}
	addPeriodFlags(cmd)
	return cmd
}

func newOnCallOverrides(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{Use: "overrides", Short: "List, add and remove the overrides of a rota"}
	cmd.AddCommand(newOverrideAdd(c), &cobra.Command{
		Use: "list ROTA", Short: "List the overrides of a rota",
		Long:    "List the overrides that have not ended. Where two overlap, the later in the list wins.",
		Example: "  banyan oncall overrides list ops",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: c.CompleteChild(rotasPath),
		RunE: func(cmd *cobra.Command, args []string) error { return printSchedule(c, cmd, args[0], "overrides") },
	}, &cobra.Command{
		Use: "remove ROTA ID", Short: "Remove an override",
		Long:    "Remove an override, also one that has begun. It needs the right to operate the rota.",
		Example: "  banyan oncall overrides remove ops k3v7q2ma",
		Args:    cobra.ExactArgs(2), ValidArgsFunction: c.CompleteChild(rotasPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := callRota(c, cmd, args[0], "remove_override", "id", args[1]); err != nil {
				return err
			}
			return c.PrintDone("removed the override "+args[1], cli.DoneJSON{Mirrored: true})
		},
	})
	return cmd
}

func newOverrideAdd(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use: "add ROTA USER", Short: "Put a user on call for a period",
		Long:    "Put a user of the rota's node on call, and print the override's ID. It needs the right to operate\nthe rota.",
		Example: "  banyan oncall overrides add ops bob --for 4h\n  banyan oncall overrides add ops bob --from '2030-01-11 18:00' --until '2030-01-14 09:00'",
		Args:    cobra.ExactArgs(2), ValidArgsFunction: c.CompleteChild(rotasPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			answer, err := callRota(c, cmd, args[0], "add_override", "user", args[1])
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintJSON(map[string]string{"id": cli.Result(answer, "id")})
			}
			return c.Printf("%s\n", cli.Clean(cli.Result(answer, "id")))
		},
	}
	addPeriodFlags(cmd)
	return cmd
}
