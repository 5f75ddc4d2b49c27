package main

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/rest"

	"github.com/spf13/cobra"
)

func newStatus(c *cli) *cobra.Command {
	var limit int
	cmd := &cobra.Command{
		Use:   "status [PATH]",
		Short: "Show sites, devices that are down or unknown, and open alerts",
		Long: `Show on one screen what is wrong on this node and below it: each site, the devices and links
that are down or whose status is unknown, and the open alerts. The devices of an unreachable
site are counted and not listed. The last line says how much this node writes to disk, if known.

From best to worst, a status is ok, warning, unknown, error, critical or down. The exit code is 0
whatever the status is.`,
		Example:           "  banyan status\n  banyan status /regions/north --limit 100\n  banyan status --json",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: c.completePath,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := parsePath(cmd, args)
			if err != nil {
				return err
			}
			if limit < 1 || limit > 10_000 {
				return usagef(cmd, "--limit is 1 to 10000")
			}
			ctx, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			about := model.Address{Path: path}
			status, err := ask(ctx, at, "status", about, at.status.Status, &apiv1.StatusRequest{Path: path.String(), Limit: int32(limit)})
			if err != nil {
				return err
			}
			open, err := ask(ctx, at, "status", about, at.alerts.ListAlerts, &apiv1.ListAlertsRequest{Path: path.String(), Limit: uint32(limit)})
			if err != nil {
				return err
			}
			defer c.noteLeftOut(open.GetLeftOut())
			cannotWrite := at.cannotWrite(ctx)
			defer c.noteHealth(ctx, at, cannotWrite)
			return c.printOverview(status, open, limit, cannotWrite, at.diskWrites(ctx))
		},
	}
	cmd.Flags().IntVar(&limit, "limit", 15, "maximum number of rows in each section")
	return cmd
}

func (c *cli) printOverview(s *apiv1.StatusResponse, open *apiv1.ListAlertsResponse, limit int, cannotWrite bool, writes diskWrites) error {
	if c.json {
		list := []rest.Alert{}
		for _, a := range open.GetAlerts() {
			list = append(list, rest.AlertOf(a))
		}
		return c.printJSON(struct {
			rest.NetworkStatus
			OpenAlerts  []rest.Alert `json:"open_alerts"`
			OpenTotal   int64        `json:"open_total"`
			CannotWrite bool         `json:"cannot_write,omitempty"`
			diskWrites
		}{rest.StatusOf(s), list, open.GetTotal(), cannotWrite, writes})
	}
	headline := &table{}
	summary := statusText(s.GetStatus(), s.GetDown(), s.GetUnknown(), s.GetAlerts())
	if len(open.GetLeftOut()) > 0 {
		summary += ", but some alerts are left out"
	}
	if cannotWrite {
		summary = "cannot write, so what follows may be out of date"
	}
	headline.add(s.GetNode() + ": " + summary)
	now := time.Now()
	sections := []*table{headline, sitesTable(s.GetSites(), limit, now)}
	if len(s.GetProblems()) > 0 {
		t := &table{}
		t.add("DEVICE OR LINK", "STATUS", "STATE", "FOR", "DETAIL")
		for _, p := range s.GetProblems() {
			t.add(p.GetPath(), p.GetStatus(), orDash(p.GetState()), orDash(age(p.GetSince(), now)), p.GetDetail())
		}
		sections = append(sections, andMore(t, int(s.GetOmitted())))
	}
	t := &table{}
	if len(open.GetAlerts()) == 0 {
		t.add(noAlerts(open.GetLeftOut()))
	} else {
		t.add("ALERT", "SEVERITY", "STATE", "AGE", "NODE", "MESSAGE", "NOTES")
	}
	for _, a := range open.GetAlerts() {
		t.add(a.GetId(), a.GetSeverity(), alertState(a), age(a.GetSince(), now), a.GetNode(), a.GetMessage(), orDash(alertNotes(a)))
	}
	sections = append(sections, andMore(t, int(open.GetTotal())-len(open.GetAlerts())))
	return c.printSections(append(sections, writes.sections(s.GetNode())...)...)
}

// sitesTable lists the sites. If there are too many, those that are ok are left out first.
func sitesTable(sites []*apiv1.SiteStatus, limit int, now time.Time) *table {
	forHealthy := limit
	for _, s := range sites {
		if s.GetStatus() != "ok" {
			forHealthy--
		}
	}
	t, shown := &table{}, 0
	t.add("SITE", "PATH", "STATUS", "DEVICES", "DOWN", "UNKNOWN", "ALERTS")
	for _, s := range sites {
		if s.GetStatus() == "ok" {
			if forHealthy--; forHealthy < 0 {
				continue
			}
		}
		if shown == limit {
			break
		}
		shown++
		status := s.GetStatus()
		if s.GetStale() != "" {
			status = "unreachable for " + age(s.GetStale(), now)
		}
		alerts := fmt.Sprint(s.GetAlerts())
		if s.GetInMaintenance() > 0 {
			alerts += fmt.Sprintf(" (%d in maintenance)", s.GetInMaintenance())
		}
		if s.GetAlertsLeftOut() {
			alerts += " (some left out)"
		}
		t.add(s.GetName(), rootOfSite(s), status, fmt.Sprint(s.GetDevices()), fmt.Sprint(s.GetDown()), fmt.Sprint(s.GetUnknown()), alerts)
	}
	return andMore(t, len(sites)-shown)
}

func andMore(t *table, more int) *table {
	if more > 0 {
		t.add(fmt.Sprintf("and %d more", more))
	}
	return t
}

// statusText is like "down (3 down, 12 unknown, 1 alert)".
func statusText(status string, down, unknown, alerts int32) string {
	var counts []string
	for _, c := range []struct {
		n          int32
		one, other string
	}{{down, "down", ""}, {unknown, "unknown", ""}, {alerts, "alert", "alerts"}} {
		if c.n == 1 {
			counts = append(counts, "1 "+c.one)
		} else if c.n > 1 {
			counts = append(counts, fmt.Sprint(c.n, " ", cmp.Or(c.other, c.one)))
		}
	}
	if len(counts) == 0 {
		return status
	}
	return status + " (" + strings.Join(counts, ", ") + ")"
}

// entryStatus leaves out the count of devices where it would only count the entry itself.
func entryStatus(e *apiv1.Entry) string {
	if e.GetStatus() == "ok" && e.GetAlertsLeftOut() {
		return "ok (alerts left out)"
	}
	if e.GetStatusCause() == e.GetPath() && e.GetDown()+e.GetUnknown() <= 1 {
		return statusText(e.GetStatus(), 0, 0, e.GetAlerts())
	}
	return statusText(e.GetStatus(), e.GetDown(), e.GetUnknown(), e.GetAlerts())
}
