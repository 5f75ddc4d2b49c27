package events

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

var searchesPath = model.MustPath("/searches")

// eventFlags filter events.
type eventFlags struct {
	anywhere bool

	path, severity, source, name, text, where string
	log, saved, format                        string
	since, until                              string
	limit                                     int
	timeout                                   time.Duration // timeout for each search response
	late                                      time.Duration // how long to retry nodes that did not respond
}

// severities are the values of --severity, lowest first.
var severities = []string{"debug", "info", "notice", "warning", "error", "critical"}

func newEvents(c *cli.Invocation) *cobra.Command {
	var f eventFlags
	cmd := &cobra.Command{
		Use:   "events",
		Short: "List, search and follow events",
		Long: `List a node's most recent events, newest last: syslog messages, SNMP traps, log file lines
and system events. You see events of the contexts that you may view.

--since and --until take a timestamp such as 2026-01-02T15:04:05Z, or an age such as 2h or
7d. They refer to the time an event arrived at this node.

--where takes a CEL expression over these names:
` + conditionNamesHelp() + `
Retention is configured at /events: "banyan get /events:keep_for".`,
		Example: "  banyan events\n  banyan events --severity warning --since 2h\n  banyan events --source core-switch-1 --text 'link down'\n  banyan events --where 'severity >= error && fields.facility in [3, 4]'\n  banyan events tail --severity error",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			q, err := f.request(time.Now())
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			return showEvents(ctx, c, client, q, f.limit)
		},
	}
	f.add(cmd)
	f.addRange(cmd)
	cmd.AddCommand(newEventsSearch(c), newEventsCount(c), newEventsTail(c), newEventsShow(c), newEventsBehind(c), newEventsAppend(c), newEventsStats(c), newEventsGaps(c))
	return cmd
}

// conditionNamesHelp lists the names that a condition can use, for the help text.
func conditionNamesHelp() string {
	var list strings.Builder
	for _, n := range condition.Names {
		fmt.Fprintf(&list, "  %-10s%s\n", n.Name, n.Means)
	}
	return list.String()
}

// add registers the filter flags that all event commands share.
func (f *eventFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.path, "path", "", "filter by this path and everything below it")
	flags.StringVar(&f.severity, "severity", "", "minimum severity: "+strings.Join(severities, ", "))
	flags.StringVar(&f.source, "source", "", "filter by source, such as a host name or address")
	flags.StringVar(&f.name, "name", "", "filter by event name, such as message, trap or state")
	flags.StringVar(&f.where, "where", "", "filter by a CEL expression, such as 'fields.level < 0.2'")
	flags.StringVar(&f.text, "text", "", `full-text filter: all terms must occur in the message; link* is a prefix; 10.0.0.1 and "link down" match as written`)
	flags.BoolVar(&f.anywhere, "anywhere", false, "let the terms of --text also match the host and the program")
	cli.CompleteWords(cmd, "severity", severities...)
	addLogFlag(cmd, &f.log)
}

// addRange registers --since, --until and --limit.
func (f *eventFlags) addRange(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.since, "since", "", "start of the time range")
	cmd.Flags().StringVar(&f.until, "until", "", "end of the time range (exclusive)")
	cmd.Flags().IntVar(&f.limit, "limit", 50, "maximum number of events; 0 means no limit")
}

// addSearch registers the flags of a search across nodes.
func (f *eventFlags) addSearch(c *cli.Invocation, cmd *cobra.Command) {
	f.add(cmd)
	f.addRange(cmd)
	cmd.Flags().StringVar(&f.saved, "saved", "", "use this saved search from /searches; other flags override its settings")
	cmd.Flags().StringVar(&f.format, "format", "", "export format: csv, or jsonl (one JSON object per line)")
	cli.CompleteWords(cmd, "format", formatCSV, formatLines)
	_ = cmd.RegisterFlagCompletionFunc("saved", c.CompleteChild(searchesPath)) // cannot fail: the flag exists
}

// searchRequest builds the request for a search across nodes. Without --log, a saved search chooses
// the log.
func (f *eventFlags) searchRequest(c *cli.Invocation, cmd *cobra.Command) (*apiv1.ReadRequest, error) {
	if err := checkFormat(c, f.format); err != nil {
		return nil, err
	}
	q, err := f.request(time.Now())
	if err == nil && f.saved != "" && !cmd.Flags().Changed("log") {
		q.Log = ""
	}
	return q, err
}

// addLogFlag adds the flag that chooses a log.
func addLogFlag(cmd *cobra.Command, to *string) {
	cmd.Flags().StringVar(to, "log", model.LogEvent.String(), "log to use: event or alert")
	cli.CompleteWords(cmd, "log", model.LogEvent.String(), model.LogAlert.String())
}

