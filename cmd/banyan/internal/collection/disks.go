package collection

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newDisks(c *cli.Invocation) *cobra.Command {
	var limit uint
	cmd := &cobra.Command{
		Use:   "disks [PATH]",
		Short: "List the disks that will be full first",
		Long: `List the disks at or below PATH, of all sites, by their days until full. DAYS is empty where the
history of a disk supports no forecast; those disks follow, the fullest first. Disks whose device or
site does not answer are listed last, without values.`,
		Example: "  banyan disks --limit 1\n  banyan disks /sites/berlin --limit 0 --sort -used",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			below, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			query := url.Values{"path": {below.String()}, "limit": {strconv.FormatUint(uint64(limit), 10)}}
			content, _, err := c.FetchRoute(cmd.Context(), cmd.Name(), "/v1/disks", query)
			if err != nil {
				return err
			}
			return printDisks(c, cmd, content)
		},
	}
	cmd.Flags().UintVar(&limit, "limit", 20, "list at most this many disks; 0 lists all")
	c.Sortable(cmd)
	return cmd
}

type diskJSON struct {
	Path        string   `json:"path"`
	Name        string   `json:"name"`
	Site        string   `json:"site"`
	Device      string   `json:"device"`
	DeviceLabel string   `json:"device_label,omitempty"`
	Current     bool     `json:"current"`
	UsedPercent *float64 `json:"used_percent,omitempty"`
	Size        *float64 `json:"size_bytes,omitempty"`
	Days        *float64 `json:"days_until_full,omitempty"`
	Provisional bool     `json:"provisional,omitempty"`
}

func printDisks(c *cli.Invocation, cmd *cobra.Command, content []byte) error {
	var answer struct {
		Disks       []diskJSON
		Total       int
		NotCurrent  int `json:"not_current"`
		NotForecast int `json:"not_forecast"`
	}
	if err := json.Unmarshal(content, &answer); err != nil {
		return fmt.Errorf("read the node's list of disks: %w", err)
	}
	if answer.NotCurrent > 0 {
		c.Note("%d of %d disks have no current reading or forecast.", answer.NotCurrent, answer.Total)
	}
	if answer.NotForecast > 0 {
		c.Note("Devices that are left out because their node's release cannot forecast: %d.", answer.NotForecast)
	}
	if answer.Total > len(answer.Disks) {
		c.Note("These are the first %d of %d disks; --limit 0 lists all.", len(answer.Disks), answer.Total)
		c.NoteUnsorted()
	}
	if c.JSON {
		for _, disk := range answer.Disks {
			if err := c.PrintJSON(disk); err != nil {
				return err
			}
		}
		return nil
	}
	if answer.Total == 0 {
		if answer.NotForecast == 0 {
			c.Note("No disks are known. They come from hosts, their exporters and SNMP devices.")
		}
		return nil
	}

	t := &cli.Table{}
	t.Add("DEVICE", "DISK", "USED", "DAYS")
	for _, disk := range answer.Disks {
		var used, days string
		if disk.UsedPercent != nil {
			used = cli.ThreeDigits(*disk.UsedPercent) + " %"
		}
		if disk.Days != nil {
			days = strconv.FormatFloat(*disk.Days, 'f', -1, 64)
		}
		if disk.Provisional {
			days += " (provisional)"
		}
		t.Add(disk.Device, disk.Name, cmp.Or(used, "unknown"), cli.OrDash(days))
	}
	return c.PrintListing(cmd, t)
}
