package contexts

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// newDevices is find --devices under a name of its own.
func newDevices(c *cli.Invocation) *cobra.Command {
	cmd := newFind(c)
	cmd.Use = "devices [WORD...]"
	cmd.Short = "List devices"
	cmd.Long = `List the devices of this node and of all sites below it, with their status, address, model and
key values. A WORD can be part of a name, an IP address, a subnet, a MAC address, a serial number,
a model or a version. "banyan add" adds a device.`
	cmd.Example = `  banyan devices
  banyan devices --status down,critical
  banyan devices freezer
  banyan devices 10.2.0.0/24 --csv > devices.csv`

	flags := cmd.Flags()
	_ = flags.Set("devices", "true") // newFind declares these flags
	_ = flags.MarkHidden("devices")
	flags.Lookup("csv").Usage = "print CSV, of all matches unless --limit is given"
	flags.Lookup("mqtt").Usage = "include the devices that report to MQTT brokers"
	return cmd
}

// printDevices prints the result of find --devices, and names the sites that did not answer: what
// was added or changed there since is not in the result.
func printDevices(ctx context.Context, c *cli.Invocation, cmd *cobra.Command, client *cli.Client, found *apiv1.FindResponse, path model.Path, asCSV bool) error {
	status, err := cli.Ask(ctx, client, "status", model.Address{}, client.Status.Status, &apiv1.StatusRequest{Limit: 1})
	if err != nil {
		return err
	}
	entries, now := found.GetEntries(), time.Now()
	switch {
	case c.JSON:
		err = printEntries(c, cmd, entries)
	case asCSV:
		t := deviceSheet(entries, status.GetNode())
		if err = c.SortListing(cmd, t); err == nil {
			err = cli.WriteSheet(c.Out, t.Rows)
		}
	case len(entries) == 0:
		c.Note("No device matches. `banyan devices` lists all, and `banyan add ADDRESS` adds one.")
	default:
		err = c.PrintListing(cmd, deviceTable(entries, status.GetNode(), now))
	}
	noteMoreMatches(c, found)
	for _, site := range status.GetSites() {
		if root, _ := model.ParsePath(site.GetPath()); !path.Contains(root) && !root.Contains(path) {
			continue
		}
		if site.GetAlertsLeftOut() {
			c.NoteLeftOut([]string{site.GetName()})
		}
		if site.GetStale() != "" {
			c.Note("%s has not answered for %s; its devices are listed as last known.", cli.Clean(site.GetName()), cli.Age(site.GetStale(), now))
		}
	}
	return err
}

func deviceTable(entries []*apiv1.Entry, node string, now time.Time) *cli.Table {
	t := &cli.Table{}
	t.Add("PATH", "STATUS", "STALE", "SITE", "KIND", "ADDRESS", "MODEL", "SERIAL", "VERSION", "VALUES", "LABEL")
	for _, e := range entries {
		d := e.GetDevice()
		t.Add(e.GetPath(), deviceStatus(e)+maintenanceMark(e), cli.OrDash(cli.Age(e.GetStale(), now)), siteOfEntry(e, node), e.GetKind(),
			cli.OrDash(d.GetAddress()), cli.OrDash(d.GetModel()), cli.OrDash(d.GetSerialNumber()), cli.OrDash(d.GetSoftwareVersion()), cli.OrDash(keyValuesText(d)), e.GetLabel())
	}
	return t
}

// deviceSheet has raw cells, which cli.WriteSheet escapes.
func deviceSheet(entries []*apiv1.Entry, node string) *cli.Table {
	t := &cli.Table{Rows: [][]string{{"path", "label", "status", "stale_since", "site", "kind", "address", "model", "serial_number", "description", "values", "tags", "software_version"}}}
	for _, e := range entries {
		d := e.GetDevice()
		t.Rows = append(t.Rows, []string{
			e.GetPath(), e.GetLabel(), deviceStatus(e), e.GetStale(), siteOfEntry(e, node), e.GetKind(),
			d.GetAddress(), d.GetModel(), d.GetSerialNumber(), d.GetDescription(), keyValuesText(d), model.Tags(e.GetTags()).String(), d.GetSoftwareVersion(),
		})
	}
	return t
}

// deviceStatus returns a device's status, or "disabled" instead of "ok" if it is not polled.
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
