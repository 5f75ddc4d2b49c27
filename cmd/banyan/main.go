// Command banyan runs a node, and is the command-line client for users and scripts.
//
// It owns the names and flags of commands, the output of results and errors, and exit codes. It does
// not own what the commands do: they call the public API, so that no feature exists on the command
// line only.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"banyan/cmd/banyan/internal/setup"
)

func main() {
	ctx, stop := untilSignal(&exposed)
	code := run(withProgram(ctx), os.Args[1:], os.Stdin, os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// cli is one invocation: the global flags, and the standard streams.
type cli struct {
	in      io.Reader
	out     io.Writer // results only, so that they can be piped
	errs    io.Writer // errors, explanations and questions
	began   time.Time // --timeout counts from here
	parsed  bool      // flags and arguments are valid; any earlier error is a usage error
	net     string
	node    string
	user    string
	profile string
	json    bool
	sort    string        // the column of --sort, after a minus if it is reversed
	timeout time.Duration // 0: none
}

// run executes one command line and returns the exit code of the process.
func run(ctx context.Context, args []string, in io.Reader, out, errs io.Writer) int {
	c := &cli{in: &input{ctx: ctx, from: in}, out: out, errs: errs, began: time.Now()}
	root := newRoot(c)
	root.SetArgs(args)
	root.SetIn(in)
	root.SetOut(out)
	root.SetErr(errs)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return exitOK
	}
	if !c.parsed {
		err = usageError{err.Error(), cmd.CommandPath()}
	}
	if ended, is := err.(endedWith); is { //nolint:errorlint // commands return it bare
		if ended.err != nil {
			report(errs, ended.err)
		}
		return ended.code
	}
	return report(errs, err)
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

// newRoot assembles the command tree. Each command is a function of its own that returns a *cobra.Command, in a file named for it.
func newRoot(c *cli) *cobra.Command {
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
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
			if c.timeout < 0 {
				return fmt.Errorf("--timeout %s is negative", c.timeout)
			}
			c.parsed = true
			if cmd.Flags().Changed("profile") && !cmd.Flags().Changed("net") {
				c.net, c.node, c.user = "", "", "" // an explicit flag overrides the environment
			}
			return nil
		},
		SilenceUsage:      true, // a failed command shows its error, not a page of flags
		SilenceErrors:     true, // run prints the error, once, in one form
		CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
	}
	root.Flags().BoolVar(&showVersion, "version", false, "print the version")
	flags := root.PersistentFlags()
	flags.StringVar(&c.net, "net", os.Getenv("BANYAN_NET"), "network `DIR` created by banyan topology up")
	flags.StringVar(&c.node, "node", os.Getenv("BANYAN_NODE"), "`NAME` of the node in that network to connect to")
	flags.StringVar(&c.user, "user", os.Getenv("BANYAN_USER"), "`NAME` of the user to act as on that node (default admin)")
	flags.StringVar(&c.profile, "profile", os.Getenv("BANYAN_PROFILE"), "`NAME` of a profile created by banyan login (default \"default\")")
	flags.BoolVar(&c.json, "json", false, "print JSON: one object, or one object per line")
	flags.DurationVar(&c.timeout, "timeout", 30*time.Second, "time to wait for a response; 0 waits indefinitely")
	for _, name := range []string{"net", "node", "user", "profile"} {
		flags.Lookup(name).DefValue = "" // help shows the built-in default, not the environment's value
	}
	root.SetFlagErrorFunc(explainFlag)
	c.completeFlags(root)
	root.AddGroup(
		&cobra.Group{ID: groupTree, Title: "Contexts, devices and events:"}, &cobra.Group{ID: groupPeople, Title: "Federation and access control:"},
		&cobra.Group{ID: groupNodes, Title: "Nodes and networks:"},
	)
	root.SetHelpCommandGroupID(groupNodes)
	add := func(group string, commands ...*cobra.Command) {
		for _, command := range commands {
			command.GroupID = group
			root.AddCommand(command)
		}
	}
	add(groupTree, newTree(c), newLs(c), newGet(c), newFreshness(c), newSet(c), newCall(c), newCreate(c), newRemove(c), newWatch(c), newEvents(c), newQuarantine(c), newRules(c), newProcessors(c), newRequests(c), newDiscover(c), newProfiles(c))
	add(groupTree, newStatus(c), newAlerts(c), newIncidents(c), newMaintenance(c), newChecks(c), newRoutes(c), newOnCall(c))
	add(groupTree, newFind(c), newKinds(c), newMove(c), newHandover(c), newPosition(c), newTags(c))
	add(groupTree, newHistory(c), newQuery(c))
	add(groupTree, newTable(c), newReport(c))
	add(groupTree, newNeighbours(c))
	add(groupTree, newPorts(c))
	add(groupTree, newQueue(c))
	add(groupTree, newTasks(c))
	add(groupTree, newExport(c), newDiff(c), newApply(c), newImport(c))
	add(groupPeople, newLinks(c), newInvite(c), newJoin(c), newInvitations(c), newNodes(c), newExports(c), newMounts(c), newRetire(c), newUsers(c), newTokens(c), newLogin(c), newLogout(c))
	add(groupPeople, newPasswd(c), newTotp(c))
	add(groupPeople, newFleet(c))
	add(groupPeople, newTenants(c))
	add(groupPeople, newDisplays(c))
	add(groupPeople, newWho(c), newSessions(c), newExplain(c), newRehearse(c), newAudit(c))
	add(groupNodes, newDemo(c), newTopology(c), newInit(c), newServe(c), newCluster(c), newDoctor(c), newPprof(c), newIdentity(c), newBackup(c), newRestore(c), newRecovery(c), newRecover(c), newVersion(c), newCompletion())
	add(groupNodes, newSetup(c, setup.Systemd), newBootstrap(c), newMan())
	explainArguments(root)
	acceptDays(root)
	return root
}

const (
	groupTree   = "tree"
	groupPeople = "people"
	groupNodes  = "nodes"
)
