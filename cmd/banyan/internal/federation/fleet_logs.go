package federation

import (
	"context"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// followWait is how long each long poll waits at the site for a new line. The site audits each request.
const followWait = 20 * time.Second

// fleetLogs is one run of `banyan fleet logs`.
type fleetLogs struct {
	*cli.Invocation
	since  time.Duration
	level  string
	follow bool

	withheld    int    // lines that can be read only at the site
	lastProblem string // the latest problem
}

func newFleetLogs(c *cli.Invocation) *cobra.Command {
	l := &fleetLogs{Invocation: c}
	cmd := &cobra.Command{
		Use:   "logs SITE",
		Short: "Show or follow a site's log",
		Long: `Show the last 1 to 2 MiB of a node's log, which outlast a restart. Over a link, lines about
sign-in, users, other peers and tenants are left out.` + supportNeeds,
		Example: `  banyan fleet logs /sites/berlin --since 1h
  banyan fleet logs /sites/berlin --since 1m --follow`,
		Args: cobra.ExactArgs(1),
		RunE: onSite(c, l.run),
	}
	flags := cmd.Flags()
	flags.DurationVar(&l.since, "since", 0, "only lines that are at most this old (default all)")
	flags.StringVar(&l.level, "level", "", "only lines of at least this level")
	flags.BoolVarP(&l.follow, "follow", "f", false, "go on showing new lines, also across a restart")
	cli.CompleteWords(cmd, "level", "trace", "debug", "info", "warn", "error")
	return cmd
}

func (l *fleetLogs) run(cmd *cobra.Command, s *site, _ []string) error {
	ctx := cmd.Context()
	after := ""
	since := l.since
	wait := time.Duration(0)
	for {
		answer, err := s.call(ctx, wait, access.FunctionReadLog, "after", after, "since", since.String(), "level", l.level, "wait", wait.String())
		switch {
		case err == nil:
			after, since = cli.Result(answer, "next"), 0
			if l.lastProblem == noteUnreachable {
				l.Note("The site answers again.")
			}
			err = l.print(answer)
		case ctx.Err() != nil && l.follow:
			return nil
		case wait > 0 && isUnreachable(err):
			l.note(noteUnreachable)
			err = nil
		}
		if err != nil {
			return err
		}

		if cli.Result(answer, "more") == "true" {
			continue
		}
		if wait == 0 && l.withheld > 0 {
			l.Note("%d further lines can be read only at the site.", l.withheld)
		}
		if !l.follow || !backoff.Sleep(ctx, time.Second) {
			return nil
		}
		wait = followWait
	}
}

const noteUnreachable = "The site, or a node on the way to it, does not answer. Waiting for it to come back."

func isUnreachable(err error) bool {
	switch model.KindOf(err) {
	case model.KindUnavailable, model.KindTimeout, model.KindUnknownFate, model.KindCanceled:
		return true
	default:
		return false
	}
}

func (l *fleetLogs) note(problem string) {
	if problem != l.lastProblem && problem != "" {
		l.Note("%s", cli.Clean(problem))
	}
	l.lastProblem = problem
}

func (l *fleetLogs) print(answer *apiv1.CallResponse) error {
	l.note(cli.Result(answer, "problem"))
	withheld, _ := strconv.Atoi(cli.Result(answer, "withheld")) // 0 if there is none
	l.withheld += withheld

	lines := cli.TableOf(answer, "lines")
	if l.JSON {
		return l.PrintRows(&lines)
	}
	for i := range lines.Rows {
		cell := func(name string) string { return cli.Clean(lines.Cell(i, name)) }
		text := strings.TrimPrefix(cell("component")+": ", ": ") + strings.TrimSpace(cell("message")+" "+cell("fields"))
		if err := l.Printf("%s %-5s %s\n", cli.WholeSeconds(cell("time")), strings.ToUpper(cell("level")), text); err != nil {
			return err
		}
	}
	return nil
}

func newFleetLogLevel(c *cli.Invocation) *cobra.Command {
	var length time.Duration
	cmd := &cobra.Command{
		Use:   "log-level SITE LEVEL",
		Short: "Have a site log more for a while",
		Long: `Raise a node's log level for a limited time, or until it restarts. LEVEL is debug or trace, or
levels for components, like devices=trace,peering=debug. The level off ends it early.` + supportNeeds,
		Example: "  banyan fleet log-level /sites/berlin devices=debug --for 10m",
		Args:    cobra.ExactArgs(2),
	}
	cmd.RunE = onSite(c, func(cmd *cobra.Command, s *site, args []string) error {
		return raiseLevel(cmd.Context(), c, s, args[0], length)
	})
	cmd.Flags().DurationVar(&length, "for", 15*time.Minute, "for how long, at most 24h")
	return cmd
}

func raiseLevel(ctx context.Context, c *cli.Invocation, s *site, level string, length time.Duration) error {
	answer, err := s.call(ctx, 0, access.FunctionRaiseLogLevel, "level", level, "for", length.String())
	if err != nil {
		return err
	}
	until := cli.Result(answer, "until")
	switch {
	case c.JSON:
		return c.PrintJSON(map[string]string{"level": level, "until": until})
	case level == "off":
		return c.Printf("%s logs at its usual level\n", cli.Clean(s.root.String()))
	}
	return c.Printf("%s logs at %s until %s\n", cli.Clean(s.root.String()), cli.Clean(level), cli.Clean(cli.WholeSeconds(until)))
}
