package main

import (
	"slices"

	"banyan/cmd/banyan/internal/setup"

	"github.com/spf13/cobra"
)

// adminCommands returns the top-level commands of this package.
func adminCommands(c *Invocation) []*cobra.Command {
	return slices.Concat(
		InGroup(GroupTree, newHandover(c)),
		InGroup(GroupAccess, newRetire(c), newTenants(c)),
		InGroup(GroupNodes,
			newInit(c), newServe(c), NewSetup(c, setup.Systemd), newBootstrap(c), newCluster(c),
			newDoctor(c), newPprof(c), newIdentity(c),
			newBackup(c), newRestore(c), newRecovery(c), newRecover(c),
			newDemo(c), newTopology(c),
		),
	)
}
