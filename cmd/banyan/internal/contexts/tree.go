package contexts

import (
	"context"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newTree(c *cli.Invocation) *cobra.Command {
	w := &treeWalk{cli: c}
	cmd := &cobra.Command{
		Use:   "tree [PATH]",
		Short: "Show the tree below a path",
		Long: `Show the tree below a path with each context's freshness: the worst quality of its
variables, the age of its newest value and, if a link to the owner is down, when it became
stale. STATUS is the worst status at or below the context; see "banyan status". With --json,
each context is one line.`,
		Example: `  banyan tree
  banyan tree /regions/north --depth 3
  banyan tree /sites/berlin/devices --values`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			if w.limit < 1 || w.depth < 0 {
				return cli.Usagef(cmd, "--limit is at least 1, and --depth at least 0")
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			return w.show(ctx, client, path)
		},
	}
	cmd.Flags().IntVar(&w.depth, "depth", 0, "number of levels to show; 0 shows all")
	cmd.Flags().IntVar(&w.limit, "limit", 1000, "maximum number of contexts")
	cmd.Flags().BoolVar(&w.values, "values", false, "also show each context's variables")
	return cmd
}

// treeWalk shows a tree from the top, depth first.
type treeWalk struct {
	cli    *cli.Invocation
	depth  int
	limit  int
	values bool

	client    *cli.Client
	now       time.Time
	table     cli.Table
	shown     int
	truncated bool // the output was truncated at the limit
}

func (w *treeWalk) show(ctx context.Context, client *cli.Client, path model.Path) error {
	w.client, w.now = client, time.Now()
	w.table.Add(entryHeaders("PATH", false)...)
	w.table.Add(path.String())
	if err := w.addChildren(ctx, path, "", 1); err != nil {
		return err
	}
	if !w.cli.JSON {
		if err := w.table.Write(w.cli.Out); err != nil {
			return err
		}
	}
	if w.truncated {
		w.cli.Note("There are more than %d contexts: raise --limit, lower --depth, or name a path", w.limit)
	}
	return nil
}

// addChildren adds the children of a path. indent is the prefix of their lines.
func (w *treeWalk) addChildren(ctx context.Context, path model.Path, indent string, depth int) error {
	if w.shown >= w.limit {
		w.truncated = true
		return nil
	}
	entries, more, err := w.client.List(ctx, path, "", w.limit-w.shown)
	if err != nil {
		if depth > 1 && model.KindOf(err) == model.KindNotFound {
			return nil // removed while the tree was being read
		}
		return err
	}
	for i, e := range entries {
		if w.shown >= w.limit {
			w.truncated = true
			return nil
		}
		branch, inner := "├─ ", indent+"│  "
		if i == len(entries)-1 && !more {
			branch, inner = "└─ ", indent+"   "
		}
		child, err := model.ParsePath(e.GetPath())
		if err != nil {
			return err
		}
		w.shown++
		if err := w.addEntry(ctx, e, child, indent+branch, inner); err != nil {
			return err
		}
		if e.GetParent() && (w.depth == 0 || depth < w.depth) {
			if err := w.addChildren(ctx, child, inner, depth+1); err != nil {
				return err
			}
		}
	}
	w.truncated = w.truncated || more
	return nil
}

// addEntry adds one context, and with --values its variables.
func (w *treeWalk) addEntry(ctx context.Context, e *apiv1.Entry, path model.Path, before, inner string) error {
	if w.cli.JSON {
		if err := w.cli.PrintJSON(entryForm(e)); err != nil {
			return err
		}
	} else {
		if w.shown == 1 {
			w.table.Rows[0] = entryHeaders("PATH", e.GetStatus() != "")
		}
		w.table.Add(append([]string{before + path.Base()}, entryColumns(e, w.now)...)...)
	}
	if !w.values || e.GetNewest() == "" && e.GetQuality() == "" {
		return nil
	}
	info, err := w.client.Describe(ctx, path)
	if err != nil {
		if model.KindOf(err) == model.KindNotFound {
			return nil // removed while the tree was being read
		}
		return err
	}
	bar := "   "
	if e.GetParent() {
		bar = "│  "
	}
	for _, v := range info.GetVariables() {
		r := cli.Reading{Reading: v.GetReading()}
		if w.cli.JSON {
			if err := w.cli.PrintJSON(r); err != nil {
				return err
			}
			continue
		}
		w.table.Add(inner+bar+":"+r.GetName(), r.Short(30), "", cli.QualityText(r.GetQuality(), r.GetReason()), r.Newest(w.now), cli.OrDash(cli.Age(r.GetSince(), w.now)))
	}
	return nil
}
