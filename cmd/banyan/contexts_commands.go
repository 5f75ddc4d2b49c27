package main

import "github.com/spf13/cobra"

// contextsCommands returns the top-level commands of this package.
func contextsCommands(c *Invocation) []*cobra.Command {
	return InGroup(GroupTree,
		newTree(c), newLs(c), newGet(c), newFreshness(c), newWatch(c), newFind(c), newKinds(c),
		newSet(c), newCall(c), newCreate(c), newRemove(c), newMove(c), newPosition(c), newTags(c),
		newRequests(c), newExport(c), newDiff(c), newApply(c),
	)
}
