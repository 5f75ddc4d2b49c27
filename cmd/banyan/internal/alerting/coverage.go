package alerting

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/internal/rest"
	"banyan/model"

	"github.com/spf13/cobra"
)

func newCoverage(c *cli.Invocation) *cobra.Command {
	var check, onlyHoles, withMQTT bool
	cmd := &cobra.Command{
		Use:   "coverage [PATH]",
		Short: "Show where a failure would reach nobody, or lose data",
		Long: `Say for each site and device at or below PATH whether more than its reachability is watched, who
would be told if it went down now, and whether its settings and history would survive the loss of
its node. Then list the holes with their remedies. Nothing is sent. What this node cannot know, or
you may not see, is unknown.

With --check, the exit code is 1 while a device's failure would reach nobody, and otherwise 5 while
that is unknown for a device. A hole that an accepted-hole accepts does not count.`,
		Example: `  banyan coverage
  banyan coverage /sites/berlin --holes --check
  banyan create /coverage/lab accepted-hole paths=/devices/lab aspect=notified 'reason=test bench'`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: c.CompletePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			query := url.Values{"path": {path.String()}, "mqtt": {strconv.FormatBool(withMQTT)}}
			content, _, err := c.FetchRoute(cmd.Context(), cmd.Name(), rest.Prefix+"/coverage", query)
			if err != nil {
				return err
			}
			var report rest.Coverage
			if err := json.Unmarshal(content, &report); err != nil {
				return fmt.Errorf("read the node's report: %w", err)
			}

			if onlyHoles {
				report.Sites = report.Sites[:0]
				report.Devices = report.Devices[:0]
			}
			if err := printCoverage(c, &report); err != nil || !check {
				return err
			}
			return checkCoverage(&report)
		},
	}
	cmd.Flags().BoolVar(&check, "check", false, "exit with 1 while a device's failure would reach nobody")
	cmd.Flags().BoolVar(&onlyHoles, "holes", false, "list only the holes, without the sites and devices")
	cmd.Flags().BoolVar(&withMQTT, "mqtt", true, "include the devices that report to MQTT brokers")
	return cmd
}

func checkCoverage(report *rest.Coverage) error {
	switch {
	case report.Silent > 0:
		return fmt.Errorf("the failure of %s would reach nobody", deviceCount(report.Silent))
	case report.Uncertain > 0:
		return model.Errorf(model.KindUnavailable, "it is unknown whether the failure of %s would reach anybody", deviceCount(report.Uncertain))
	}
	return nil
}

func deviceCount(n int) string {
	if n == 1 {
		return "1 device"
	}
	return fmt.Sprintf("%d devices", n)
}

func printCoverage(c *cli.Invocation, report *rest.Coverage) error {
	if c.JSON {
		return c.PrintJSON(report)
	}

	var out strings.Builder
	if err := writeCoverage(&out, "SITE", report.Sites); err != nil {
		return err
	}
	if err := writeCoverage(&out, "DEVICE", report.Devices); err != nil {
		return err
	}
	for i := range report.Holes {
		h := &report.Holes[i]
		where, next := h.Path, "Remedy: "+h.Remedy
		if len(h.Devices) > 1 {
			where = deviceCount(len(h.Devices)) + " in " + h.Path
		}
		if h.AcceptedBy != "" {
			next = "Accepted by " + h.AcceptedBy + ": " + h.Reason
		}
		fmt.Fprintf(&out, "%s\n  %s\n", cli.Clean(fmt.Sprintf("%s (%s) %s: %s", h.State, h.Aspect, where, h.Detail)), cli.Clean(next))
	}
	if report.Standby > 0 {
		fmt.Fprintf(&out, "Standby routes would report the failure of %s during a cut.\n", deviceCount(report.Standby))
	}
	return c.Printf("%sHoles: %d open, %d accepted, %d unknown.\n", out.String(), report.Open, report.Accepted, report.Unknown)
}

func writeCoverage(out *strings.Builder, title string, entries []rest.CoverageEntry) error {
	if len(entries) == 0 {
		return nil
	}

	t := &cli.Table{}
	t.Add(title, "NODE", "WATCHED", "SETTINGS", "HISTORY", "NOTIFIED", "RECEIVERS")
	for i := range entries {
		e := &entries[i]
		t.Add(e.Path, e.Node, e.Watched, e.Settings, e.History, e.Notified, cli.OrDash(receiversOf(e)))
	}
	err := t.Write(out)
	out.WriteString("\n")
	return err
}

func receiversOf(e *rest.CoverageEntry) string {
	var names []string
	for i, r := range slices.Concat(e.Receivers, e.Standby) {
		if i >= len(e.Receivers) {
			r.Role = "standby"
		}
		name := r.Target
		if r.User != "" {
			name = r.User + " at " + name
		}
		if r.Role != "first" {
			name += " (" + r.Role + ")"
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if e.Partial && len(names) > 0 {
		names = append(names, "perhaps others")
	}
	return strings.Join(names, ", ")
}
