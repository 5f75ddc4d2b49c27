package federation

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

var fleetFolder = model.MustPath("/fleet")

func newFleet(c *cli.Invocation) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "fleet",
		Short: "List all nodes below this one, and assign settings to them",
		Long: `List this node and all nodes below it with their health, version, platform, addresses and
certificate expiry. Details need an export that includes the node's /system; those of an offline
node are the last known. MANAGED says whether a site has opted in to assignments. A site is
"unlinked" if its link was removed while its mount stays.`,
		Example: `  banyan fleet
  banyan fleet assign base --sites '/sites/*' --file base.yaml
  banyan fleet status base --diff`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			rows, err := joinPages("nodes", func(texts map[string]string) (*apiv1.CallResponse, error) {
				return client.CallOfTenant(ctx, "", "", "inventory", texts)
			})
			if err != nil {
				return err
			}
			if c.JSON {
				return c.PrintRows(&rows)
			}

			var unlinked []string
			t := &cli.Table{}
			t.Add("NAME", "PATH", "CONNECTION", "STATUS", "VERSION", "PLATFORM", "CERTIFICATE", "MANAGED", "ADDRESSES")
			for i := range rows.Rows {
				cell := func(name string) string { return cli.OrDash(rows.Cell(i, name)) }
				day, _, _ := strings.Cut(cell("certificate_expires"), "T")
				status := cell("status")
				if status == "down" { // the node itself is up; some of its devices or links are down
					status = strings.TrimPrefix(cell("down")+" down below", "0 ")
				}
				t.Add(cell("name"), cell("path"), cell("connection"), status, cell("version"), cell("platform"), day, cell("managed"), cell("addresses"))
				if mount := rows.Cell(i, "unlinked_mount"); mount != "" {
					unlinked = append(unlinked, mount)
				}
			}

			if len(unlinked) > 0 {
				defer c.NoteProblem("these mounts have lost their links: "+strings.Join(unlinked, ", "), "remove each, or give it another link")
			}
			return c.PrintListing(cmd, t)
		},
	}
	c.Sortable(cmd)
	cmd.AddCommand(newFleetAssign(c), newFleetStatus(c), newFleetSync(c), newFleetResume(c), newFleetPrune(c), newFleetUpgrade(c), newFleetStandby(c))
	cmd.AddCommand(newFleetLogs(c), newFleetLogLevel(c), newFleetBundle(c), newFleetRestart(c))
	cmd.AddCommand(newFleetNetworkTests(c)...)
	cmd.AddCommand(newFleetTry(c))
	return cmd
}

// allPages calls a function that returns a table in pages.
func allPages(ctx context.Context, client *cli.Client, function model.Address, name string) (cli.ResultTable, error) {
	return joinPages(name, func(texts map[string]string) (*apiv1.CallResponse, error) {
		return client.Call(ctx, function, cli.Named{Texts: texts})
	})
}

func joinPages(name string, call func(texts map[string]string) (*apiv1.CallResponse, error)) (all cli.ResultTable, err error) {
	for offset := ""; offset != "0"; {
		answer, err := call(cli.Texts("offset", offset))
		if err != nil {
			return all, err
		}
		page := cli.TableOf(answer, name)
		page.Rows = append(all.Rows, page.Rows...)
		all, offset = page, cli.Result(answer, "next")
		if offset == "" {
			break
		}
	}
	return all, nil
}

// assignmentPath takes a name, or the path of an assignment at another node.
func assignmentPath(cmd *cobra.Command, args []string) (model.Path, error) {
	if strings.HasPrefix(args[0], "/") {
		return cli.ParsePath(cmd, args)
	}
	path, err := fleetFolder.Child(args[0])
	if err != nil {
		return path, cli.Usagef(cmd, "%v", err)
	}
	return path, nil
}

func newFleetStatus(c *cli.Invocation) *cobra.Command {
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
  not-managed  it has not opted in
  taken-back   devices stopped answering, and it restored their connection settings

A staged assignment also shows each site's ring, and how its roll-out stands.`,
		Example: "  banyan fleet status\n  banyan fleet status base --diff",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			if len(args) == 0 {
				found, err := client.Find(ctx, fleetFolder, &apiv1.FindRequest{Path: fleetFolder.String(), Kinds: []string{"fleet-assignment"}}, 1000)
				if err != nil {
					return err
				}
				for _, e := range found.GetEntries() {
					args = append(args, e.GetPath())
				}
			}
			if len(args) == 0 {
				c.Note(`There are no assignments. Make one with "banyan fleet assign".`)
			}
			var paths []model.Path
			for _, name := range args {
				path, err := assignmentPath(cmd, []string{name})
				if err != nil {
					return err
				}
				paths = append(paths, path)
			}
			return printFleetStatus(ctx, c, client, paths, diff)
		},
	}
	cmd.Flags().BoolVar(&diff, "diff", false, "also show what differs at each site")
	return cmd
}

