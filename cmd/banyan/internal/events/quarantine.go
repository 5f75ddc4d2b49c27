package events

import (
	"strconv"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"

	"github.com/spf13/cobra"
)

// logPath is where a log is in the tree.
func logPath(log string) (model.Path, error) {
	parsed, err := model.ParseLog(log)
	if parsed == model.LogAlert {
		return model.MustPath("/events/alerts"), err
	}
	return model.MustPath("/events"), err
}

func newQuarantine(c *cli.Invocation) *cobra.Command {
	var log string
	cmd := &cobra.Command{
		Use:   "quarantine",
		Short: "Manage events that cannot be decoded",
		Long: `List replicated events that this node cannot decode, typically because the peer runs a newer
version. Their raw bytes are kept, and they do not block later events. Use "retry" after an
upgrade, or "drop" to remove one from the list. Undecodable Kafka and NATS records are listed
too; they can be shown and dropped.`,
		Example: "  banyan quarantine\n  banyan quarantine show 3638784512000000000\n  banyan quarantine retry 3638784512000000000",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return listQuarantine(c, cmd, log) },
	}
	list := &cobra.Command{
		Use: "list", Short: "List quarantined events", Long: `List quarantined events, newest first.`, Example: "  banyan quarantine list",
		Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error { return listQuarantine(c, cmd, log) },
	}
	show := newEventsShow(c)
	show.Short = "Show a quarantined event"
	show.Long = "Show a quarantined event and its raw bytes. KEY is the first column of the list."
	show.Example = "  banyan quarantine show 3638784512000000000"
	cmd.AddCommand(list, show,
		newQuarantineAction(c, &log, "retry", "Decode a quarantined event again",
			`Decode a quarantined event again, for example after an upgrade. On success it is appended as
an event of this node that records its origin; otherwise it stays in quarantine.`),
		newQuarantineAction(c, &log, "drop", "Remove an event from quarantine", `Remove an event from quarantine without decoding it. Its raw bytes stay in the log until
retention deletes them.`))
	addLogFlag(cmd, &log)
	addLogFlag(list, &log)
	return cmd
}

func listQuarantine(c *cli.Invocation, cmd *cobra.Command, log string) error {
	return listOfLog(c, cmd, log, "quarantine", "events", "nothing is in quarantine", "key", "came", "node", "position", "bytes", "problem")
}

// listOfLog prints selected columns of the table that a function of a log returns.
func listOfLog(c *cli.Invocation, cmd *cobra.Command, log, function, result, none string, columns ...string) error {
	path, err := logPath(log)
	if err != nil {
		return cli.Usagef(cmd, "--log: %v", err)
	}
	return c.ListAt(cmd, path, function, result, none, columns...)
}

// newQuarantineAction makes the command that retries or drops a quarantined event.
func newQuarantineAction(c *cli.Invocation, log *string, verb, short, long string) *cobra.Command {
	cmd := &cobra.Command{
		Use: verb + " KEY", Short: short, Long: long, Example: "  banyan quarantine " + verb + " 3638784512000000000", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := logPath(*log)
			if err != nil {
				return cli.Usagef(cmd, "--log: %v", err)
			}
			if _, err := strconv.ParseInt(args[0], 10, 64); err != nil {
				return cli.Usagef(cmd, "%.40q is not an event key", args[0])
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := client.Call(ctx, model.Address{Path: path, Name: verb + "_quarantined"}, cli.Named{Texts: cli.Texts("key", args[0])})
			if err != nil {
				return err
			}
			if position := cli.Result(answer, "position"); position != "" {
				return c.PrintDone("decoded and stored as "+position, cli.DoneJSON{Mirrored: true})
			}
			return c.PrintDone(args[0]+" is not in quarantine any more", cli.DoneJSON{Mirrored: true})
		},
	}
	addLogFlag(cmd, log)
	return cmd
}
