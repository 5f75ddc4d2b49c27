package main

import "github.com/spf13/cobra"

// eventsCommands returns the top-level commands of this package.
func eventsCommands(c *Invocation) []*cobra.Command {
	return InGroup(GroupTree, newEvents(c), newQuarantine(c), newRules(c), newProcessors(c))
}
