package admin

import (
	"cmp"
	"net"
	"os"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/model"
	"banyan/pki"
	"banyan/server"

	"github.com/spf13/cobra"
)

const loopbackLinks = "127.0.0.1:7443"

// newNode holds the flags with which setup and bootstrap describe the node that they create.
type newNode struct {
	name, api, links string
	hosts            []string
}

// add registers the flags; by default the node listens on host.
func (n *newNode) add(cmd *cobra.Command, host string) {
	flags := cmd.Flags()
	flags.StringVar(&n.name, "name", "", "name of the node (default the host name)")
	flags.StringSliceVar(&n.hosts, "host", nil, "further name or address for the API certificate; may be repeated")
	flags.StringVar(&n.api, "api", host+":8443", "API listen address")
	flags.StringVar(&n.links, "links", host+":7443", "listen address for links from other nodes")
}

func shortHostname() string {
	name, _ := os.Hostname() // an empty name is reported where it is checked
	name, _, _ = strings.Cut(name, ".")
	return name
}

func (n *newNode) check(cmd *cobra.Command) error {
	n.name = cmp.Or(n.name, shortHostname())
	if err := model.CheckName(n.name); err != nil {
		return cli.Usagef(cmd, "--name: %v", err)
	}
	for flag, address := range map[string]string{"--api": n.api, "--links": n.links} {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return cli.Usagef(cmd, "%s: %q is not HOST:PORT", flag, address)
		}
	}
	if err := (&server.Listeners{API: n.api, Links: n.links}).CheckPorts(); err != nil {
		return cli.Usagef(cmd, "%v", err)
	}
	for _, host := range n.hosts {
		if err := pki.CheckHost(host); err != nil {
			return cli.Usagef(cmd, "--host: %v", err)
		}
	}
	return nil
}

// file is the configuration file that the flags describe.
func (n *newNode) file() []byte { return setup.NodeFile(n.name, n.api, n.links) }
