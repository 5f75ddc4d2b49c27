package main

import "github.com/spf13/cobra"

// collectionCommands returns the top-level commands of this package.
func collectionCommands(c *Invocation) []*cobra.Command {
	return InGroup(GroupTree, newDiscover(c), newProfiles(c), newNeighbours(c), newPorts(c), newImport(c))
}
