package main

import "github.com/spf13/cobra"

// alertingCommands returns the top-level commands of this package.
func alertingCommands(c *Invocation) []*cobra.Command {
	return InGroup(GroupTree,
		newStatus(c), newAlerts(c), newMaintenance(c),
		newChecks(c), newRoutes(c), newOnCall(c),
	)
}
