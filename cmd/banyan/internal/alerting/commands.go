// Package alerting has the commands for status, alerts, checks, maintenance windows, routes and
// on-call rotas. It does not evaluate alerts or send notifications; the node does.
package alerting

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands(c *cli.Invocation) []*cobra.Command {
	return cli.InGroup(cli.GroupTree,
		newStatus(c), newCoverage(c), newAlerts(c), newMaintenance(c),
		newChecks(c), newRoutes(c), newOnCall(c),
		newDrill(c),
	)
}
