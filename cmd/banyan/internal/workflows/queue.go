package workflows

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// Limits of the functions of a queue.
const (
	queueBatch     = 1000
	queueBodyBytes = 256 << 10
	queueWait      = 20 * time.Second
)

func newQueue(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "queue",
		Short: "Put, take and acknowledge messages of durable queues",
		Long: `A queue is a context of the kind queue, on this node or on a mounted one. "banyan create"
makes one, and "banyan get" shows its depth and the age of its oldest message. --timeout applies
to each request.`,
		Example: `  banyan create /queues/jobs queue
  banyan queue put /queues/jobs '{"print": 7}'
  banyan queue take /queues/jobs --wait 1m
  banyan queue ack /queues/jobs RECEIPT`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newQueuePut(c), newQueueTake(c), newQueueAck(c), newQueueRelease(c), newQueueExtend(c), newQueuePeek(c), newQueueRedrive(c), newQueuePurge(c))
	return cmd
}

// queueClient calls the functions of one queue.
type queueClient struct {
	*cli.Invocation
	client *cli.Client
	path   model.Path
}

// onQueue sets up a command whose first argument is a queue.
func onQueue(c *cli.Invocation, cmd *cobra.Command, run func(ctx context.Context, q *queueClient, rest []string) error) *cobra.Command {
	cmd.ValidArgsFunction = c.CompletePath
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := cli.ParsePath(cmd, args[:1])
		if err != nil {
			return err
		}
		target, err := c.Resolve()
		if err != nil {
			return err
		}
		client, err := c.Dial(target)
		if err != nil {
			return err
		}
		return run(cmd.Context(), &queueClient{c, client, path}, args[1:])
	}
	return cmd
}

// call gives each request its own --timeout, on top of the time that it is meant to wait.
func (q *queueClient) call(ctx context.Context, function string, given cli.Named, wait time.Duration, until string) (*apiv1.CallResponse, error) {
	if q.Timeout > 0 {
		q.client.Limit = q.Timeout + wait
		q.client.Until = time.Now().Add(q.Timeout + wait)
	}
	ctx, stop := q.client.Bound(ctx)
	defer stop()
	return q.client.CallUntil(ctx, model.Address{Path: q.path, Name: function}, given, until)
}

// count calls a function that reports how many messages it affected.
func (q *queueClient) count(ctx context.Context, function string, texts map[string]string) (int, error) {
	answer, err := q.call(ctx, function, cli.Named{Texts: texts}, 0, "")
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(cli.Result(answer, "count"))
}

func (q *queueClient) printCount(done string, count int) error {
	if q.JSON {
		return q.PrintJSON(map[string]int{"count": count})
	}
	if count == 1 {
		return q.Printf("%s 1 message\n", done)
	}
	return q.Printf("%s %d messages\n", done, count)
}

// flagTexts maps the flags that were given to parameters; the node applies its defaults to the rest.
func flagTexts(cmd *cobra.Command, parameters map[string]string) map[string]string {
	texts := map[string]string{}
	for flag, parameter := range parameters {
		if cmd.Flags().Changed(flag) {
			texts[parameter] = cmd.Flags().Lookup(flag).Value.String()
		}
	}
	return texts
}

const queueStates = "only messages that are ready, delayed, reserved or dead"

func newQueuePeek(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "peek PATH",
		Short:   "List messages without reserving them",
		Long:    "List messages in order, without reserving them. The table shortens long bodies; --json has them whole.",
		Example: "  banyan queue peek /queues/jobs --state dead",
		Args:    cobra.ExactArgs(1),
	}
	cmd.Flags().Int("count", 20, "maximum number of messages, up to 1000")
	cmd.Flags().String("state", "", queueStates)
	cmd.Flags().Int64("after", 0, "only messages after this `ID`")
	return onQueue(c, cmd, func(ctx context.Context, q *queueClient, _ []string) error {
		answer, err := q.call(ctx, "peek", cli.Named{Texts: flagTexts(cmd, map[string]string{"count": "count", "state": "state", "after": "after"})}, 0, "")
		if err != nil {
			return err
		}
		messages, out := queueMessages(answer), &cli.Table{}
		for i, m := range messages {
			if c.JSON {
				if err := c.PrintJSON(m); err != nil {
					return err
				}
				continue
			}
			if i == 0 {
				out.Add("ID", "STATE", "AGE", "ATTEMPTS", "REASON", "BODY")
			}
			body := fmt.Sprintf("%.80s", m.Body)
			if body != m.Body {
				body += "..."
			}
			out.Add(fmt.Sprint(m.ID), m.State, cli.Age(m.Time, time.Now()), fmt.Sprint(m.Attempts), cli.OrDash(m.Reason), body)
		}
		if err := out.Write(c.Out); err != nil {
			return err
		}
		if cli.Result(answer, "more") == "true" && len(messages) > 0 {
			c.Note("More messages follow: repeat with --after %d", messages[len(messages)-1].ID)
		}
		return nil
	})
}

func newQueueRedrive(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "redrive PATH",
		Short:   "Make dead letters ready again",
		Long:    "Make dead letters ready again. They regain their place in the order and start with no attempts.",
		Example: "  banyan queue redrive /queues/jobs --id 42",
		Args:    cobra.ExactArgs(1),
	}
	cmd.Flags().Int64("id", 0, "only the message with this `ID`")
	return onQueue(c, cmd, func(ctx context.Context, q *queueClient, _ []string) error {
		count, err := q.count(ctx, "redrive", flagTexts(cmd, map[string]string{"id": "id"}))
		if err != nil {
			return err
		}
		return q.printCount("redrove", count)
	})
}

func newQueuePurge(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "purge PATH",
		Short:   "Delete messages",
		Long:    "Delete the messages that --state or --id selects, or with --all every message, including dead letters.",
		Example: "  banyan queue purge /queues/jobs --state dead",
		Args:    cobra.ExactArgs(1),
	}
	cmd.Flags().String("state", "", queueStates)
	cmd.Flags().Int64("id", 0, "only the message with this `ID`")
	all := cmd.Flags().Bool("all", false, "delete every message")
	return onQueue(c, cmd, func(ctx context.Context, q *queueClient, _ []string) error {
		texts := flagTexts(cmd, map[string]string{"id": "id", "state": "state"})
		if *all == (texts["id"] != "" || texts["state"] != "") {
			return cli.Usagef(cmd, "give either --all, or --state or --id")
		}
		count, err := q.count(ctx, "purge", texts)
		if err != nil {
			return err
		}
		return q.printCount("purged", count)
	})
}
