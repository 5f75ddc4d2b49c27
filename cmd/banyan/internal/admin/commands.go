// Package admin has the commands that create, run, check, back up and restore a node, and those for
// clusters, tenants, retiring a site, the demo and test networks. It does not own what a node does,
// nor the steps of creating one, which package setup has.
//
// It imports server, so its tests are in cmd/banyan, which links a node anyway. The names that it
// exports beside Commands and WithProgram are for those tests.
package admin

import (
	"slices"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"

	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands(c *cli.Invocation) []*cobra.Command {
	return slices.Concat(
		cli.InGroup(cli.GroupTree, newHandover(c)),
		cli.InGroup(cli.GroupAccess, newRetire(c), newTenants(c)),
		cli.InGroup(cli.GroupNodes,
			newInit(c), newServe(c), NewSetup(c, setup.Systemd), newBootstrap(c), newCluster(c),
			newDoctor(c), newPprof(c), newIdentity(c),
			newBackup(c), newRestore(c), newRecovery(c), newRecover(c),
			newDemo(c), newTopology(c),
		),
	)
}
