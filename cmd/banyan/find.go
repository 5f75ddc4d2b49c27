package main

import (
	"context"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newFind(c *cli) *cobra.Command {
	request := &apiv1.FindRequest{}
	var limit int
	cmd := &cobra.Command{
		Use:   "find [WORD...]",
		Short: "Find contexts by name, label, kind and status",
		Long: `Search this node and everything mounted on it. A context matches if every WORD occurs in its
path or label, in any case, and it meets every flag. With --json, each match is one line.`,
		Example: `  banyan find pump berlin
  banyan find --kind device --status down,unknown
  banyan find --kind snmp,modbus --path /regions/north
  banyan find --positioned --json`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := parsePath(cmd, []string{request.GetPath()})
			if err != nil {
				return err
			}
			if limit < 1 {
				return usagef(cmd, "--limit is at least 1")
			}
			request.Text = strings.Join(args, " ")
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			found, err := at.find(ctx, path, request, limit)
			if err != nil {
				return err
			}
			return c.printMatches(cmd, found)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&request.Path, "path", "/", "search only at and below this `PATH`")
	flags.StringSliceVar(&request.Kinds, "kind", nil, "any of these `KINDS`; device stands for all drivers")
	flags.StringSliceVar(&request.Statuses, "status", nil, "any of these `STATUSES`: ok, warning, unknown, error, critical, down")
	flags.BoolVar(&request.Positioned, "positioned", false, "only contexts that set a position themselves")
	flags.StringVar(&request.Tags, "tags", "", "only contexts whose tags match this `SELECTOR`, like env=prod,floor!=2")
	flags.StringVar(&request.After, "after", "", "continue after this `PATH`")
	flags.IntVar(&limit, "limit", 1000, "maximum number of matches")
	c.sortable(cmd)
	completeWords(cmd, "status", "ok", "warning", "unknown", "error", "critical", "down")
	_ = cmd.RegisterFlagCompletionFunc("path", c.completePath)
	return cmd
}

// find collects up to limit matches, page by page.
func (at *client) find(ctx context.Context, path model.Path, request *apiv1.FindRequest, limit int) (*apiv1.FindResponse, error) {
	all := &apiv1.FindResponse{}
	for {
		request.Limit = int32(min(limit-len(all.GetEntries()), pageSize))
		page, err := ask(ctx, at, "find", model.Address{Path: path}, at.catalog.Find, request)
		if err != nil {
			return nil, err
		}
		all.Entries, all.Next, all.Total = append(all.Entries, page.GetEntries()...), page.GetNext(), page.GetTotal()
		if page.GetNext() == "" || len(all.GetEntries()) >= limit {
			return all, nil
		}
		request.After = page.GetNext()
	}
}

func (c *cli) printMatches(cmd *cobra.Command, found *apiv1.FindResponse) (err error) {
	entries := found.GetEntries()
	switch {
	case c.json:
		err = c.printEntries(cmd, entries)
	case len(entries) == 0:
		c.note("No context matches.")
	default:
		now, t := time.Now(), &table{}
		t.add(freshHeads("PATH", entries[0].GetStatus() != "")...)
		for _, e := range entries {
			t.add(append([]string{e.GetPath()}, freshColumns(e, now)...)...)
		}
		err = c.printListing(cmd, t)
	}
	if found.GetNext() != "" {
		c.note("%d of %d matches; continue with --after %s", len(entries), found.GetTotal(), clean(found.GetNext()))
		c.noteUnsorted()
	}
	return err
}