func (f *eventFlags) filter() (*apiv1.EventFilter, error) {
	if f.severity != "" {
		if _, err := model.ParseSeverity(f.severity); err != nil {
			return nil, fmt.Errorf("--severity: %w", err)
		}
	}
	return &apiv1.EventFilter{Path: f.path, Severity: f.severity, Source: f.source, Name: f.name, Text: f.text, Anywhere: f.anywhere, Where: f.where}, nil
}

// request builds a request for the newest events.
func (f *eventFlags) request(now time.Time) (*apiv1.ReadRequest, error) {
	filter, err := f.filter()
	if err != nil {
		return nil, err
	}
	if f.limit < 0 {
		return nil, fmt.Errorf("--limit must not be negative")
	}
	q := &apiv1.ReadRequest{Filter: filter, Newest: true, Log: f.log}
	for _, given := range []struct {
		name, text string
		to         *string
	}{{"since", f.since, &q.From}, {"until", f.until, &q.Until}} {
		if *given.to, err = cli.InstantOrAgo(given.name, given.text, now); err != nil {
			return nil, err
		}
	}
	return q, nil
}

// showEvents prints the newest matching events, newest last.
func showEvents(ctx context.Context, c *cli.Invocation, client *cli.Client, q *apiv1.ReadRequest, limit int) error {
	const page = 1000
	var found []*apiv1.Event
	var gaps []gapJSON
	damaged := uint32(0)
	for {
		q.Limit = page
		if limit > 0 {
			q.Limit = uint32(min(page, limit-len(found)))
		}
		answer, err := cli.Ask(ctx, client, "events", model.Address{}, client.Events.Read, q)
		if err != nil {
			return err
		}
		found = append(found, answer.GetEvents()...)
		damaged = damaged + answer.GetDamaged()
		gaps = withGaps(gaps, answer.GetGaps())
		q.After = answer.GetCursor()
		if q.GetAfter() == "" || limit > 0 && len(found) >= limit {
			break
		}
	}
	slices.Reverse(found)
	noteDamaged(c, damaged)
	noteOutages(c, gaps)
	return printEvents(c, found, true)
}

// printEvents prints events as lines of a table, or as JSON.
func printEvents(c *cli.Invocation, events []*apiv1.Event, head bool) error {
	if c.JSON {
		for _, e := range events {
			if err := c.PrintJSON(eventOf(e)); err != nil {
				return err
			}
		}
		return nil
	}
	t := &cli.Table{}
	if head {
		t.Add("KEY", "TIME", "SEVERITY", "SOURCE", "PATH", "MESSAGE")
	}
	for _, e := range events {
		t.Add(cli.OrDash(e.GetKey()), cli.WholeSeconds(happenedAt(e)), e.GetSeverity(), cli.OrDash(e.GetSource()), cli.OrDash(pathOf(e)), cli.Cut(messageOf(e), maxMessageWidth))
	}
	return t.Write(c.Out)
}

// pathOf is an event's path, marked if another device may be there now.
func pathOf(e *apiv1.Event) string {
	if e.GetRemoved() && e.GetPath() != "" {
		return e.GetPath() + " (removed)"
	}
	return e.GetPath()
}

// maxMessageWidth is the width of a message in a table; "events show" and --json are not truncated.
const maxMessageWidth = 160

// happenedAt is an event's own time, or the time it was stored if it has none.
func happenedAt(e *apiv1.Event) string {
	if e.GetTime() != "" {
		return e.GetTime()
	}
	return e.GetCommitted()
}

// messageOf is an event's message, with its repeat count.
func messageOf(e *apiv1.Event) string {
	text := e.GetMessage()
	if text == "" {
		text = e.GetName()
	}
	if e.GetCount() > 1 {
		text += " (" + strconv.FormatUint(e.GetCount(), 10) + " times)"
	}
	return text
}

// eventJSON is an event as --json shows it.
type eventJSON struct {
	Key       string                     `json:"key,omitempty"`
	Node      string                     `json:"node"`
	Position  string                     `json:"position"`
	Path      string                     `json:"path,omitempty"`
	Time      string                     `json:"time,omitempty"`
	Committed string                     `json:"committed"`
	Source    string                     `json:"source,omitempty"`
	Name      string                     `json:"name"`
	Severity  string                     `json:"severity"`
	Message   string                     `json:"message"`
	Fields    map[string]json.RawMessage `json:"fields,omitempty"`
	Raw       []byte                     `json:"raw,omitempty"`
	Count     uint64                     `json:"count,omitempty"`
	First     string                     `json:"first,omitempty"`
	Last      string                     `json:"last,omitempty"`
	Removed   bool                       `json:"removed,omitempty"`
}

