package events

import (
	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

var rulesPath = model.MustPath("/rules")

func newRules(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "rules",
		Short: "List and test event correlation rules",
		Long: `List a node's correlation rules. A rule detects that something happens often, in many
places, after something else, or not at all, and raises a correlated event, named incident.
"banyan events behind KEY" lists the events that caused it.

Rules are contexts below /rules. Create one with "banyan create /rules/NAME rule when=...",
change it with "banyan set" and delete it with "banyan remove".`,
		Example: "  banyan rules\n  banyan create /rules/guesses rule 'when=message.contains(\"Failed password\")' by=source count=5 window=1m",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.ListAt(cmd, rulesPath, "list", "rules", "there are no rules", "name", "state", "matched", "found", "newest", "when")
		},
	}
	cmd.AddCommand(newRulesTest(c))
	return cmd
}

func newRulesTest(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "test [RULE] [SETTING=VALUE]...",
		Short: "Dry-run a rule on stored events",
		Long: `Run a rule on stored events and show the correlated events it would have raised. Nothing is stored.
RULE names an existing rule; SETTING=VALUE overrides its settings, so you can try a change
before making it.

--since and --until take a timestamp such as 2026-01-02T15:04:05Z, or an age such as 2h or
7d.`,
		Example: "  banyan rules test guesses count=10 --since 7d\n  banyan rules test 'when=severity >= error' by=source count=20 window=5m",
	}
	return dryRunCommand(c, cmd, "rule", "test", func(answer *apiv1.CallResponse) error {
		found := cli.TableOf(answer, "findings")
		if err := found.Print("first", "last", "severity", "count", "message").Write(c.Out); err != nil {
			return err
		}
		c.Note("%s findings; %s of %s events counted", cli.Result(answer, "found"), cli.Result(answer, "matched"), cli.Result(answer, "events"))
		if until := cli.Result(answer, "until"); until != "-" {
			c.Note("timed out before reaching events newer than %s: raise --timeout, or shorten the range with --since", until)
		}
		return nil
	})
}
