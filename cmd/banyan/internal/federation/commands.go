// Package federation has the commands for links and invitations, exports and mounts, network fault
// injection, tunnels, and the settings of a fleet. It does not speak the link protocol, and does not
// own backups or retiring a site, which package admin has.
package federation

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package.
func Commands(c *cli.Invocation) []*cobra.Command {
	return cli.InGroup(cli.GroupAccess,
		newLinks(c), newInvite(c), newJoin(c), newInvitations(c), newProbes(c), newNodes(c),
		newExports(c), newMounts(c), newFleet(c), newRehearse(c), newTunnel(c), newTunnels(c),
	)
}
