package alerting

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// maxCheckNodes limits the nodes, and the overrides, that one command looks for.
const maxCheckNodes = 100_000

func newChecks(c *cli.Invocation) *cobra.Command {
	var problems bool
	cmd := &cobra.Command{
		Use:   "checks [PATH]",
		Short: "List the checks of devices, and change their thresholds",
		Long: `List the checks of a row, a device or a folder, or of all devices on all tiers, with their states
and thresholds. SOURCE says where the thresholds come from: the check's default, the device's own
limits, or an override. A check is unused while its part, such as a port, has never been in use.
For a device, a note names the classes of parts that nothing watches.`,
		Example: `  banyan checks /devices/sw1
  banyan checks --problems
  banyan checks set /devices/sw1 temperature warning=60 critical=70`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			t, listed, unwatched := &cli.Table{}, 0, ""
			t.Add("PATH", "CHECK", "STATE", "VALUE", "WARNING", "CRITICAL", "SOURCE", "NOTES")
			err := forEachCheckNode(c, cmd, args, func(ctx context.Context, client *cli.Client, node checkNode) error {
				noteNotificationsOff(ctx, c, client, node)
				for offset := "0"; ; {
					answer, err := node.call(ctx, client, "list", cli.Texts("offset", offset, "problems", map[bool]string{true: "true"}[problems]))
					if err != nil {
						return err
					}
					page := cli.TableOf(answer, "checks")
					listed += len(page.Rows)
					if !c.JSON {
						addChecks(t, &page)
					} else if err := printChecks(c, &page); err != nil {
						return err
					}
					unwatched = cli.Result(answer, "unwatched")
					if offset = cli.Result(answer, "next"); offset == "0" || offset == "" {
						return nil
					}
				}
			})
			switch {
			case listed == 0 && err == nil && problems:
				c.Note("No check has a problem.")
			case listed == 0 && err == nil:
				c.Note("There are no checks. They come with the drivers and profiles of devices.")
			case listed > 0 && !c.JSON:
				err = cmp.Or(c.PrintListing(cmd, t), err)
			}
			if unwatched != "" {
				c.Note("Not watched on this device: %s.", cli.Clean(unwatched))
			}
			return err
		},
	}
	cmd.Flags().BoolVar(&problems, "problems", false, "only the states warning, critical and unknown")
	c.Sortable(cmd)
	cmd.AddCommand(newChecksSet(c), newChecksUnset(c), newChecksAccept(c), newChecksOverrides(c))
	return cmd
}

// addChecks adds a line for each check. A value gets its variable's name if it is a boolean, or if its
// row has several checks of that name.
func addChecks(t *cli.Table, page *cli.ResultTable) {
	sameName := map[[2]string]int{}
	for i := range page.Rows {
		sameName[[2]string{page.Cell(i, "path"), page.Cell(i, "check")}]++
	}

	for i := range page.Rows {
		cell := func(name string) string { return page.Cell(i, name) }
		value, source := cell("value"), cell("source")
		if value != "" {
			value = strings.TrimSpace(value + " " + cell("unit"))
		}
		bare := value == "true" || value == "false"
		if value != "" && (bare || sameName[[2]string{cell("path"), cell("check")}] > 1) {
			value = cell("variable") + "=" + value
		}
		if names := cell("overrides"); names != "" {
			source += " (" + names + ")"
		}
		notes := []string{cell("detail")}
		if cell("severity") != "" {
			notes = append(notes, "its alerts are "+cell("severity"))
		}
		detail := strings.TrimPrefix(strings.Join(notes, "; "), "; ")
		t.Add(cell("path"), cli.OrDash(cell("check")), cell("state"), cli.OrDash(value), cli.OrDash(cell("warning")), cli.OrDash(cell("critical")), source, cli.OrDash(detail))
	}
}

// printChecks prints a JSON object for each check. A missing threshold is null.
func printChecks(c *cli.Invocation, page *cli.ResultTable) error {
	for _, row := range page.Rows {
		form := map[string]any{}
		for i, cell := range row.GetListValue().GetValues()[:min(len(page.Names), len(row.GetListValue().GetValues()))] {
			form[page.Names[i]] = cell.AsInterface()
		}
		if err := c.PrintJSON(form); err != nil {
			return err
		}
	}
	return nil
}

// checkNode is a node that a command on checks applies to.
type checkNode struct {
	checks model.Path // its context of the kind checks
	path   string     // what the command selects there; empty for all its devices
}

func (n checkNode) call(ctx context.Context, client *cli.Client, function string, given map[string]string) (*apiv1.CallResponse, error) {
	if n.path != "" {
		given["path"] = n.path
	}
	return client.Call(ctx, model.Address{Path: n.checks, Name: function}, cli.Named{Texts: given})
}

