// Package contexts has the commands that work on any context: reading, finding, watching, changing
// and moving it, queued requests, settings files and undo. It does not own the commands for a particular
// kind of context, nor the format of settings files, which package settingsfile has.
//
// Plan, Apply and ApplyFlags are exported for a test in cmd/banyan, which needs a real node.
package contexts

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands(c *cli.Invocation) []*cobra.Command {
	return cli.InGroup(cli.GroupTree,
		newTree(c), newLs(c), newGet(c), newFreshness(c), newWatch(c), newFind(c), newDevices(c), newKinds(c),
		newSet(c), newCall(c), newCreate(c), newRemove(c), newMove(c), newMoves(c), newPosition(c), newTags(c),
		newRequests(c), newExport(c), newDiff(c), newApply(c), newChanges(c), newUndo(c),
	)
}
