package cli

import "github.com/spf13/cobra"

// The groups under which the top-level help lists commands.
const (
	GroupTree   = "tree"
	GroupAccess = "people"
	GroupNodes  = "nodes"
)

// InGroup puts top-level commands into a group of the help, and returns them.
func InGroup(group string, commands ...*cobra.Command) []*cobra.Command {
	for _, command := range commands {
		command.GroupID = group
	}
	return commands
}
