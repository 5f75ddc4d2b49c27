package federation

import (
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

func newFleetNetworkTests(c *cli.Invocation) []*cobra.Command {
	return []*cobra.Command{
		newNetworkTest(c, "ping DEVICE", "Ping a device from its site", ""),
		newNetworkTest(c, "traceroute DEVICE", "List the routers between a site and its device", ""),
		newNetworkTest(c, "lookup DEVICE", "Resolve a device's name, or its address, at its site", ""),
		newNetworkTest(c, "port DEVICE PORT", "Test a device's TCP port from its site", " 22"),
	}
}

func newNetworkTest(c *cli.Invocation, use, short, examplePort string) *cobra.Command {
	words := strings.Fields(use)
	cmd := &cobra.Command{
		Use: use, Short: short, Args: cobra.ExactArgs(len(words) - 1),
		Long:    short + `. The exit code is 1 if the test fails. The rights are` + "\n" + `those of "banyan fleet restart". A user who may open a tunnel to a device may also ping it.`,
		Example: "  banyan fleet " + words[0] + " /sites/berlin/devices/switch1" + examplePort,
	}
	address := cmd.Flags().String("address", "", "test this `IP` address, which the site lists for tunnels; DEVICE is then the site")
	cmd.RunE = onSite(c, func(cmd *cobra.Command, s *site, port []string) error {
		device := s.root
		answer, err := s.checkNetwork(cmd, words[0], *address, strings.Join(port, ""))
		isRefused := model.KindOf(err) == model.KindDenied || model.KindOf(err) == model.KindNotFound
		if isRefused && words[0] == "ping" && *address == "" {
			answer, err = s.pingWithTunnelRights(cmd, device, err)
		}
		if err != nil {
			return err
		}

		steps := cli.TableOf(answer, "steps")
		summary := cli.Result(answer, "summary")
		switch {
		case c.JSON:
			err = c.PrintRows(&steps)
		case len(steps.Rows) > 0:
			err = stepsTable(&steps).Write(c.Out)
		}
		if err == nil && cli.Result(answer, "ok") != "true" {
			return model.Errorf(model.KindInternal, "%s", summary)
		}
		c.Note("%s", cli.Clean(summary))
		return err
	})
	return cmd
}

func (s *site) checkNetwork(cmd *cobra.Command, test, address, port string) (*apiv1.CallResponse, error) {
	device := ""
	if address == "" {
		device = s.root.String()
		if err := s.useEnclosingNode(cmd); err != nil {
			return nil, err
		}
	}
	return s.call(cmd.Context(), time.Minute, access.FunctionCheckNetwork, "test", test, "device", device, "address", address, "port", port)
}

// pingWithTunnelRights pings a device for a user who may open a tunnel to it. For others, the refusal stands.
func (s *site) pingWithTunnelRights(cmd *cobra.Command, device model.Path, refusal error) (*apiv1.CallResponse, error) {
	ctx, stop := s.client.Within(cmd.Context(), s.timeout+time.Minute)
	defer stop()
	answer, err := s.client.Call(ctx, model.Address{Path: device, Name: "tunnel_ping"}, cli.Named{})
	if slices.Contains([]model.ErrorKind{model.KindDenied, model.KindNotFound, model.KindInvalid}, model.KindOf(err)) {
		return nil, refusal
	}
	return answer, err
}

func stepsTable(steps *cli.ResultTable) *cli.Table {
	t := &cli.Table{}
	t.Add("ADDRESS", "TOOK", "OUTCOME")
	for i := range steps.Rows {
		took := "-"
		if d, err := time.ParseDuration(steps.Cell(i, "took")); err == nil {
			took = d.Round(10 * time.Microsecond).String()
		}
		t.Add(cli.OrDash(steps.Cell(i, "address")), took, steps.Cell(i, "outcome"))
	}
	return t
}

// useEnclosingNode replaces s.root, the path of a device, with that of the nearest node above it.
func (s *site) useEnclosingNode(cmd *cobra.Command) error {
	if name, _ := s.variable(cmd.Context(), "name"); name != "" {
		return cli.Usagef(cmd, "%s is a site: give one of its devices, or --address", s.root)
	}
	for above := *s; !above.root.IsRoot(); {
		above.root = above.root.Parent()
		if name, _ := above.variable(cmd.Context(), "name"); name != "" {
			*s = above
			return nil
		}
	}
	return model.Errorf(model.KindDenied, "network tests need administer on the device's whole site, and you may not see its /system")
}
