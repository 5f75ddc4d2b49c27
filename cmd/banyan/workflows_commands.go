package main

import "github.com/spf13/cobra"

// workflowsCommands returns the top-level commands of this package.
func workflowsCommands(c *Invocation) []*cobra.Command {
	return InGroup(GroupTree, newIncidents(c), newQueue(c), newTasks(c))
}
