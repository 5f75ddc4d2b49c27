package alerting

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

var checkParameters = []string{"warning", "critical", "hysteresis", "delay", "enabled", "severity"}

// checkSelection has the flags that narrow an override, by the names of its settings.
type checkSelection map[string]*string

func checkSelectionFlags(cmd *cobra.Command) checkSelection {
	flags := cmd.Flags()
	return checkSelection{
		"tags":      flags.String("tags", "", "only where the tags match this `SELECTOR`, like role=access"),
		"name":      flags.String("name", "", "only ports and other rows whose name matches these `PATTERNS`, like 'Te*,Po*'"),
		"alias":     flags.String("alias", "", "only ports whose alias matches these `PATTERNS`, like '*uplink*'"),
		"neighbour": flags.String("neighbour", "", "only ports whose LLDP or CDP neighbour matches these `PATTERNS`, like 'core-*'"),
	}
}

// given returns the flags that have a value, as arguments.
func (s checkSelection) given() map[string]string {
	all := map[string]string{}
	for name, value := range s {
		if *value != "" {
			all[name] = *value
		}
	}
	return all
}

// splitSelection reads [PATH] CHECK from the front of the arguments.
func splitSelection(cmd *cobra.Command, args []string, selection checkSelection) (path []string, check string, rest []string, err error) {
	if strings.HasPrefix(args[0], "/") {
		path, args = args[:1], args[1:]
	}
	switch {
	case len(path) == 0 && len(selection.given()) == 0:
		return nil, "", nil, cli.Usagef(cmd, "give a path or --tags, --name, --alias or --neighbour; /devices is all devices of this node")
	case len(args) == 0 || strings.Contains(args[0], "="):
		return nil, "", nil, cli.Usagef(cmd, "name a check, such as temperature")
	}
	return path, args[0], args[1:], nil
}

func printOverride(c *cli.Invocation, verb string, answer *apiv1.CallResponse) error {
	if c.JSON {
		return c.PrintJSON(map[string]string{"override": cli.Result(answer, "override")})
	}
	return c.Printf("%s %s\n", verb, cli.Clean(cli.Result(answer, "override")))
}

func newChecksSet(c *cli.Invocation) *cobra.Command {
	var selection checkSelection
	cmd := &cobra.Command{
		Use:   "set [PATH] CHECK NAME=VALUE...",
		Short: "Override the thresholds of a check, its delay or severity, or whether it runs",
		Long: `Override warning, critical, hysteresis, delay, enabled or severity for a row, a device or a folder.
Flags narrow that to some tags, or to ports by name, alias or neighbour. The value "default" takes one
back. The override is stored on the node that polls the device. Without a path, or with one above
several nodes or tenants, each of them gets it. If sites are among them, a fleet assignment
gives it to those that join later and accept assignments.`,
		Example: `  banyan checks set /devices/sw1 temperature warning=60 critical=70
  banyan checks set --tags role=access port-down enabled=false
  banyan checks set --alias '*uplink*' port-down severity=critical
  banyan checks set /sites/berlin/devices/sw1 temperature warning=default`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, check, pairs, err := splitSelection(cmd, args, selection)
			if err != nil {
				return err
			}
			given := selection.given()
			given["check"] = check
			for _, pair := range pairs {
				name, value, _ := strings.Cut(pair, "=")
				if !slices.Contains(checkParameters, name) || value == "" || given[name] != "" {
					return cli.Usagef(cmd, "%q: write NAME=VALUE once for any of %s", pair, strings.Join(checkParameters, ", "))
				}
				given[name] = value
			}
			if len(pairs) == 0 {
				return cli.Usagef(cmd, "give NAME=VALUE for any of %s", strings.Join(checkParameters, ", "))
			}
			var overrides []model.Path
			return forEachCheckNodeThen(c, cmd, path, func(ctx context.Context, client *cli.Client, node checkNode) error {
				answer, err := node.call(ctx, client, "set", maps.Clone(given))
				if err != nil {
					return err
				}
				override, _ := model.ParsePath(cli.Result(answer, "override")) // the node wrote it
				overrides = append(overrides, override)
				return printOverride(c, "set", answer)
			}, func(ctx context.Context, later laterSites) { later.set(ctx, given, overrides) })
		},
	}
	selection = checkSelectionFlags(cmd)
	return cmd
}

