package events

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newEventsGaps(c *cli.Invocation) *cobra.Command {
	var log string
	cmd := &cobra.Command{
		Use:   "gaps",
		Short: "List lost events",
		Long: `List ranges of events that will never be replicated here, because an outage outlasted the
retention on their node, and ranges whose files on this node are missing or damaged. The
totals include events below the replicated severity. CRITICAL, ERROR and WARNING are empty if
the severities are unknown. AFTER and BEFORE are the times at which the node stored the events
on either side of the gap.

It also lists the time that a restore has lost, and the times in which a receiver of syslog,
traps or flows was not listening. Nobody can count those events. To stop reporting them, and
files that you have deleted on purpose, run "banyan call /events:discard_lost".`,
		Example: "  banyan events gaps",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return listOfLog(c, cmd, log, "gaps", "gaps", "nothing is lost at this node; a search names the gaps of mounted nodes", "node", "mount", "events", "critical", "error", "warning", "after", "before", "reason", "receiver")
		},
	}
	addLogFlag(cmd, &log)
	return cmd
}
