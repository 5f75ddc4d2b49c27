package main

import (
	"context"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

var fleetFolder = model.MustPath("/fleet")

func newFleet(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "fleet",
		Short: "List all nodes below this one, and assign settings to them",
		Long: `List this node and all nodes below it with their health, version, platform, addresses and
certificate expiry. Details need an export that includes the node's /system; those of an offline
node are the last known. MANAGED says whether a site has opted in to assignments.`,
		Example: `  banyan fleet
  banyan fleet assign base --sites '/sites/*' --file base.yaml
  banyan fleet status base --diff`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			rows, err := at.allPages(ctx, model.Address{Path: model.MustPath("/system"), Name: "inventory"}, "nodes")
			if err != nil {
				return err
			}
			if c.json {
				return c.printRows(&rows)
			}
			t := &table{}
			t.add("NAME", "PATH", "CONNECTION", "STATUS", "VERSION", "PLATFORM", "CERTIFICATE", "MANAGED", "ADDRESSES")
			for i := range rows.rows {
				cell := func(name string) string { return orDash(rows.cell(i, name)) }
				day, _, _ := strings.Cut(cell("certificate_expires"), "T")
				status := cell("status")
				if status == "down" { // the node itself is up; some of its devices or links are down
					status = strings.TrimPrefix(cell("down")+" down below", "0 ")
				}
				t.add(cell("name"), cell("path"), cell("connection"), status, cell("version"), cell("platform"), day, cell("managed"), cell("addresses"))
			}
			return c.printListing(cmd, t)
		},
	}
	c.sortable(cmd)
	cmd.AddCommand(newFleetAssign(c), newFleetStatus(c), newFleetSync(c), newFleetPrune(c))
	return cmd
}

// allPages calls a function that returns a table in pages.
func (at *client) allPages(ctx context.Context, function model.Address, name string) (all resultTable, err error) {
	for offset := ""; offset != "0"; {
		answer, err := at.call(ctx, function, named{texts: texts("offset", offset)})
		if err != nil {
			return all, err
		}
		page := tableOf(answer, name)
		page.rows = append(all.rows, page.rows...)
		if all, offset = page, result(answer, "next"); offset == "" {
			break
		}
	}
	return all, nil
}

// assignmentPath takes a name, or the path of an assignment at another node.
func assignmentPath(cmd *cobra.Command, name string) (model.Path, error) {
	if strings.HasPrefix(name, "/") {
		return parsePath(cmd, []string{name})
	}
	path, err := fleetFolder.Child(name)
	if err != nil {
		return path, usagef(cmd, "%v", err)
	}
	return path, nil
}

func newFleetStatus(c *cli) *cobra.Command {
	var diff bool
	cmd := &cobra.Command{
		Use:   "status [NAME]",
		Short: "Show the state of assignments at each site",
		Long: `Show for one assignment, or for all, the state of each site that it matches:

  in-sync      the site is as assigned
  pending      it does not have the current version yet, for example because it is offline
  drifted      it was changed after it got the current version
  failed       it refused the assignment, or the file does not fit it
  offline      it was in sync when it was last seen
  not-managed  it has not opted in`,
		Example: "  banyan fleet status\n  banyan fleet status base --diff",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			if len(args) == 0 {
				found, err := at.find(ctx, fleetFolder, &apiv1.FindRequest{Path: fleetFolder.String(), Kinds: []string{"fleet-assignment"}}, 1000)
				if err != nil {
					return err
				}
				for _, e := range found.GetEntries() {
					args = append(args, e.GetPath())
				}
			}
			if len(args) == 0 {
				c.note(`There are no assignments. Make one with "banyan fleet assign".`)
			}
			var paths []model.Path
			for _, name := range args {
				path, err := assignmentPath(cmd, name)
				if err != nil {
					return err
				}
				paths = append(paths, path)
			}
			return c.printFleetStatus(ctx, at, paths, diff)
		},
	}
	cmd.Flags().BoolVar(&diff, "diff", false, "also show what differs at each site")
	return cmd
}

// noteNoSites says what can keep an assignment from matching any site.
func (c *cli) noteNoSites(ctx context.Context, at *client, path model.Path) {
	c.note("%s reaches no site. Check its pattern with `banyan get %[1]s:sites`, and that the sites export their /system.", path)
	info, err := at.describe(ctx, path)
	if err != nil {
		return // the first note is useful without the second
	}
	if tags, _ := readingOf(info, "site_tags"); tags.GetValue().GetStringValue() != "" {
		c.note("It is only for sites whose tags match %s. To tag one, run there: `banyan tags /system KEY=VALUE`.", clean(tags.GetValue().GetStringValue()))
	}
}

func (c *cli) printFleetStatus(ctx context.Context, at *client, assignments []model.Path, diff bool) error {
	t := &table{}
	t.add("ASSIGNMENT", "SITE", "STATE", "DETAIL")
	var differences []string
	for _, path := range assignments {
		rows, err := at.allPages(ctx, model.Address{Path: path, Name: "status"}, "sites")
		if err != nil {
			return err
		}
		if len(rows.rows) == 0 {
			c.noteNoSites(ctx, at, path)
		}
		for _, row := range rows.rows {
			form := map[string]string{"assignment": path.Base()}
			for i, cell := range row.GetListValue().GetValues()[:min(len(rows.names), len(row.GetListValue().GetValues()))] {
				form[rows.names[i]] = cell.GetStringValue()
			}
			if c.json {
				if err := c.printJSON(form); err != nil {
					return err
				}
				continue
			}
			detail := form["detail"]
			if n, _ := strconv.Atoi(form["leftovers"]); n > 0 {
				detail = strings.TrimPrefix(detail+"; ", "; ") + form["leftovers"] + " no longer assigned: see banyan fleet prune " + path.Base()
			}
			t.add(path.Base(), form["site"], form["state"], orDash(detail))
			if diff && form["differences"] != "" {
				differences = append(differences, "", "--- "+form["site"], "+++ "+path.String())
				differences = append(differences, strings.Split(strings.TrimSuffix(form["differences"], "\n"), "\n")...)
			}
		}
	}
	if len(t.rows) == 1 {
		return nil
	}
	err := t.write(c.out)
	for i := 0; i < len(differences) && err == nil; i++ {
		err = c.printf("%s\n", clean(differences[i]))
	}
	return err
}

func newFleetSync(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "sync NAME [SITE]",
		Short: "Apply an assignment again where it has drifted or failed",
		Long: `Overwrite the drift of an assignment, and retry where it failed: at all its sites, or at the one
with the path SITE. It returns at once; a site that is offline gets it when it is back.`,
		Example: "  banyan fleet sync base\n  banyan fleet sync base /sites/berlin",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := assignmentPath(cmd, args[0])
			if err != nil {
				return err
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := at.call(ctx, model.Address{Path: path, Name: "sync"}, named{texts: texts("site", strings.Join(args[1:], ""))})
			if err != nil {
				return err
			}
			n, _ := strconv.Atoi(result(answer, "sites"))
			if c.json {
				return c.printJSON(map[string]int{"sites": n})
			}
			return c.printf("sites to be updated: %d\n", n)
		},
	}
}