// noteNoSites prints the likely reasons why an assignment matches no site.
func noteNoSites(ctx context.Context, c *cli.Invocation, client *cli.Client, path model.Path) {
	info, _ := client.Describe(ctx, path) // the general note is useful without it
	if problem, _ := cli.ReadingOf(info, "problem"); problem.GetValue().GetStringValue() != "" {
		c.Note("%s is applied nowhere: %s.", path, cli.Clean(problem.GetValue().GetStringValue()))
		return
	}

	c.Note("%s reaches no site. Check its pattern with `banyan get %[1]s:sites`, that the sites export their /system, and that its author may see them.", path)
	if tags, _ := cli.ReadingOf(info, "site_tags"); tags.GetValue().GetStringValue() != "" {
		c.Note("It is only for sites whose tags match %s. To tag one, run there: `banyan tags /system KEY=VALUE`.", cli.Clean(tags.GetValue().GetStringValue()))
	}
}

func printFleetStatus(ctx context.Context, c *cli.Invocation, client *cli.Client, assignments []model.Path, diff bool) error {
	t := &cli.Table{}
	t.Add("ASSIGNMENT", "SITE", "RING", "STATE", "DETAIL")
	var rollouts, differences []string
	for _, path := range assignments {
		rows, err := allPages(ctx, client, model.Address{Path: path, Name: "status"}, "sites")
		if err != nil {
			return err
		}
		if len(rows.Rows) == 0 {
			noteNoSites(ctx, c, client, path)
		}
		phase, reason, err := rolloutOf(ctx, client, path)
		if err != nil {
			return err
		}
		if phase != "" {
			rollouts = append(rollouts, "", describeRollout(path, phase, reason))
		}

		for _, row := range rows.Rows {
			form := map[string]string{"assignment": path.Base()}
			if phase != "" {
				form["rollout"], form["rollout_detail"] = phase, reason
			}
			for i, cell := range row.GetListValue().GetValues()[:min(len(rows.Names), len(row.GetListValue().GetValues()))] {
				form[rows.Names[i]] = cell.GetStringValue()
			}
			if c.JSON {
				if err := c.PrintJSON(form); err != nil {
					return err
				}
				continue
			}
			detail := form["detail"]
			if n, _ := strconv.Atoi(form["leftovers"]); n > 0 {
				detail = strings.TrimPrefix(detail+"; ", "; ") + form["leftovers"] + " no longer assigned: see banyan fleet prune " + path.Base()
			}
			t.Add(path.Base(), form["site"], cli.OrDash(form["ring"]), form["state"], cli.OrDash(detail))
			if diff && form["differences"] != "" {
				differences = append(differences, "", "--- "+form["site"], "+++ "+path.String())
				differences = append(differences, strings.Split(strings.TrimSuffix(form["differences"], "\n"), "\n")...)
			}
		}
	}
	if len(t.Rows) == 1 {
		return nil
	}
	if len(rollouts) == 0 { // only staged assignments have rings
		for i, row := range t.Rows {
			t.Rows[i] = slices.Delete(row, 2, 3)
		}
	}

	err := t.Write(c.Out)
	lines := slices.Concat(rollouts, differences)
	for i := 0; i < len(lines) && err == nil; i++ {
		err = c.Printf("%s\n", cli.Clean(lines[i]))
	}
	return err
}

func newFleetSync(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:   "sync NAME [SITE]",
		Short: "Apply an assignment again where it has drifted or failed",
		Long: `Overwrite the drift of an assignment, and retry where it failed: at all its sites, or at the one
with the path SITE. It returns at once; a site that is offline gets it when it is back.`,
		Example: "  banyan fleet sync base\n  banyan fleet sync base /sites/berlin",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := assignmentPath(cmd, args)
			if err != nil {
				return err
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			answer, err := client.Call(ctx, model.Address{Path: path, Name: "sync"}, cli.Named{Texts: cli.Texts("site", strings.Join(args[1:], ""))})
			if err != nil {
				return err
			}
			n, _ := strconv.Atoi(cli.Result(answer, "sites"))
			if c.JSON {
				return c.PrintJSON(map[string]int{"sites": n})
			}
			return c.Printf("sites to be updated: %d\n", n)
		},
	}
}
