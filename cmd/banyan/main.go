// Command banyan runs a node, and is the command-line client for users and scripts.
//
// It assembles the commands, and owns the
// top-level help, the version and the man pages. It does not own what the commands do: they call
// the public API, so that no feature exists on the command line only.
package main

import (
	"context"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"
)

func main() {
	ctx, stop := UntilSignal(&ExposedKeys)
	code := run(WithProgram(ctx), os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run executes one command line and returns the exit code of the process.
func run(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
	c := NewInvocation(ctx, version, in, out, errs)
	root := newRoot(c)
	root.SetArgs(args)
	root.SetIn(in)
	root.SetOut(out)
	root.SetErr(errs)
	return c.Execute(ctx, root)
}

const rootHelp = `banyan is a federated monitoring and control server, and the client for it. Each node owns
part of one context tree and exports subtrees to the nodes above it. PATH names a context
(/sites/berlin/plc-7); PATH:NAME names one of its settings, variables or functions.

Choosing a node:
  --profile NAME          a node you logged in to with "banyan login" (default "default")
  --net DIR --node NAME   a node of the network that "banyan topology up" created in DIR

Exit codes:
  0  success
  1  failure
  2  invalid command line
  3  access denied, or not logged in
  4  not found, or not visible to you
  5  node unreachable or --timeout exceeded; the request may have been executed
  6  with --until: the request is queued and has not finished yet

Environment:
  BANYAN_NET, BANYAN_NODE, BANYAN_USER, BANYAN_PROFILE   defaults for the matching flags
  BANYAN_CONFIG                                          profile folder (default ~/.config/banyan)`

const rootExample = `  banyan demo
  banyan --net D --node hq tree
  banyan --net D --node hq get /regions/north/sites/berlin/devices/local:cpu_percent
  banyan login https://hq.example:8443 --ca ca.pem --name alice
  banyan set /devices/local:poll_interval 2s`

// newRoot assembles the command tree. Help lists the commands of a group by name, whatever their
// order here.
func newRoot(c *Invocation) *cobra.Command {
	var showVersion bool
	root := &cobra.Command{
		Use:     "banyan",
		Short:   "Federated monitoring and control server",
		Long:    rootHelp,
		Example: rootExample,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if showVersion {
				return newVersion(c).RunE(cmd, args)
			}
			return cmd.Help()
		},
		SilenceUsage:      true, // a failed command shows its error, not a page of flags
		SilenceErrors:     true, // Execute prints the error, once, in one form
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
	}
	root.Flags().BoolVar(&showVersion, "version", false, "print the version")
	c.AddFlags(root)
	root.AddGroup(
		&cobra.Group{ID: GroupTree, Title: "Contexts, devices and events:"}, &cobra.Group{ID: GroupAccess, Title: "Federation and access control:"},
		&cobra.Group{ID: GroupNodes, Title: "Nodes and networks:"},
	)
	root.SetHelpCommandGroupID(GroupNodes)

	root.AddCommand(slices.Concat(
		contextsCommands(c),
		accessCommands(c, ExplainAlert(c), ExplainLink(c)),
		eventsCommands(c),
		federationCommands(c),
		timeseriesCommands(c),
		collectionCommands(c),
		alertingCommands(c),
		reportingCommands(c),
		workflowsCommands(c),
		adminCommands(c),
		InGroup(GroupNodes, newVersion(c), NewCompletion(), newMan()),
	)...)
	ExplainArguments(root)
	AcceptDays(root)
	return root
}
