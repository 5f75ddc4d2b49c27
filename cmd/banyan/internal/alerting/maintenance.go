package alerting

import (
	"cmp"
	"context"
	"path"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// maxQueued is the longest that a request can be queued, less a margin for clock skew.
const maxQueued = 167 * time.Hour

func newMaintenance(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "maintenance",
		Short: "List, start and end maintenance windows",
		Long: `List the current, planned and recurring maintenance windows of this node and of all nodes below
it. During a window, alerts stay listed, but nobody is notified and no corrective action runs.`,
		Example: `  banyan maintenance start /sites/berlin --for 2h
  banyan maintenance
  banyan maintenance end 20260131-180000-3fa2c1`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			windows, err := fetchWindows(ctx, client, "")
			if err != nil {
				return err
			}
			return printWindows(c, cmd, windows)
		},
	}
	c.Sortable(cmd)
	cmd.AddCommand(newMaintenanceStart(c), newMaintenanceEnd(c), newMaintenanceExcuse(c))
	return cmd
}

// window is a maintenance window of one node.
type window struct {
	Path       string   `json:"path"`
	State      string   `json:"state"`
	Paths      string   `json:"paths"` // in the tree of its node
	From       string   `json:"from,omitempty"`
	Until      string   `json:"until,omitempty"`
	Comment    string   `json:"comment,omitempty"`
	Via        []string `json:"via,omitempty"`
	Stale      string   `json:"stale,omitempty"`
	notBegun   bool
	recurs     bool
	inEffect   string // "true", "false", or empty if its node does not say
	endedEarly string
}

// fetchWindows returns the windows of all tiers that have not ended. If name is not empty, it returns
// only those with that name or path.
func fetchWindows(ctx context.Context, client *cli.Client, name string) ([]window, error) {
	found, err := client.Find(ctx, model.Root, &apiv1.FindRequest{Path: "/", Text: name, Kinds: []string{"maintenance"}}, 1<<30)
	if err != nil {
		return nil, err
	}
	var all []window
	now := model.TimeOf(time.Now())
	for _, e := range found.GetEntries() {
		if name != "" && !isWindow(e.GetPath(), name) {
			continue
		}
		info, err := cli.AskPage(ctx, client, "maintenance", model.Address{}, client.Trees.Describe, &apiv1.DescribeRequest{Path: e.GetPath()})
		if model.KindOf(err) == model.KindNotFound {
			continue // removed in the meantime
		} else if err != nil {
			return nil, err
		}
		text := func(name string) string {
			if r, has := cli.ReadingOf(info, name); has && r.GetValue() != nil {
				return cli.CellText(r.GetType(), r.GetValue())
			}
			return ""
		}
		w := window{Path: e.GetPath(), State: "current", Paths: text("paths"), From: text("from"), Until: text("until"), Comment: text("comment"), Via: e.GetVia(), Stale: e.GetStale()}
		w.recurs = text("at") != ""
		w.inEffect = text("in_effect")
		w.endedEarly = text("ended_early")
		if until, err := model.ParseTime(w.Until); err == nil && until <= now {
			continue
		}
		from, err := model.ParseTime(w.From)
		switch w.notBegun = err == nil && from > now; {
		case text("enabled") == "false":
			w.State = "off"
		case w.notBegun:
			w.State = "planned"
		case w.recurs:
			w.State = "recurring"
		}
		all = append(all, w)
	}
	return all, nil
}

// isWindow reports whether a path is that of a window which the user named by its path or its name.
func isWindow(p, name string) bool { return p == name || path.Base(p) == name }

func printWindows(c *cli.Invocation, cmd *cobra.Command, windows []window) error {
	t := &cli.Table{}
	t.Add("WINDOW", "STATE", "FROM", "UNTIL", "PATHS", "COMMENT")
	for _, w := range windows {
		if c.JSON {
			if err := c.PrintJSON(w); err != nil {
				return err
			}
		}
		if w.Stale != "" {
			w.State += " (stale)"
		}
		t.Add(w.Path, w.State, cli.OrDash(cli.WholeSeconds(w.From)), cli.OrDash(cli.WholeSeconds(w.Until)), w.Paths, cli.OrDash(w.Comment))
	}
	switch {
	case c.JSON:
		return nil
	case len(windows) == 0:
		return c.Printf("no current or planned windows\n")
	}
	return c.PrintListing(cmd, t)
}

// windowOutcomes prints each node's result of a request about its window, and remembers the worst.
type windowOutcomes struct {
	*cli.Invocation
	failed, queued error
}

func (o *windowOutcomes) add(verb, path string, request *apiv1.RequestInfo, done cli.DoneJSON, err error) {
	switch {
	case err != nil:
	case request != nil && request.GetFate() != model.FateDone.String():
		err = o.PrintQueued(request)
		if cli.OutcomeCode(request) == cli.ExitQueued {
			o.queued, err = err, nil
		}
	case o.JSON:
		err = o.PrintJSON(struct {
			Path string `json:"path"`
			cli.DoneJSON
		}{path, done})
	default:
		err = o.PrintDone(verb+" "+path, done)
	}
	if err != nil {
		o.Note("not %s: %s: %s", verb, cli.Clean(path), cli.Clean(err.Error()))
		o.failed = cmp.Or[error](o.failed, &model.Error{Kind: model.KindOf(err), Detail: "the window was not " + verb + " on every node"})
	}
}

func (o *windowOutcomes) result() error { return cmp.Or(o.failed, o.queued) }
