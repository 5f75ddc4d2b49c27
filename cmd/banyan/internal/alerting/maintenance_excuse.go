package alerting

import (
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newMaintenanceExcuse(c *cli.Invocation) *cobra.Command {
	var from, until, comment string
	cmd := &cobra.Command{
		Use:   "excuse PATH... --from TIME --until TIME --comment TEXT",
		Short: "Count past time as maintenance in availability reports",
		Long: `Store a past window on the same nodes, and with the same rights, as "maintenance start". It
silences no alert. Reports that leave out maintenance show that the time was excused afterwards, by
whom, when and why.`,
		Example:           `  banyan maintenance excuse /sites/berlin --from 2026-11-03T18:00:00Z --until 2026-11-03T20:00:00Z --comment "agreed power cut"`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			start, startErr := model.ParseTime(from)
			end, endErr := model.ParseTime(until)
			switch {
			case startErr != nil, endErr != nil:
				return cli.Usagef(cmd, "give --from and --until, each like 2026-11-03T18:00:00Z")
			case end <= start, end.Std().After(time.Now()):
				return cli.Usagef(cmd, "--until must lie after --from, and in the past")
			case comment == "":
				return cli.Usagef(cmd, "give the reason with --comment")
			}
			return createWindows(c, cmd, args, from, end.Std(), comment)
		},
	}
	cmd.Flags().StringVar(&from, "from", "", "when the work began, as an RFC 3339 `TIME`")
	cmd.Flags().StringVar(&until, "until", "", "when it ended, as an RFC 3339 `TIME`")
	cmd.Flags().StringVar(&comment, "comment", "", "why the time is excused")
	return cmd
}
