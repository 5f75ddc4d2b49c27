// Package timeseries has the commands that read, import and delete history, and run PromQL queries.
// It does not parse the files that are imported, which package historyfile does.
package timeseries

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands(c *cli.Invocation) []*cobra.Command {
	return cli.InGroup(cli.GroupTree, newHistory(c), newQuery(c))
}
