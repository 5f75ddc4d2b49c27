package alerting

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newMaintenanceEnd(c *cli.Invocation) *cobra.Command {
	var thisTime, forGood bool
	cmd := &cobra.Command{
		Use:   "end NAME",
		Short: "End a maintenance window early, or cancel a planned one",
		Long: `End the windows with this name on all nodes, or the one at this path. One that has begun is kept
with an earlier end, for availability reports; a planned one is removed. For an unreachable node
the request is queued, and a window that is still queued is cancelled.

A recurring window needs --this-time or --for-good.`,
		Example: `  banyan maintenance end 20260131-180000-3fa2c1
  banyan maintenance end patching --this-time`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "" {
				return cli.Usagef(cmd, "name a window")
			}
			_, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			ctx, o := cmd.Context(), &windowOutcomes{Invocation: c} // --timeout applies to each request
			if thisTime {
				return endThisTime(ctx, client, args[0], o)
			}
			windows, err := fetchWindows(ctx, client, args[0])
			if err != nil {
				return err
			}
			if !forGood && slices.ContainsFunc(windows, func(w window) bool { return w.recurs }) {
				return cli.Usagef(cmd, "the window %s recurs: give --this-time to end only this occurrence, or --for-good", cli.Clean(args[0]))
			}
			cancelled, err := cancelWindows(ctx, client, args[0], o)
			if err != nil {
				return err
			}
			if len(windows)+cancelled == 0 {
				return noSuchWindow(args[0])
			}
			for _, w := range windows {
				endWindow(ctx, client, &w, o)
			}
			return o.result()
		},
	}
	cmd.Flags().BoolVar(&thisTime, "this-time", false, "end only the present occurrence of a recurring window")
	cmd.Flags().BoolVar(&forGood, "for-good", false, "end a recurring window with all its later occurrences")
	cmd.MarkFlagsMutuallyExclusive("this-time", "for-good")
	return cmd
}

func noSuchWindow(name string) error {
	return &model.Error{Kind: model.KindNotFound, Detail: "no current or planned window is called " + cli.Clean(name), Remedy: "list them with `banyan maintenance`"}
}

// endThisTime ends the current occurrence of the windows with a name. For a window that does not recur,
// that ends the window.
func endThisTime(ctx context.Context, client *cli.Client, name string, o *windowOutcomes) error {
	windows, err := fetchWindows(ctx, client, name)
	if err != nil {
		return err
	}
	if len(windows) == 0 {
		return noSuchWindow(name)
	}
	windows = slices.DeleteFunc(windows, func(w window) bool { return w.notBegun || w.inEffect == "false" && w.Stale == "" })
	if len(windows) == 0 {
		return &model.Error{Kind: model.KindConflict, Detail: "the window " + cli.Clean(name) + " is not in effect now", Remedy: "to end all its occurrences, give --for-good"}
	}

	now := model.TimeOf(time.Now()).String()
	for _, w := range windows {
		if w.recurs {
			w.set(ctx, client, "ended_early", strings.TrimPrefix(w.endedEarly+","+now, ","), o)
		} else {
			w.set(ctx, client, "until", now, o)
		}
	}
	if o.failed == nil && slices.ContainsFunc(windows, func(w window) bool { return w.recurs }) {
		o.Note("only this occurrence has ended; the window will recur")
	}
	return o.result()
}

// cancelWindows cancels the queued requests that would create a window, and counts them.
func cancelWindows(ctx context.Context, client *cli.Client, name string, o *windowOutcomes) (count int, err error) {
	for q := (&apiv1.RequestsRequest{Limit: 1000}); ; {
		page, err := cli.AskPage(ctx, client, "requests", model.Address{}, client.Trees.Requests, q)
		if err != nil {
			return 0, err
		}
		for _, r := range page.GetRequests() {
			q.After = r.GetId()
			if r.GetOperation() == "create" && isWindow(r.GetPath(), name) && strings.HasSuffix(path.Dir(r.GetPath()), "/maintenance") {
				_, err := cli.AskPage(ctx, client, "cancel", model.Address{}, client.Trees.CancelRequest, &apiv1.CancelRequestRequest{Id: r.GetId()})
				o.add("cancelled", r.GetPath(), nil, cli.DoneJSON{Mirrored: true}, err)
				count++
			}
		}
		if !page.GetMore() {
			return count, nil
		}
	}
}

func endWindow(ctx context.Context, client *cli.Client, w *window, o *windowOutcomes) {
	if !w.notBegun {
		w.set(ctx, client, "until", model.TimeOf(time.Now()).String(), o)
		return
	}
	done, err := cli.AskPage(ctx, client, "remove", model.Address{}, client.Trees.Remove, &apiv1.RemoveRequest{Path: w.Path, Until: w.deadline()})
	o.add("cancelled", w.Path, done.GetRequest(), cli.DoneJSON{Mirrored: done.GetMirrored(), Via: done.GetVia()}, err)
}

// set ends a window through one of its settings.
func (w *window) set(ctx context.Context, client *cli.Client, setting, text string, o *windowOutcomes) {
	done, err := cli.AskPage(ctx, client, "set", model.Address{}, client.Trees.Set, &apiv1.SetRequest{Address: w.Path + ":" + setting, Text: text, Until: w.deadline()})
	o.add("ended", w.Path, done.GetRequest(), cli.DoneJSON{Revision: done.GetRevision(), Mirrored: done.GetMirrored(), Via: done.GetVia()}, err)
}

// deadline is how long a request about the window may wait for its node.
func (w *window) deadline() string {
	if len(w.Via) == 0 {
		return ""
	}
	return maxQueued.String()
}
