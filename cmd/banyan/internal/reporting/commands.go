// Package reporting has the commands for tables, reports and wall displays. It does not compute or
// render reports; the node does.
package reporting

import (
	"slices"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands(c *cli.Invocation) []*cobra.Command {
	return slices.Concat(
		cli.InGroup(cli.GroupTree, newTable(c), newReport(c)),
		cli.InGroup(cli.GroupAccess, newDisplays(c)),
	)
}