func eventOf(e *apiv1.Event) eventJSON {
	form := eventJSON{
		e.GetKey(), e.GetNode(), e.GetPosition(), e.GetPath(), e.GetTime(), e.GetCommitted(), e.GetSource(), e.GetName(), e.GetSeverity(), e.GetMessage(),
		nil, e.GetRaw(), e.GetCount(), e.GetFirst(), e.GetLast(), e.GetRemoved(),
	}
	for _, f := range e.GetFields() {
		if form.Fields == nil {
			form.Fields = map[string]json.RawMessage{}
		}
		form.Fields[f.GetName()] = cli.ValueJSON(f.GetType(), f.GetValue())
	}
	return form
}

func newEventsShow(c *cli.Invocation) *cobra.Command {
	var log string
	cmd := &cobra.Command{
		Use:     "show KEY",
		Short:   "Show one event in full",
		Long:    `Show one event with its fields and raw bytes. KEY is the first column of "banyan events".`,
		Example: "  banyan events show 3638784512000000000",
		Args:    cobra.ExactArgs(1),
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, args []string) error {
			found, err := fetchEvent(ctx, client, log, args[0])
			if err != nil {
				return err
			}
			return printEvent(c, found)
		}),
	}
	addLogFlag(cmd, &log)
	return cmd
}

// fetchEvent fetches the event with a key.
func fetchEvent(ctx context.Context, client *cli.Client, log, key string) (*apiv1.Event, error) {
	number, err := strconv.ParseInt(key, 10, 64)
	if err != nil || number < 2 {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: fmt.Sprintf("%.40q is not an event key", key), Remedy: "use the first column of `banyan events`"}
	}
	q := &apiv1.ReadRequest{After: strconv.FormatInt(number-1, 10), Limit: 1, Log: log}
	answer, err := cli.Ask(ctx, client, "events show", model.Address{}, client.Events.Read, q)
	if err != nil {
		return nil, err
	}
	if len(answer.GetEvents()) == 0 || answer.GetEvents()[0].GetKey() != key {
		return nil, &model.Error{Kind: model.KindNotFound, Op: "events show", Detail: "there is no event " + key, Remedy: "it may have expired, or you may lack the right to view it"}
	}
	return answer.GetEvents()[0], nil
}

func printEvent(c *cli.Invocation, e *apiv1.Event) error {
	if c.JSON {
		return c.PrintJSON(eventOf(e))
	}
	t := &cli.Table{}
	for _, row := range [][2]string{
		{"key", e.GetKey()}, {"happened", e.GetTime()}, {"kept", e.GetCommitted()}, {"severity", e.GetSeverity()}, {"name", e.GetName()}, {"source", e.GetSource()},
		{"path", pathOf(e)}, {"node", e.GetNode()}, {"position", e.GetPosition()}, {"message", e.GetMessage()}, {"first", e.GetFirst()}, {"last", e.GetLast()},
		{"raw", string(e.GetRaw())},
	} {
		if row[1] != "" {
			t.Add(row[0], row[1])
		}
	}
	if e.GetCount() > 1 {
		t.Add("count", strconv.FormatUint(e.GetCount(), 10))
	}
	for _, f := range e.GetFields() {
		t.Add("  "+f.GetName(), cli.ValueText(f.GetType(), f.GetValue()))
	}
	return t.Write(c.Out)
}

func newEventsStats(c *cli.Invocation) *cobra.Command {
	var log string
	cmd := &cobra.Command{
		Use:   "stats",
		Short: "Show event counts and disk usage",
		Long: `Show how many events of each severity a node has stored since it was created, how many were
deleted by retention, and how much disk space the rest use. The same figures are variables
of /events and, for the alert log, /events/alerts.`,
		Example: "  banyan events stats",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			path, err := logPath(log)
			if err != nil {
				return cli.Usagef(cmd, "--log: %v", err)
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := cli.Ask(ctx, client, "events stats", model.Address{}, client.Trees.Describe, &apiv1.DescribeRequest{Path: path.String()})
			if err != nil {
				return err
			}
			t, form := &cli.Table{}, map[string]json.RawMessage{}
			for _, v := range answer.GetVariables() {
				r := cli.Reading{Reading: v.GetReading()}
				t.Add(r.GetName(), r.Text())
				form[r.GetName()] = cli.ValueJSON(r.GetType(), r.GetValue())
			}
			if c.JSON {
				return c.PrintJSON(form)
			}
			return t.Write(c.Out)
		},
	}
	addLogFlag(cmd, &log)
	return cmd
}
