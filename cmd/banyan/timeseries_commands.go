package main

import "github.com/spf13/cobra"

// timeseriesCommands returns the top-level commands of this package.
func timeseriesCommands(c *Invocation) []*cobra.Command {
	return InGroup(GroupTree, newHistory(c), newQuery(c))
}
