// Command banyan runs a node, and is the command-line client for users and scripts.
//
// It assembles the commands, which are below internal in one package for each group, and owns the
// top-level help, the version and the man pages. It does not own what the commands do: they call
// the public API, so that no feature exists on the command line only.
package main

import (
	"context"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	_ "banyan" // the manual that a node serves
	"banyan/cmd/banyan/internal/access"
	"banyan/cmd/banyan/internal/admin"
	"banyan/cmd/banyan/internal/alerting"
	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/collection"
	"banyan/cmd/banyan/internal/contexts"
	"banyan/cmd/banyan/internal/events"
	"banyan/cmd/banyan/internal/federation"
	"banyan/cmd/banyan/internal/reporting"
	"banyan/cmd/banyan/internal/timeseries"
	"banyan/cmd/banyan/internal/workflows"
)

func main() {
	ctx, stop := cli.UntilSignal(&cli.ExposedKeys)
	code := run(admin.WithProgram(ctx), os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// run executes one command line and returns the exit code of the process.
func run(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
	c := cli.NewInvocation(ctx, version, in, out, errs)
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

The manual:
  Every node serves it at /help, such as https://127.0.0.1:8443/help. It needs no login.
  Packages also install it in /usr/share/doc/banyan/docs. In the source tree it is in docs/.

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
func newRoot(c *cli.Invocation) *cobra.Command {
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
		&cobra.Group{ID: cli.GroupTree, Title: "Contexts, devices and events:"}, &cobra.Group{ID: cli.GroupAccess, Title: "Federation and access control:"},
		&cobra.Group{ID: cli.GroupNodes, Title: "Nodes and networks:"},
	)
	root.SetHelpCommandGroupID(cli.GroupNodes)

	root.AddCommand(slices.Concat(
		contexts.Commands(c),
		access.Commands(c, alerting.ExplainAlert(c), federation.ExplainLink(c)),
		events.Commands(c),
		federation.Commands(c),
		timeseries.Commands(c),
		collection.Commands(c),
		alerting.Commands(c),
		reporting.Commands(c),
		workflows.Commands(c),
		admin.Commands(c),
		cli.InGroup(cli.GroupNodes, newVersion(c), cli.NewCompletion(), newMan()),
	)...)
	cli.ExplainArguments(root)
	cli.AcceptDays(root)
	return root
}
