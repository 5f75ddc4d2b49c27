package main

import (
	"context"
	"math"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newFind(c *cli) *cobra.Command {
	request := &apiv1.FindRequest{}
	var limit int
	var asCSV bool
	cmd := &cobra.Command{
		Use:   "find [WORD...]",
		Short: "Find contexts by name, label, kind and status",
		Long: `Search this node and everything mounted on it. A context matches if every WORD occurs in its
path or label, in any case, and it meets every flag. With --json, each match is one line.

With --devices, list devices with their site, address, model, version and key values. A WORD may then
also be an IP address, a subnet, a MAC address, a serial number, a model, a version or a host name.`,
		Example: `  banyan find pump berlin
  banyan find --kind device --status down,unknown
  banyan find --kind snmp,modbus --path /regions/north
  banyan find --devices 10.2.0.1
  banyan find --devices --tags env=prod --csv > devices.csv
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
			if asCSV && (!request.GetDevices() || c.json) {
				return usagef(cmd, "--csv needs --devices and cannot be used with --json")
			}
			if asCSV && !cmd.Flags().Changed("limit") {
				limit = math.MaxInt32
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
			if request.GetDevices() {
				return c.printDevices(ctx, cmd, at, found, path, asCSV)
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
	flags.BoolVar(&request.Devices, "devices", false, "list devices, and also search their addresses, serial numbers and models")
	flags.BoolVar(&asCSV, "csv", false, "with --devices: print CSV, of all matches unless --limit is given")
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
	c.noteMoreMatches(found)
	return err
}

func (c *cli) noteMoreMatches(found *apiv1.FindResponse) {
	if found.GetNext() != "" {
		c.note("%d of %d matches; continue with --after %s", len(found.GetEntries()), found.GetTotal(), clean(found.GetNext()))
		c.noteUnsorted()
	}
}
