// Package access has the commands for users, tokens, logins and sessions, the audit log, and
// "banyan explain". It does not decide access, which the node does, and does not own the format of
// profiles, which package cli has.
package access

import (
	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

// Commands returns the top-level commands of this package. explain lists the subcommands that
// other packages add to "banyan explain".
func Commands(c *cli.Invocation, explain ...*cobra.Command) []*cobra.Command {
	return cli.InGroup(cli.GroupAccess,
		newUsers(c), newTokens(c), newLogin(c), newLogout(c), newPasswd(c), newTotp(c),
		newWho(c), newSessions(c), newExplain(c, explain), newAudit(c),
	)
}
