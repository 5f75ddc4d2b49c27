package workflows

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/text/charset"
	"banyan/model"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

func newQueuePut(c *cli.Invocation) *cobra.Command {
	var queueFlags cli.QueueFlags
	cmd := &cobra.Command{
		Use:   "put PATH [BODY]...",
		Short: "Append messages to a queue",
		Long: `Append one message for each BODY, all or none, and print their IDs once they are on disk.
Without BODY, standard input is one message, byte for byte. With --lines, each line of it that
is not empty is a message, and is sent as it arrives. A message is UTF-8 text of at most 256 KiB.`,
		Example: `  banyan queue put /queues/jobs '{"print": 7}' --dedup-id order-7 --delay 10m
  tail -f orders.jsonl | banyan queue put /queues/jobs --lines
  banyan queue put /sites/berlin/queues/jobs --until 24h < job.json`,
		Args: cobra.MinimumNArgs(1),
	}
	lines := cmd.Flags().Bool("lines", false, "make a message of each line of standard input")
	cmd.Flags().Duration("delay", 0, "time before the messages can be taken")
	dedupID := cmd.Flags().String("dedup-id", "", "store nothing if this `ID` was used within the queue's dedup_window")
	queueFlags.Register(cmd)
	return onQueue(c, cmd, func(ctx context.Context, q *queueClient, bodies []string) error {
		switch err := queueFlags.Check(cmd); {
		case err != nil:
			return err
		case *lines && (len(bodies) > 0 || queueFlags.Until != ""):
			return cli.Usagef(cmd, "--lines cannot be combined with BODY or --until")
		case *dedupID != "" && (*lines || len(bodies) > 1):
			return cli.Usagef(cmd, "--dedup-id names a single message")
		}
		put := func(bodies []string) error {
			return q.put(ctx, bodies, flagTexts(cmd, map[string]string{"delay": "delay", "dedup-id": "dedup_id"}), &queueFlags)
		}
		if *lines {
			return batchLines(c.In, put)
		}
		if len(bodies) == 0 {
			raw, err := io.ReadAll(io.LimitReader(c.In, queueBodyBytes+1))
			if err != nil {
				return err
			}
			if len(raw) == 0 {
				return model.Errorf(model.KindInvalid, "standard input is empty; give '' as BODY for an empty message")
			}
			bodies = []string{string(raw)}
		}
		for _, body := range bodies {
			if err := checkBody("the message", body); err != nil {
				return err
			}
		}
		return put(bodies)
	})
}

func checkBody(what, body string) error {
	if len(body) > queueBodyBytes {
		return model.Errorf(model.KindExhausted, "%s is longer than 256 KiB", what)
	}
	if !utf8.ValidString(body) {
		return &model.Error{Kind: model.KindInvalid, Detail: what + " is not UTF-8 text", Remedy: "convert it with iconv, or encode it with base64"}
	}
	return nil
}

func (q *queueClient) put(ctx context.Context, bodies []string, texts map[string]string, queueFlags *cli.QueueFlags) error {
	given := cli.Named{Texts: texts, Values: map[string]*structpb.Value{"body": structpb.NewStringValue(bodies[0])}}
	if len(bodies) > 1 {
		rows := make([]any, len(bodies))
		for i, body := range bodies {
			rows[i] = []any{body}
		}
		messages, err := structpb.NewValue(map[string]any{"columns": []any{map[string]any{"name": "body", "type": "string"}}, "rows": rows})
		if err != nil {
			return err
		}
		given.Values = map[string]*structpb.Value{"messages": messages}
	}
	answer, err := q.call(ctx, "put", given, 0, queueFlags.Until)
	if err != nil {
		return err
	}
	if ended, err := q.Settled(ctx, q.client, queueFlags, answer.GetRequest()); !ended || err != nil {
		return err
	}
	duplicate := cli.Result(answer, "duplicates") == "1"
	for _, r := range answer.GetResults() {
		if r.GetName() != "ids" {
			continue
		}
		for text := range strings.SplitSeq(r.GetValue().GetStringValue(), ",") {
			id, err := strconv.ParseInt(text, 10, 64)
			if err == nil && q.JSON {
				err = q.PrintJSON(struct {
					ID        int64 `json:"id"`
					Duplicate bool  `json:"duplicate"`
				}{id, duplicate})
			} else if err == nil {
				err = q.Printf("%d\n", id)
			}
			if err != nil {
				return err
			}
		}
	}
	if duplicate && !q.JSON {
		q.Note("A message with this --dedup-id was already put; nothing was stored.")
	}
	return nil
}

// batchLines sends the non-empty lines in batches, whenever the input pauses or a batch is full. It
// sends all lines before an invalid one, and none after it.
func batchLines(from io.Reader, send func(lines []string) error) error {
	const batchBytes = 512 << 10
	in := bufio.NewReaderSize(from, queueBodyBytes+len("\uFEFF\r\n"))
	var batch []string
	for number, size := 1, 0; ; number++ {
		raw, err := in.ReadSlice('\n')
		line := strings.TrimSuffix(strings.TrimSuffix(string(raw), "\n"), "\r")
		if what := "line " + strconv.Itoa(number); errors.Is(err, bufio.ErrBufferFull) {
			err = checkBody(what, string(raw))
		} else if err == nil || errors.Is(err, io.EOF) {
			if number == 1 {
				line = charset.WithoutMark(line)
			}
			if problem := checkBody(what, line); problem != nil {
				err = problem
			} else if line != "" {
				batch = append(batch, line)
				size = size + len(line)
			}
		}
		waiting, _ := in.Peek(in.Buffered()) // cannot fail
		inputPauses := err != nil || bytes.IndexByte(waiting, '\n') < 0
		full := len(batch) == queueBatch || size >= batchBytes
		if len(batch) > 0 && (inputPauses || full) {
			if err := send(batch); err != nil {
				return err
			}
			batch, size = nil, 0
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}
