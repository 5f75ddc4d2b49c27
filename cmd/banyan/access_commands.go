package main

import "github.com/spf13/cobra"

// accessCommands returns the top-level commands of this package. explain lists the subcommands that
// other packages add to "banyan explain".
func accessCommands(c *Invocation, explain ...*cobra.Command) []*cobra.Command {
	return InGroup(GroupAccess,
		newUsers(c), newTokens(c), newLogin(c), newLogout(c), newPasswd(c), newTotp(c),
		newWho(c), newSessions(c), newExplain(c, explain), newAudit(c),
	)
}
