package admin

import (
	"banyan/cmd/banyan/internal/cli"
	"banyan/topologies"

	"github.com/spf13/cobra"
)

func (t *topologyFlags) building() *cobra.Command {
	var port uint16
	cmd := &cobra.Command{
		Use:   "building DIR",
		Short: "Simulate the BACnet controllers of a building",
		Long: `Run BACnet/IP devices on this machine, until Ctrl-C. Two settings files in DIR are replaced by
ones that declare them, for "banyan apply":

  hvac.yaml     an air handler at 127.3.0.1 (instance 1234) with its mimic diagram,
                and three rooms behind a router at 127.3.0.2 (2101 to 2103)
  access.yaml   a door controller at 127.3.0.3 (3001)

The equipment reacts to commands. A card is presented every 15 seconds, a door is forced every
7 minutes, and the filter clogs every 12.`,
		Example: `  banyan topology building school &
  banyan apply school/hvac.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return topologies.ServeBuilding(cmd.Context(), args[0], port, func(line string) { t.Note("%s", cli.Clean(line)) })
		},
	}
	cmd.Flags().Uint16Var(&port, "port", 0, "UDP port of the devices (default free ones)")
	return cmd
}
