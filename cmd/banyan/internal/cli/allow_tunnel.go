package cli

import (
	"strings"

	"banyan/internal/net/tunnel"
	"banyan/model"

	"github.com/spf13/cobra"
)

// AllowTunnel is the flag --allow-tunnel of the commands that redeem an invitation.
type AllowTunnel []string

// Add adds the flag to a command.
func (a *AllowTunnel) Add(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar((*[]string)(a), "allow-tunnel", nil,
		"as provider: let tunnels reach this `SUBNET:PORT`, or only pass to the nodes below with the word below; needs --right configure")
}

func (a AllowTunnel) String() string { return strings.Join(a, ",") }

// Check refuses an invalid list, and warns of the ports of industrial protocols.
func (a AllowTunnel) Check(cmd *cobra.Command, right string) error {
	list, err := tunnel.ParseList(a.String())
	if err != nil {
		return err
	}
	if granted, _ := model.ParseRight(right); len(list) > 0 && granted < model.RightConfigure { // none if it is invalid
		return Usagef(cmd, "--allow-tunnel needs --right configure")
	}
	for _, warning := range list.Warnings() {
		cmd.PrintErrln("warning:", warning)
	}
	return nil
}
