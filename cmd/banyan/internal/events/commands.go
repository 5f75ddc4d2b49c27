// Package events has the commands that search, count, follow and append events, and those for the
// quarantine, processors and correlation rules. It does not store or process events; the node does.
package events

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands(c *cli.Invocation) []*cobra.Command {
	return cli.InGroup(cli.GroupTree, newEvents(c), newQuarantine(c), newRules(c), newProcessors(c))
}
