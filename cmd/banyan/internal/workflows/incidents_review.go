package workflows

import (
	"net/url"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newIncidentsReview(c *cli.Invocation) *cobra.Command {
	var output cli.ReportOutput
	var timezone string
	cmd := &cobra.Command{
		Use:   "review ID",
		Short: "Make the review of an incident",
		Long: `Make the review of an incident, with your own rights: the times to acknowledge, mitigate and
resolve, the alerts, the procedure and the timeline. Files also have charts of the alerts'
variables, except CSV, which has only the timeline.` + cli.ReportOutputHelp,
		Example: "  banyan incidents review 7f3a --output review.pdf --timezone Europe/Berlin",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "" {
				return cli.Usagef(cmd, "the incident's ID is empty")
			}
			return c.RunReport(cmd, "/api/v1/incidents/"+url.PathEscape(args[0])+"/review", url.Values{"timezone": {timezone}}, output)
		},
	}
	output.AddFlags(cmd)
	cmd.Flags().StringVar(&timezone, "timezone", "", "show times in this `ZONE`, like Europe/Berlin (default the node's)")
	return cmd
}
