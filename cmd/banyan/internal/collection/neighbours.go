package collection

import (
	"encoding/json"
	"fmt"
	"net/url"

	"banyan/cmd/banyan/internal/cli"

	"github.com/spf13/cobra"
)

func newNeighbours(c *cli.Invocation) *cobra.Command {
	return &cobra.Command{
		Use:     "neighbours [PATH]",
		Aliases: []string{"neighbors"},
		Short:   "List the cables between devices, from LLDP and CDP",
		Long: `List the cables that the devices of this node and of all nodes below it report, one a line.
With PATH, list those with an end at or below it. A neighbour that is not monitored is shown by the
name that it announces. STATE is one of:

  seen        a device that answers reports the cable
  remembered  none does, for example because the device at one end is down
  stale       the site is unreachable, and this was last known

Sites that are unreachable, or that do not know where they are plugged in, are named on standard
error.`,
		Example: "  banyan neighbours\n  banyan neighbours /sites/berlin --json",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			below, err := cli.ParsePath(cmd, args)
			if err != nil {
				return err
			}
			content, _, err := c.FetchRoute(cmd.Context(), cmd.Name(), "/v1/neighbours", url.Values{"path": {below.String()}})
			if err != nil {
				return err
			}
			return printCables(c, content)
		},
	}
}

type cableJSON struct {
	A          string `json:"a"`
	APort      string `json:"a_port"`
	B          string `json:"b"`
	BPort      string `json:"b_port"`
	BMonitored bool   `json:"b_monitored"`
	State      string `json:"state"`
	Protocols  string `json:"protocols"`
	Site       string `json:"site"`
	AInterface string `json:"a_interface,omitempty"`
	BInterface string `json:"b_interface,omitempty"`

	AToB        *float64 `json:"a_to_b_bps,omitempty"`
	BToA        *float64 `json:"b_to_a_bps,omitempty"`
	AToBPercent *float64 `json:"a_to_b_percent,omitempty"`
	BToAPercent *float64 `json:"b_to_a_percent,omitempty"`
	trafficJSON
}

func printCables(c *cli.Invocation, content []byte) error {
	var answer struct {
		Cables []cableJSON
		Sites  []struct{ Detail string }
	}
	if err := json.Unmarshal(content, &answer); err != nil {
		return fmt.Errorf("read the node's list of cables: %w", err)
	}
	for _, site := range answer.Sites {
		if site.Detail != "" {
			c.Note("%s.", cli.Clean(site.Detail))
		}
	}
	if c.JSON {
		for _, cable := range answer.Cables {
			if err := c.PrintJSON(cable); err != nil {
				return err
			}
		}
		return nil
	}
	if len(answer.Cables) == 0 {
		c.Note("No cables are known. They come from SNMP devices that have LLDP or CDP switched on.")
		return nil
	}
	t := &cli.Table{}
	t.Add("A", "A_PORT", "B", "B_PORT", "STATE", "PROTOCOLS")
	for _, cable := range answer.Cables {
		t.Add(cable.A, cable.APort, cable.B, cli.OrDash(cable.BPort), cable.State, cable.Protocols)
	}
	return t.Write(c.Out)
}
