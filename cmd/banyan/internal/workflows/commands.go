// Package workflows has the commands for incidents, message queues and tasks. It does not run
// scripts or contact service desks; the node does.
package workflows

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands(c *cli.Invocation) []*cobra.Command {
	return cli.InGroup(cli.GroupTree, newIncidents(c), newQueue(c), newTasks(c))
}