func newChecksUnset(c *cli.Invocation) *cobra.Command {
	var selection checkSelection
	cmd := &cobra.Command{
		Use:               "unset [PATH] CHECK",
		Short:             "Remove an override",
		Long:              "Remove the override that was set with the same path, flags and check, and its fleet assignment.",
		Example:           "  banyan checks unset /devices/sw1 temperature\n  banyan checks unset --tags role=access port-down",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, check, rest, err := splitSelection(cmd, args, selection)
			if err != nil {
				return err
			}
			if len(rest) > 0 {
				return cli.Usagef(cmd, "to take back one value, use `banyan checks set` with NAME=default")
			}
			var absent error // from a node without such an override; it is returned only if no node has one
			removed := false
			given := selection.given()
			given["check"] = check
			err = forEachCheckNodeThen(c, cmd, path, func(ctx context.Context, client *cli.Client, node checkNode) error {
				answer, err := node.call(ctx, client, "unset", maps.Clone(given))
				if model.KindOf(err) == model.KindConflict {
					absent = err
					return nil
				} else if err != nil {
					return err
				}
				removed = true
				return printOverride(c, "removed", answer)
			}, func(ctx context.Context, later laterSites) { removed = later.unset(ctx, given) || removed })
			if err == nil && !removed {
				return absent
			}
			return err
		},
	}
	selection = checkSelectionFlags(cmd)
	return cmd
}

func newChecksAccept(c *cli.Invocation) *cobra.Command {
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "accept PATH",
		Short: "Take the present state of ports and other parts as the expected one",
		Long: `A port that was up is expected to stay up and as fast, and a part that was watched to stay there.
This command takes the present state of a part, a device or a folder as the expected one. The alerts
of ports that are down or slower and of parts that are lost end. Those parts are watched again once
they are back.`,
		Example:           "  banyan checks accept /devices/sw1 --dry-run\n  banyan checks accept /devices/sw1/interfaces/Gi1-0-7",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			counts, answered := map[string]int{"accepted": 0, "unknown": 0}, false
			err := forEachCheckNode(c, cmd, args, func(ctx context.Context, client *cli.Client, node checkNode) error {
				answer, err := node.call(ctx, client, "accept", cli.Texts("dry_run", map[bool]string{true: "true"}[dryRun]))
				parts := cli.TableOf(answer, "parts")
				for i := range parts.Rows {
					c.Note("%s %s", map[bool]string{false: "Accepted", true: "Would accept"}[dryRun], cli.Clean(parts.Cell(i, "path")))
				}
				for name := range counts {
					n, _ := strconv.Atoi(cli.Result(answer, name))
					counts[name] += n
				}
				answered = answered || err == nil
				return err
			})
			if !answered {
				return err
			}
			if counts["unknown"] > 0 {
				c.Note("Left as they were, because they have no good value now: %d", counts["unknown"])
			}
			if c.JSON {
				return cmp.Or(err, c.PrintJSON(counts))
			}
			if dryRun {
				return cmp.Or(err, c.Printf("parts that would be accepted: %d\n", counts["accepted"]))
			}
			return cmp.Or(err, c.Printf("parts no longer expected to be in use: %d\n", counts["accepted"]))
		},
	}
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only list the parts that would be accepted")
	return cmd
}

func newChecksOverrides(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:     "overrides",
		Short:   "List the overrides of all nodes",
		Long:    "List the overrides of this node and of the nodes below it. Each is a context, which `banyan remove` removes.",
		Example: "  banyan checks overrides",
		Args:    cobra.NoArgs,
		RunE: c.Connected(func(ctx context.Context, client *cli.Client, _ []string) error {
			found, err := client.Find(ctx, model.Root, &apiv1.FindRequest{Path: "/", Kinds: []string{"check-override"}}, maxCheckNodes)
			if err != nil {
				return err
			}
			if len(found.GetEntries()) == 0 {
				c.Note(`There are no overrides. Make one with "banyan checks set".`)
				return nil
			}
			return printOverrides(ctx, c, client, found.GetEntries())
		}),
	}
}

func printOverrides(ctx context.Context, c *cli.Invocation, client *cli.Client, entries []*apiv1.Entry) error {
	names := slices.Concat([]string{"check", "target", "tags"}, checkParameters, []string{"name", "alias", "neighbour"})
	t := &cli.Table{}
	t.Add(strings.Fields(strings.ToUpper("override " + strings.Join(names, " ")))...)
	for _, e := range entries {
		path, _ := model.ParsePath(e.GetPath()) // the node wrote it
		info, err := client.Describe(ctx, path)
		if err != nil {
			return err
		}
		cells := []string{e.GetPath()}
		form := map[string]any{"override": e.GetPath()}
		for _, name := range names {
			r, _ := cli.ReadingOf(info, name)
			text := cli.CellText(r.GetType(), r.GetValue())
			cells = append(cells, cli.OrDash(text))
			if text != "" {
				form[name] = cli.ValueJSON(r.GetType(), r.GetValue())
			}
		}
		t.Add(cells...)
		if c.JSON {
			if err := c.PrintJSON(form); err != nil {
				return err
			}
		}
	}
	if c.JSON {
		return nil
	}
	return t.Write(c.Out)
}
