package events

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/types/known/structpb"
)

func newEventsAppend(c *cli.Invocation) *cobra.Command {
	var severity, name, source, happened, log string
	var fields []string
	cmd := &cobra.Command{
		Use:   "append PATH MESSAGE | PATH -",
		Short: "Append an event to a node's log",
		Long: `Append an event to the log of the node that owns PATH. The command returns once the event is
on disk. With -, each line of standard input becomes an event. Requires the operate right on
the context.

Use --log alert for urgent events: the alert log is replicated ahead of the event log.`,
		Example: `  banyan events append /system "maintenance begins" --severity notice
  banyan events append /devices/plc-7 "door opened" --field door=north --source gate-2
  banyan events append /devices/plc-7 "pressure too high" --severity critical --log alert
  journalctl -f -o cat | banyan events append /system -`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := model.ParseSeverity(severity); err != nil {
				return cli.Usagef(cmd, "--severity: %v", err)
			}
			if _, err := model.ParsePath(args[0]); err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			request := &apiv1.AppendRequest{Path: args[0], Log: log}
			template := &apiv1.Event{Severity: severity, Name: name, Source: source, Time: happened}
			for _, text := range fields {
				field, value, given := strings.Cut(text, "=")
				if !given || field == "" {
					return cli.Usagef(cmd, "--field %q: write NAME=VALUE", text)
				}
				template.Fields = append(template.Fields, &apiv1.EventField{Name: field, Value: structpb.NewStringValue(value)})
			}
			if args[1] == "-" {
				return appendLines(cmd.Context(), c, request, template, c.In)
			}
			template.Message = args[1]
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := appendEvents(ctx, client, request, []*apiv1.Event{template})
			if err != nil {
				return err
			}
			position := answer.GetPosition()
			if c.JSON {
				return c.PrintJSON(map[string]string{"position": position})
			}
			if position == "" {
				return c.Printf("not stored: a processor dropped it; `banyan ls /rules` lists them\n")
			}
			return c.Printf("stored as %s\n", cli.Clean(position))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&severity, "severity", "info", strings.Join(severities, ", "))
	flags.StringVar(&name, "name", "message", "event name")
	flags.StringVar(&source, "source", "", "event source, such as a host name or address")
	flags.StringVar(&happened, "time", "", "time of the event, such as 2026-01-02T15:04:05Z")
	flags.StringArrayVar(&fields, "field", nil, "a field as NAME=VALUE; may be repeated")
	cli.CompleteWords(cmd, "severity", severities...)
	addLogFlag(cmd, &log)
	return cmd
}

func appendEvents(ctx context.Context, client *cli.Client, request *apiv1.AppendRequest, events []*apiv1.Event) (*apiv1.AppendResponse, error) {
	parsed, err := model.ParsePath(request.GetPath())
	if err != nil {
		return nil, err
	}
	return cli.Ask(ctx, client, "events append", model.Address{Path: parsed}, client.Events.Append, &apiv1.AppendRequest{Path: request.GetPath(), Log: request.GetLog(), Events: events})
}

// maxAppendLines is the maximum number of lines in one request.
const maxAppendLines = 1000

// appendLines appends lines until the input ends, batching those that are already available.
// --timeout applies to each request.
func appendLines(ctx context.Context, c *cli.Invocation, request *apiv1.AppendRequest, template *apiv1.Event, from io.Reader) error {
	target, err := c.Resolve()
	if err != nil {
		return err
	}
	client, err := c.Dial(target)
	if err != nil {
		return err
	}
	sent := 0
	stored := 0
	lines := bufio.NewReaderSize(from, 1<<20)
	for {
		events, ended, err := readLines(lines, template)
		if len(events) > 0 {
			requestCtx, stop := ctx, func() {}
			if c.Timeout > 0 {
				requestCtx, stop = context.WithTimeoutCause(ctx, c.Timeout, cli.ErrOverdue)
			}
			answer, problem := appendEvents(requestCtx, client, request, events)
			stop()
			if problem != nil {
				c.Note("%d lines were stored before the error.", stored)
				return problem
			}
			sent += len(events)
			stored += int(answer.GetKept())
		}
		if err != nil {
			return fmt.Errorf("reading standard input, after %d lines were stored: %w", stored, err)
		}
		if ended {
			if c.JSON {
				return c.PrintJSON(map[string]int{"kept": stored, "left_out": sent - stored})
			}
			if sent > stored {
				c.Note("%d lines were not stored: a processor dropped them; `banyan ls /rules` lists them", sent-stored)
			}
			return c.Printf("%d lines stored\n", stored)
		}
	}
}

// readLines waits for one line, and adds those that are already buffered.
func readLines(from *bufio.Reader, template *apiv1.Event) (events []*apiv1.Event, ended bool, err error) {
	for len(events) < maxAppendLines && (len(events) == 0 || from.Buffered() > 0) {
		line, err := from.ReadString('\n')
		if text := strings.TrimSuffix(line, "\n"); text != "" {
			e := &apiv1.Event{
				Severity: template.GetSeverity(), Name: template.GetName(), Source: template.GetSource(), Time: template.GetTime(), Fields: template.GetFields(),
				Message: strings.ToValidUTF8(cmp.Or(strings.TrimSuffix(text, "\r"), text), "\uFFFD"),
			}
			if e.GetMessage() != text {
				e.Raw = []byte(text)
			}
			events = append(events, e)
		}
		if errors.Is(err, io.EOF) {
			return events, true, nil
		}
		if err != nil {
			return events, false, err
		}
	}
	return events, false, nil
}
