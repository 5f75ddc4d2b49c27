package events

import (
	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newProcessors(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "processors",
		Short: "List and test event processors",
		Long: `List a node's event processors in the order they run, with the number of events each matched
and failed to parse. A processor parses or enriches events before they are stored.

Processors are contexts below /rules. Create one with
"banyan create /rules/NAME processor when=...", change it with "banyan set" and delete it
with "banyan remove".`,
		Example: "  banyan processors\n  banyan create /rules/1-web processor 'when=fields.app_name == \"web\"' parse=logfmt",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.ListAt(cmd, rulesPath, "list", "processors", "there are no processors", "name", "state", "applied", "unread", "when")
		},
	}
	cmd.AddCommand(newProcessorsTest(c))
	return cmd
}

func newProcessorsTest(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test [PROCESSOR] [SETTING=VALUE]...",
		Short: "Dry-run a processor on stored events",
		Long: `Run a processor on stored events, newest first, and show severity and source before and
after, and the extracted fields. The events are not changed. PROCESSOR names an existing
processor; SETTING=VALUE overrides its settings.

--since and --until take a timestamp such as 2026-01-02T15:04:05Z, or an age such as 2h or
7d.`,
		Example: "  banyan processors test 1-web --since 1h\n  banyan processors test 'when=source == \"fw-1\"' parse=cef severity=notice",
	}
	return dryRunCommand(c, cmd, "processor", "test_processor", func(answer *apiv1.CallResponse) error {
		changes := cli.TableOf(answer, "changes")
		if err := beforeAndAfter(&changes).Write(c.Out); err != nil {
			return err
		}
		c.Note("matched %s of %s events; %s failed to parse", cli.Result(answer, "applied"), cli.Result(answer, "events"), cli.Result(answer, "unread"))
		if until := cli.Result(answer, "until"); until != "-" {
			c.Note("timed out before reaching events older than %s: raise --timeout, or test them with --until", until)
		}
		return nil
	})
}

// beforeAndAfter has a row for each event, with changes shown as old -> new.
func beforeAndAfter(changes *cli.ResultTable) *cli.Table {
	out := &cli.Table{}
	if len(changes.Rows) > 0 {
		out.Add("TIME", "RESULT", "SEVERITY", "SOURCE", "MESSAGE", "FOUND")
	}
	for row := range changes.Rows {
		both := func(name string) string {
			if after := changes.Cell(row, "new_"+name); after != "" {
				return changes.Cell(row, name) + " -> " + after
			}
			return changes.Cell(row, name)
		}
		out.Add(changes.Cell(row, "time"), changes.Cell(row, "result"), both("severity"), both("source"), changes.Cell(row, "message"), changes.Cell(row, "found"))
	}
	return out
}
