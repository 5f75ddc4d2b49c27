package main

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// printDevices prints the result of find --devices, and names the sites that did not answer: what
// was added or changed there since is not in the result.
func (c *cli) printDevices(ctx context.Context, cmd *cobra.Command, at *client, found *apiv1.FindResponse, path model.Path, asCSV bool) error {
	status, err := ask(ctx, at, "status", model.Address{}, at.status.Status, &apiv1.StatusRequest{Limit: 1})
	if err != nil {
		return err
	}
	entries, now := found.GetEntries(), time.Now()
	switch {
	case c.json:
		err = c.printEntries(cmd, entries)
	case asCSV:
		t := deviceSheet(entries, status.GetNode())
		if err = c.sortListing(cmd, t); err == nil {
			err = writeSheet(c.out, t.rows)
		}
	case len(entries) == 0:
		c.note("No device matches.")
	default:
		err = c.printListing(cmd, deviceTable(entries, status.GetNode(), now))
	}
	c.noteMoreMatches(found)
	for _, site := range status.GetSites() {
		if root, _ := model.ParsePath(site.GetPath()); !path.Contains(root) && !root.Contains(path) {
			continue
		}
		if site.GetAlertsLeftOut() {
			c.noteLeftOut([]string{site.GetName()})
		}
		if site.GetStale() != "" {
			c.note("%s has not answered for %s; its devices are listed as last known.", clean(site.GetName()), age(site.GetStale(), now))
		}
	}
	return err
}

func deviceTable(entries []*apiv1.Entry, node string, now time.Time) *table {
	t := &table{}
	t.add("PATH", "STATUS", "STALE", "SITE", "KIND", "ADDRESS", "MODEL", "SERIAL", "VERSION", "VALUES", "LABEL")
	for _, e := range entries {
		d := e.GetDevice()
		t.add(e.GetPath(), deviceStatus(e)+maintenanceMark(e), orDash(age(e.GetStale(), now)), siteOfEntry(e, node), e.GetKind(),
			orDash(d.GetAddress()), orDash(d.GetModel()), orDash(d.GetSerialNumber()), orDash(d.GetSoftwareVersion()), orDash(keyValuesText(d)), e.GetLabel())
	}
	return t
}

// deviceSheet has raw cells, which writeSheet escapes.
func deviceSheet(entries []*apiv1.Entry, node string) *table {
	t := &table{rows: [][]string{{"path", "label", "status", "stale_since", "site", "kind", "address", "model", "serial_number", "description", "values", "tags", "software_version"}}}
	for _, e := range entries {
		d := e.GetDevice()
		t.rows = append(t.rows, []string{
			e.GetPath(), e.GetLabel(), deviceStatus(e), e.GetStale(), siteOfEntry(e, node), e.GetKind(),
			d.GetAddress(), d.GetModel(), d.GetSerialNumber(), d.GetDescription(), keyValuesText(d), model.Tags(e.GetTags()).String(), d.GetSoftwareVersion(),
		})
	}
	return t
}

// deviceStatus does not call a device ok that nothing polls.
func deviceStatus(e *apiv1.Entry) string {
	if e.GetStatus() == "ok" && e.GetState() == "disabled" {
		return e.GetState()
	}
	return e.GetStatus()
}

func maintenanceMark(e *apiv1.Entry) string {
	if e.GetMaintenance() == nil {
		return ""
	}
	return " (in maintenance)"
}

func siteOfEntry(e *apiv1.Entry, node string) string {
	if via := e.GetVia(); len(via) > 0 {
		return via[len(via)-1]
	}
	return node
}

// keyValuesText marks each value that is not good with the reason.
func keyValuesText(d *apiv1.DeviceSummary) string {
	var texts []string
	for _, v := range d.GetValues() {
		number := strconv.FormatFloat(v.GetValue(), 'g', 3, 64)
		if math.Abs(v.GetValue()) >= 100 {
			number = strconv.FormatFloat(v.GetValue(), 'f', 0, 64)
		}
		text := strings.TrimSpace(fmt.Sprintf("%s %s %s", v.GetName(), number, v.GetUnit()))
		if v.GetQuality() != "good" {
			text += " (" + cmp.Or(v.GetReason(), v.GetQuality()) + ")"
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}
