package events

import (
	"context"
	"slices"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newEventsSearch(c *cli.Invocation) *cobra.Command {
	var f eventFlags
	var oldest bool
	cmd := &cobra.Command{
		Use:   "search",
		Short: "Search events across a node and all nodes below it",
		Long: `Search a node and all nodes below it, and list the most recent matches, newest last. Each
node searches its own log, so events that were never replicated are found too. You see
events of the contexts that you may view here.

--since and --until take a timestamp such as 2026-01-02T15:04:05Z, or an age such as 2h or
7d. They refer to the time an event was stored on its node of origin.

Nodes that do not answer within --timeout are listed below the table; only their replicated
events are shown. --late 1h retries them for an hour and prints their results as they
arrive. An event without a KEY is not in the queried node's own log; use --json to see it in
full.

--where takes a CEL expression; see "banyan events --help". --saved runs a saved search.
Create one with "banyan create /searches/NAME search severity=error", change it with
"banyan set" and list them with "banyan ls /searches".

--format csv exports a column per field; --format jsonl exports one event per line.`,
		Example: "  banyan events search --severity error --since 1h\n  banyan events search --path /sites/berlin --text 'link down'\n  banyan events search --oldest --since 2026-01-02T15:04:05Z --limit 0\n  banyan events search --saved night --severity critical\n  banyan events search --since 7d --limit 0 --format csv > week.csv",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			q, err := f.searchRequest(c, cmd)
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			if f.late > 0 && (c.JSON || f.format == formatCSV) {
				return cli.Usagef(cmd, "--late appends results, so it works only with tables and --format %s", formatLines)
			}
			_, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			if f.late > 0 && f.saved != "" && q.GetFrom() == "" {
				if q.From, err = savedFrom(cmd.Context(), client, f.saved); err != nil {
					return err
				}
			}
			return searchEvents(cmd.Context(), c, client, &apiv1.SearchRequest{
				Filter: q.GetFilter(), From: q.GetFrom(), Until: q.GetUntil(), Newest: !oldest, Log: q.GetLog(), Timeout: f.timeout.String(), Saved: f.saved,
			}, &f)
		},
	}
	f.addSearch(c, cmd)
	cmd.Flags().BoolVar(&oldest, "oldest", false, "list the oldest matches instead of the newest")
	cmd.Flags().DurationVar(&f.timeout, "timeout", 5*time.Second, "time allowed for nodes to answer, per 1000 events; maximum 60s")
	cmd.Flags().DurationVar(&f.late, "late", 0, "keep retrying unresponsive nodes for this long, and print results as they arrive")
	return cmd
}

// searchEvents prints the matching events, newest last, and the nodes that did not respond.
func searchEvents(ctx context.Context, c *cli.Invocation, client *cli.Client, q *apiv1.SearchRequest, f *eventFlags) error {
	found := []*apiv1.Event{}
	late := lateSearch{client, q, f, map[[2]string]bool{}}
	take := func(page []*apiv1.Event) error {
		found = append(found, page...)
		return nil
	}
	if f.format == formatLines && !q.GetNewest() { // stream them: no line depends on a later one
		take = func(page []*apiv1.Event) error { return saveEvents(c, page, f.format) }
	}
	gaps, err := searchAll(ctx, client, q, f, func(page []*apiv1.Event) error {
		if f.late > 0 {
			late.markSeen(page)
		}
		return take(page)
	})
	if err != nil {
		return err
	}
	if q.GetNewest() {
		slices.Reverse(found)
	}
	if c.JSON {
		form := foundJSON{[]eventJSON{}, missingForms(gaps.missing), gaps.others, gaps.damaged, gaps.outages}
		for _, e := range found {
			form.Events = append(form.Events, eventOf(e))
		}
		return c.PrintJSON(form)
	}
	if f.format != "" {
		err = saveEvents(c, found, f.format)
	} else {
		err = printEvents(c, found, true)
	}
	if err != nil {
		return err
	}
	noteGaps(c, &gaps)
	if f.late <= 0 {
		return nil
	}
	missing, err := late.run(ctx, slices.DeleteFunc(gaps.missing, hasLostFiles), showLate(c, f))
	for _, m := range missing {
		c.Note("%s has not answered", m.GetName())
	}
	return err
}