// checkNodes returns the node that owns a path, and the nodes below the path. It prints a note for each
// node whose checks are not available.
func checkNodes(ctx context.Context, c *cli.Invocation, client *cli.Client, path model.Path) ([]checkNode, error) {
	found, err := client.Find(ctx, model.Root, &apiv1.FindRequest{Path: "/", Kinds: []string{"checks", "node"}}, maxCheckNodes)
	if err != nil {
		return nil, err
	}
	var nodes []checkNode
	var owner checkNode
	var roots []model.Path
	for _, e := range found.GetEntries() {
		entryPath, _ := model.ParsePath(e.GetPath()) // the node wrote it
		switch root := entryPath.Parent(); {
		case e.GetKind() == "node":
			roots = append(roots, root)
		case path.Contains(root):
			nodes = append(nodes, checkNode{checks: entryPath})
		case root.Contains(path) && entryPath.Depth() > owner.checks.Depth():
			owner = checkNode{entryPath, path.String()}
		}
	}
	hasChecks := map[model.Path]bool{}
	for _, n := range nodes {
		hasChecks[n.checks.Parent()] = true
	}
	roots = append(roots, rootsWithDevices(ctx, client, path)...)
	slices.SortFunc(roots, model.Path.Compare)
	for _, root := range slices.Compact(roots) {
		if path.Contains(root) && !hasChecks[root] {
			c.Note("The node at %s is left out: it has no checks in its release, or does not show you its /checks. See \"related\" in its export and your rules.", root)
		}
	}
	below, _ := owner.checks.Parent().Below(path)
	ownerApplies := len(nodes) == 0 || model.MustPath("/devices").Contains(below)
	if owner.path != "" && ownerApplies && !hasChecks[path] {
		nodes = append(nodes, owner)
	}
	if len(nodes) == 0 {
		return nil, &model.Error{Kind: model.KindNotFound, Detail: "no node shows you its checks", Remedy: "you need the right view on its /checks, or related for the devices, in your rule and in each export on the way"}
	}
	slices.SortFunc(nodes, func(a, b checkNode) int { return a.checks.Parent().Compare(b.checks.Parent()) })
	return nodes, nil
}

// rootsWithDevices returns the roots of the nodes that have devices at or below a path. That finds the
// nodes that export only some devices, and so no /system. Tenants are skipped, since they have checks
// of their own.
func rootsWithDevices(ctx context.Context, client *cli.Client, path model.Path) (roots []model.Path) {
	status, _ := cli.AskPage(ctx, client, "checks", model.Address{}, client.Status.Status, &apiv1.StatusRequest{Path: path.String(), Limit: 1}) // the calls that follow report errors
	for _, site := range status.GetSites() {
		root, _ := model.ParsePath(rootOfSite(site)) // the node wrote it
		ofTenant := strings.Contains(site.GetPath(), "/tenants") && !cli.ProbeRoot.MatchString(site.GetPath())
		if site.GetDevices() > 0 && !ofTenant {
			roots = append(roots, root)
		}
	}
	return roots
}

// forEachCheckNode runs do for each node of the path in args. One that fails does not stop the others.
func forEachCheckNode(c *cli.Invocation, cmd *cobra.Command, args []string, do func(context.Context, *cli.Client, checkNode) error) error {
	return forEachCheckNodeThen(c, cmd, args, do, nil)
}

// forEachCheckNodeThen is forEachCheckNode, and afterwards calls then unless that is nil.
func forEachCheckNodeThen(c *cli.Invocation, cmd *cobra.Command, args []string, do func(context.Context, *cli.Client, checkNode) error, then func(context.Context, laterSites)) error {
	path, err := cli.ParsePath(cmd, args)
	if err != nil {
		return err
	}
	ctx, client, stop, err := c.Connect(cmd.Context())
	if err != nil {
		return err
	}
	defer stop()
	nodes, err := checkNodes(ctx, c, client, path)
	changes := cmd.Name() == "set" || cmd.Name() == "unset"
	reachesSeveral := len(nodes) > 1 || hasSiteBelow(path, nodes)
	if changes && reachesSeveral {
		client.BeginBatch()
	}
	for _, node := range nodes {
		failure := do(ctx, client, node)
		if errors.Is(failure, context.Canceled) {
			return failure
		} else if failure != nil && err != nil {
			c.Note("%s", cli.Clean(failure.Error()))
		}
		err = cmp.Or(err, failure)
	}
	if then != nil {
		then(ctx, laterSites{c, client, path, nodes})
	}
	return err
}

// noteNotificationsOff prints a note if a node's checks are set to notify nobody.
func noteNotificationsOff(ctx context.Context, c *cli.Invocation, client *cli.Client, node checkNode) {
	info, err := client.Describe(ctx, node.checks)
	if notify, has := cli.ReadingOf(info, "notify"); err == nil && has && !notify.GetValue().GetBoolValue() {
		c.Note("These checks notify nobody. To switch that on, run `banyan set %s:notify true`.", node.checks)
	}
}
