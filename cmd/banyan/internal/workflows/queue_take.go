package workflows

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

type queueMessage struct {
	ID       int64  `json:"id"`
	Receipt  string `json:"receipt,omitempty"`
	State    string `json:"state,omitempty"`
	Body     string `json:"body"`
	Attempts int64  `json:"attempts"`
	Time     string `json:"time"`
	Until    string `json:"until,omitempty"`
	Reason   string `json:"reason,omitempty"`
}

// queueMessages are the rows that take or peek returned.
func queueMessages(answer *apiv1.CallResponse) []queueMessage {
	t := cli.TableOf(answer, "messages")
	messages := make([]queueMessage, len(t.Rows))
	for i, row := range t.Rows {
		cells := row.GetListValue().GetValues()
		text := func(name string) string {
			if column := slices.Index(t.Names, name); column >= 0 && column < len(cells) {
				return cells[column].GetStringValue()
			}
			return ""
		}
		m := queueMessage{Receipt: text("receipt"), State: text("state"), Body: text("body"), Time: text("time"), Until: text("until"), Reason: text("reason")}
		m.ID, _ = strconv.ParseInt(t.Cell(i, "id"), 10, 64) // cannot fail: the columns are int64
		m.Attempts, _ = strconv.ParseInt(t.Cell(i, "attempts"), 10, 64)
		messages[i] = m
	}
	return messages
}

func newQueueTake(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "take PATH",
		Short: "Reserve the first messages of a queue",
		Long: `Reserve the first ready messages and print a line for each: its receipt, a tab, and its body
with control characters escaped. --json has the exact body. A message that is not acknowledged
in time is delivered again. If none is ready, nothing is printed and the exit code is 0.

With --ack, only the bodies are printed, unchanged unless they go to a terminal and each ending
in a line break, and are then acknowledged.`,
		Example: `  banyan queue take /queues/jobs --wait 1m --reserve 5m --json
  banyan queue take /queues/jobs --count 100 --ack >> jobs.jsonl`,
		Args: cobra.ExactArgs(1),
	}
	cmd.Flags().Int("count", 1, "maximum number of messages, up to 1000")
	cmd.Flags().Duration("reserve", 0, "how long they stay reserved (default: the queue's reserve_timeout)")
	wait := cmd.Flags().Duration("wait", 0, "how long to wait if no message is ready")
	ack := cmd.Flags().Bool("ack", false, "acknowledge the messages once they are printed")
	return onQueue(c, cmd, func(ctx context.Context, q *queueClient, _ []string) error {
		if *wait < 0 {
			return cli.Usagef(cmd, "--wait %s is negative", *wait)
		}
		messages, err := q.take(ctx, flagTexts(cmd, map[string]string{"count": "count", "reserve": "timeout"}), time.Now().Add(*wait))
		if err != nil {
			return err
		}
		var receipts []string
		for _, m := range messages {
			if err := q.printMessage(m, *ack); err != nil {
				return err
			}
			receipts = append(receipts, m.Receipt)
		}
		if *ack && len(receipts) > 0 {
			_, err = q.count(ctx, "ack", map[string]string{"receipt": strings.Join(receipts, ",")})
		}
		return err
	})
}

// take long-polls until there are messages or until has passed. One request waits queueWait at most.
func (q *queueClient) take(ctx context.Context, texts map[string]string, until time.Time) ([]queueMessage, error) {
	for {
		wait := min(max(0, time.Until(until)), queueWait)
		texts["wait"] = wait.String()
		answer, err := q.call(ctx, "take", cli.Named{Texts: texts}, wait, "")
		if messages := queueMessages(answer); err != nil || len(messages) > 0 || !time.Now().Before(until) {
			return messages, err
		}
	}
}

func (q *queueClient) printMessage(m queueMessage, bodyOnly bool) error {
	switch file, isFile := q.Out.(*os.File); {
	case q.JSON:
		return q.PrintJSON(m)
	case !bodyOnly:
		return q.Printf("%s\t%s\n", cli.Clean(m.Receipt), cli.Clean(m.Body))
	case isFile && term.IsTerminal(int(file.Fd())):
		return q.Printf("%s\n", cli.Clean(strings.TrimSuffix(m.Body, "\n")))
	}
	return q.Printf("%s\n", strings.TrimSuffix(m.Body, "\n"))
}

const receiptsFromInput = `
Without RECEIPT, the first word of each line of standard input is one, as take prints them.`

func newQueueAck(c *cli.Invocation) *cobra.Command {
	return onReceipts(c, "acknowledged", nil, &cobra.Command{
		Use:     "ack PATH [RECEIPT]...",
		Short:   "Delete messages that were processed",
		Long:    "Delete messages that were processed. This can be repeated, and fails if one was taken again." + receiptsFromInput,
		Example: "  banyan queue ack /queues/jobs 1-9f3c2a4177e0b5d2",
	})
}

func newQueueRelease(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "release PATH [RECEIPT]...",
		Aliases: []string{"nack"},
		Short:   "Return messages that were not processed",
		Long:    "Return messages to their place in the queue. After max_attempts they become dead letters." + receiptsFromInput,
		Example: "  banyan queue release /queues/jobs 1-9f3c2a4177e0b5d2 --delay 1m --reason 'out of paper'",
	}
	cmd.Flags().Duration("delay", 0, "time before they can be taken again")
	cmd.Flags().String("reason", "", "what went wrong, for peek")
	cmd.Flags().Bool("dead", false, "make them dead letters at once")
	return onReceipts(c, "released", map[string]string{"delay": "delay", "reason": "reason", "dead": "dead"}, cmd)
}

func newQueueExtend(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "extend PATH [RECEIPT]...",
		Short:   "Renew reservations",
		Long:    "Renew reservations that have not ended. The receipts stay the same." + receiptsFromInput,
		Example: "  banyan queue extend /queues/jobs 1-9f3c2a4177e0b5d2 --reserve 10m",
	}
	cmd.Flags().Duration("reserve", 0, "how long they stay reserved from now (default: the queue's reserve_timeout)")
	return onReceipts(c, "extended", map[string]string{"reserve": "timeout"}, cmd)
}

// onReceipts sets up a command that passes receipts to the queue's function of the same name.
func onReceipts(c *cli.Invocation, done string, parameters map[string]string, cmd *cobra.Command) *cobra.Command {
	cmd.Args = cobra.MinimumNArgs(1)
	return onQueue(c, cmd, func(ctx context.Context, q *queueClient, receipts []string) error {
		total, texts := 0, flagTexts(cmd, parameters)
		send := func(receipts []string) error {
			texts["receipt"] = strings.Join(receipts, ",")
			count, err := q.count(ctx, cmd.Name(), texts)
			total += count
			return err
		}
		var err error
		if len(receipts) > 0 {
			err = send(receipts)
		} else {
			err = batchLines(c.In, func(lines []string) error {
				for i, line := range lines {
					if end := strings.IndexAny(line, " \t"); end > 0 {
						lines[i] = line[:end]
					}
				}
				return send(lines)
			})
		}
		if err != nil {
			return err
		}
		return q.printCount(done, total)
	})
}
