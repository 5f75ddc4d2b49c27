package events

import (
	"context"
	"strconv"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newEventsBehind(c *cli.Invocation) *cobra.Command {
	var log string
	var limit int
	var after int64
	cmd := &cobra.Command{
		Use:   "behind KEY",
		Short: "List the events that caused a correlated event",
		Long: `List the events from which a rule raised a correlated event, oldest first. They are
fetched from the node that runs the rule, so they need not have been replicated. KEY is the
correlated event's key, the first column of "banyan events".`,
		Example: "  banyan events --name incident\n  banyan events behind 3638784512000000000",
		Args:    cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			correlated, err := fetchEvent(ctx, client, log, args[0])
			if err != nil {
				return err
			}
			rule, err := ruleBehind(correlated)
			if err != nil {
				return err
			}
			answer, err := client.Call(ctx, model.Address{Path: rule, Name: "behind"}, cli.Named{Texts: cli.Texts("position", correlated.GetPosition(), "limit", strconv.Itoa(limit), "after", strconv.FormatInt(after, 10))})
			if err != nil {
				return err
			}
			if cli.Result(answer, "changed") == "true" {
				c.Note("the rule has changed since this correlated event: these events match its current settings")
			}
			rows := cli.TableOf(answer, "events")
			if c.JSON {
				return c.PrintRows(&rows)
			}
			if len(rows.Rows) == 0 {
				return c.Printf("the events have expired, or you may not view them\n")
			}
			if n := len(rows.Rows); n == limit || cli.Result(answer, "more") == "true" {
				c.Note("there may be more: continue with --after %s", rows.Cell(n-1, "key"))
			}
			return rows.Print("time", "severity", "source", "path", "message").Write(c.Out)
		}),
	}
	cmd.Flags().IntVar(&limit, "limit", 100, "maximum number of events, 1 to 1000")
	cmd.Flags().Int64Var(&after, "after", 0, "continue after the event with this key")
	addLogFlag(cmd, &log)
	return cmd
}

// ruleBehind returns the path of the rule that raised a correlated event.
func ruleBehind(correlated *apiv1.Event) (model.Path, error) {
	if correlated.GetCount() > 0 && correlated.GetPath() == "" {
		return model.Path{}, &model.Error{Kind: model.KindNotFound, Detail: "the rule that raised this correlated event was removed", Remedy: "`banyan events search` finds the events of that time by their content"}
	}
	rule, err := model.ParsePath(correlated.GetPath())
	if err != nil || correlated.GetCount() == 0 {
		return model.Path{}, &model.Error{Kind: model.KindInvalid, Detail: "event " + correlated.GetKey() + " is not a correlated event", Remedy: "`banyan events --name incident` lists correlated events"}
	}
	return rule, nil
}
