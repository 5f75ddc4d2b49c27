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

func newPorts(c *cli.Invocation) *cobra.Command {
	var limit uint
	var site string
	cmd := &cobra.Command{
		Use:   "ports [PATH]",
		Short: "List the busiest network ports",
		Long: `List the ports of the SNMP devices at or below PATH, the busiest first. LOAD is the traffic of the
busier direction, in percent of the port's speed. TRAFFIC is one of:

  good     the rates are current
  stale    the device or its site does not answer, and the rates were last known
  unknown  there are no rates, for example before the second poll

Stale and unknown ports are listed last. Unreachable sites are named on standard error.`,
		Example: "  banyan ports /sites/berlin --limit 1\n  banyan ports --limit 0 --sort -in",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			below, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			query := url.Values{"path": {below.String()}, "site": {site}, "limit": {strconv.FormatUint(uint64(limit), 10)}}
			content, _, err := c.FetchRoute(cmd.Context(), cmd.Name(), "/v1/ports", query)
			if err != nil {
				return err
			}
			return printPorts(c, cmd, content)
		},
	}
	cmd.Flags().UintVar(&limit, "limit", 20, "list at most this many ports; 0 lists all")
	cmd.Flags().StringVar(&site, "site", "", "list only the ports that the node of this `NAME` polls")
	c.Sortable(cmd)
	return cmd
}

// trafficJSON is what ports and cables have in common. What is unknown is left out.
type trafficJSON struct {
	Traffic string   `json:"traffic,omitempty"`
	Link    string   `json:"link,omitempty"`
	Speed   *float64 `json:"speed,omitempty"`
	Sampled string   `json:"sampled,omitempty"`
}

type portJSON struct {
	Site        string   `json:"site"`
	Device      string   `json:"device"`
	DeviceLabel string   `json:"device_label,omitempty"`
	Port        string   `json:"port"`
	Description string   `json:"description,omitempty"`
	Interface   string   `json:"interface"`
	In          *float64 `json:"in_bps,omitempty"`
	Out         *float64 `json:"out_bps,omitempty"`
	InPercent   *float64 `json:"in_percent,omitempty"`
	OutPercent  *float64 `json:"out_percent,omitempty"`
	trafficJSON
}

func printPorts(c *cli.Invocation, cmd *cobra.Command, content []byte) error {
	var answer struct {
		Ports      []portJSON
		Sites      []struct{ Detail string }
		Total      int
		NotCurrent int `json:"not_current"`
	}
	if err := json.Unmarshal(content, &answer); err != nil {
		return fmt.Errorf("read the node's list of ports: %w", err)
	}
	for _, site := range answer.Sites {
		if site.Detail != "" {
			c.Note("%s.", cli.Clean(site.Detail))
		}
	}
	if answer.NotCurrent > 0 {
		c.Note("The traffic of %d of %d ports is stale or unknown.", answer.NotCurrent, answer.Total)
	}
	if c.JSON {
		for _, port := range answer.Ports {
			if err := c.PrintJSON(port); err != nil {
				return err
			}
		}
		return nil
	}
	if answer.Total == 0 {
		c.Note("No ports are known. They come from SNMP devices.")
		return nil
	}
	if answer.Total > len(answer.Ports) {
		c.NoteUnsorted()
	}
	t := &cli.Table{}
	t.Add("DEVICE", "PORT", "LOAD", "IN", "OUT", "SPEED", "LINK", "TRAFFIC")
	for _, p := range answer.Ports {
		load := "-"
		if known := cmp.Or(p.InPercent, p.OutPercent); known != nil {
			load = cli.ThreeDigits(max(*known, *cmp.Or(p.OutPercent, known))) + " %"
		}
		t.Add(p.Device, p.Port, load, cli.BitRate(p.In), cli.BitRate(p.Out), cli.BitRate(p.Speed), cli.OrDash(p.Link), p.Traffic)
	}
	return c.PrintListing(cmd, t)
}
