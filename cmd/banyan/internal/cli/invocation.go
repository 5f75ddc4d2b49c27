// Package cli is what the commands of banyan share: the global flags, profiles and the API client,
// the parsing of arguments, completion, output, and errors with their exit codes.
//
// It does not own the commands, apart from "banyan completion", and it does not import server, so
// that a package of commands can be tested without linking a node. Code that only one package of
// commands needs belongs there.
package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"
)

// Invocation is one run of the program: the global flags, and the standard streams.
type Invocation struct {
	Version string // of the program
	In      io.Reader
	Out     io.Writer // results only, so that they can be piped
	Errs    io.Writer // errors, explanations and questions
	Began   time.Time // --timeout counts from here
	parsed  bool      // flags and arguments are valid; any earlier error is a usage error
	Net     string
	Node    string
	User    string
	Profile string
	JSON    bool
	sort    string        // the column of --sort, after a minus if it is reversed
	Timeout time.Duration // 0: none
}

// NewInvocation starts an invocation. Reads from in end when ctx does.
func NewInvocation(ctx context.Context, version string, in io.Reader, out, errs io.Writer) *Invocation {
	return &Invocation{Version: version, In: &Input{ctx: ctx, from: in}, Out: out, Errs: errs, Began: time.Now()}
}

// AddFlags adds the global flags to the root command, and has them checked before any command runs.
func (c *Invocation) AddFlags(root *cobra.Command) {
	flags := root.PersistentFlags()
	flags.StringVar(&c.Net, "net", os.Getenv("BANYAN_NET"), "network `DIR` created by banyan topology up")
	flags.StringVar(&c.Node, "node", os.Getenv("BANYAN_NODE"), "`NAME` of the node in that network to connect to")
	flags.StringVar(&c.User, "user", os.Getenv("BANYAN_USER"), "`NAME` of the user to act as on that node (default admin)")
	flags.StringVar(&c.Profile, "profile", os.Getenv("BANYAN_PROFILE"), "`NAME` of a profile created by banyan login (default \"default\")")
	flags.BoolVar(&c.JSON, "json", false, "print JSON: one object, or one object per line")
	flags.DurationVar(&c.Timeout, "timeout", 30*time.Second, "time to wait for a response; 0 waits indefinitely")
	for _, name := range []string{"net", "node", "user", "profile"} {
		flags.Lookup(name).DefValue = "" // help shows the built-in default, not the environment's value
	}
	root.SetFlagErrorFunc(explainFlag)
	c.completeFlags(root)
	root.PersistentPreRunE = c.checkFlags
}

func (c *Invocation) checkFlags(cmd *cobra.Command, _ []string) error {
	if c.Timeout < 0 {
		return fmt.Errorf("--timeout %s is negative", c.Timeout)
	}
	c.parsed = true
	if cmd.Flags().Changed("profile") && !cmd.Flags().Changed("net") {
		c.Net, c.Node, c.User = "", "", "" // an explicit flag overrides the environment
	}
	return nil
}

// Execute runs the command that root's arguments name, prints its error, and returns the exit code.
func (c *Invocation) Execute(ctx context.Context, root *cobra.Command) int {
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil {
		return ExitOK
	}
	if !c.parsed {
		err = UsageError{err.Error(), cmd.CommandPath()}
	}
	if ended, is := err.(EndedWith); is { //nolint:errorlint // commands return it bare
		if ended.Err != nil {
			Report(c.Errs, ended.Err)
		}
		return ended.Code
	}
	return reportWithHint(c.Errs, err, hintFor(cmd, err))
}

// RestartTimeout restarts --timeout after the user has typed something.
func (c *Invocation) RestartTimeout(ctx context.Context, client *Client) (context.Context, func()) {
	if c.Timeout > 0 {
		client.Until = time.Now().Add(c.Timeout)
	}
	return client.Bound(ctx)
}
