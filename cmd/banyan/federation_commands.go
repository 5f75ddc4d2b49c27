package main

import "github.com/spf13/cobra"

// federationCommands returns the top-level commands of this package.
func federationCommands(c *Invocation) []*cobra.Command {
	return InGroup(GroupAccess,
		newLinks(c), newInvite(c), newJoin(c), newInvitations(c), newNodes(c),
		newExports(c), newMounts(c), newFleet(c), newRehearse(c),
	)
}
