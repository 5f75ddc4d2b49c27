package alerting

import (
	"cmp"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newAlertsTest(c *cli.Invocation) *cobra.Command {
	var since, until string
	cmd := &cobra.Command{
		Use:   "test DEFINITION [SETTING=VALUE...]",
		Short: "Replay an alert definition over recorded history",
		Long: `List the alerts that a definition would have raised and cleared in the past, with its delays,
hysteresis and baseline. Nothing is changed and nobody is notified. Settings given here replace
the stored ones for this run. To try a definition before it goes live, create it with
enabled=false. A long period may need a larger --timeout. If a node does not answer, the result
is incomplete and the exit code is 5.`,
		Example: `  banyan alerts test /alerts/hot --since 7d
  banyan alerts test /alerts/hot --since 7d 'when=value > 85' delay=5m
  banyan alerts test /alerts/unusual --since 30d tolerance=4 --json`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args[:1])
			if err != nil {
				return err
			}
			given := cli.Texts("changes", strings.ReplaceAll(strings.ReplaceAll(strings.Join(args[1:], "\x00"), "\n", " "), "\x00", "\n"))
			for _, flag := range [][3]string{{"since", since, "from"}, {"until", until, "until"}} {
				if flag[1] == "" {
					continue
				}
				if given[flag[2]], err = cli.PastTime(cmd, flag[0], flag[1]); err != nil {
					return err
				}
			}
			ctx, at, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := at.Call(ctx, model.Address{Path: path, Name: "test"}, cli.Named{Texts: given})
			if err != nil {
				return err
			}
			rows := cli.TableOf(answer, "alerts")
			if c.JSON {
				err = c.PrintRows(&rows)
			} else {
				err = rows.Print("raised", "cleared", "subject", "value").Write(c.Out)
			}
			c.Note("alerts: %d, series with data: %s", len(rows.Rows), cli.Result(answer, "series"))
			missing := ""
			for _, r := range answer.GetResults() {
				if r.GetName() == "missing" {
					missing = r.GetValue().GetStringValue()
				}
				for note := range strings.Lines(r.GetValue().GetStringValue()) {
					if r.GetName() == "notes" {
						c.Note("%s", cli.Clean(strings.TrimSpace(note)))
					}
				}
			}
			return cmp.Or(err, cli.Incomplete("alerts test", missing))
		},
	}
	cmd.Flags().StringVar(&since, "since", "", "start of the period: a duration ago such as 7d, or an RFC 3339 `TIME` (default a day before the end)")
	cmd.Flags().StringVar(&until, "until", "", "end of the period, as a duration ago or a `TIME` (default now)")
	return cmd
}
