package main

import (
	"slices"

	"github.com/spf13/cobra"
)

// reportingCommands returns the top-level commands of this package.
func reportingCommands(c *Invocation) []*cobra.Command {
	return slices.Concat(
		InGroup(GroupTree, newTable(c), newReport(c)),
		InGroup(GroupAccess, newDisplays(c)),
	)
}