// searchAll fetches pages until the limit or the end. Each page has its own timeout.
func searchAll(ctx context.Context, client *cli.Client, q *apiv1.SearchRequest, f *eventFlags, take func([]*apiv1.Event) error) (gaps resultGaps, err error) {
	const page = 1000
	for found := 0; ; {
		q.Limit = page
		if f.limit > 0 {
			q.Limit = uint32(min(page, f.limit-found))
		}
		requestCtx, stop := client.Within(ctx, f.timeout)
		answer, err := cli.Ask(requestCtx, client, "events search", model.Address{}, client.Events.Search, q)
		stop()
		if err != nil {
			return gaps, err
		}
		found += len(answer.GetEvents())
		if err := take(answer.GetEvents()); err != nil {
			return gaps, err
		}
		for _, m := range answer.GetMissing() {
			gaps.missing = append(slices.DeleteFunc(gaps.missing, func(before *apiv1.MissingNode) bool { return before.GetId() == m.GetId() }), m)
		}
		gaps.others = max(gaps.others, answer.GetMoreMissing())
		gaps.damaged += answer.GetDamaged()
		gaps.outages = withGaps(gaps.outages, answer.GetGaps())
		q.After = answer.GetCursor()
		if q.GetAfter() == "" || f.limit > 0 && found >= f.limit {
			return gaps, nil
		}
	}
}

// resultGaps describes what a result is missing.
type resultGaps struct {
	missing []*apiv1.MissingNode
	others  uint32 // number of further missing nodes that are not listed by name
	damaged uint32 // number of damaged events
	outages []gapJSON
}

func noteGaps(c *cli.Invocation, l *resultGaps) {
	for _, m := range l.missing {
		restored := func(g gapJSON) bool { return g.Node == m.GetName() && g.Reason == "restore" }
		if !hasLostFiles(m) || !slices.ContainsFunc(l.outages, restored) {
			c.Note("%s", missingText(m))
		}
	}
	noteOutages(c, l.outages)
	if l.others > 0 {
		c.Note("%d more nodes are missing: narrow the search with --path", l.others)
	}
	noteDamaged(c, l.damaged)
}

// noteDamaged reports how many corrupt events were skipped.
func noteDamaged(c *cli.Invocation, events uint32) {
	if events > 0 {
		c.Note("%d events were skipped because they are corrupt on disk or their file is missing. Check the disk, and run `banyan doctor`.", events)
	}
}

// hasLostFiles reports whether a node did answer, but without the events of some files.
func hasLostFiles(m *apiv1.MissingNode) bool { return m.GetReason() == "damaged" }

// missingText explains that a node did not respond, and which of its events are known anyway.
func missingText(m *apiv1.MissingNode) string {
	if hasLostFiles(m) {
		return m.GetName() + " (" + m.GetPath() + ") has lost event files, so the result may be incomplete. Run `banyan doctor` there."
	}
	text := m.GetName() + " (" + m.GetPath() + ") is missing: " + map[string]string{
		"down": "there is no connection to it", "timeout": "it did not answer in time", "version": "its version is too old to be searched", "refused": "it refused",
	}[m.GetReason()]
	if m.GetKnown() == "" {
		return text + "; none of its events were copied here"
	}
	return text + "; its events are known until " + cli.WholeSeconds(m.GetKnown()) + ", as far as they were copied (by default, only warning and above)"
}

// foundJSON is what --json shows of a search.
type foundJSON struct {
	Events      []eventJSON   `json:"events"`
	Missing     []missingJSON `json:"missing"`
	MoreMissing uint32        `json:"more_missing,omitempty"`
	Damaged     uint32        `json:"damaged,omitempty"`
	Gaps        []gapJSON     `json:"gaps,omitempty"`
}

type missingJSON struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Path   string `json:"path"`
	Reason string `json:"reason"`
	Known  string `json:"known,omitempty"`
}

func missingForms(nodes []*apiv1.MissingNode) []missingJSON {
	forms := make([]missingJSON, len(nodes))
	for i, m := range nodes {
		forms[i] = missingJSON{m.GetId(), m.GetName(), m.GetPath(), m.GetReason(), m.GetKnown()}
	}
	return forms
}
