package admin

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"banyan/cmd/banyan/internal/cli"
	"banyan/cmd/banyan/internal/setup"
	"banyan/internal/release"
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
	releaseKeys      []string
}

// add registers the flags; by default the node listens on host.
func (n *newNode) add(cmd *cobra.Command, host string) {
	flags := cmd.Flags()
	flags.StringVar(&n.name, "name", "", "name of the node (default the host name)")
	flags.StringSliceVar(&n.hosts, "host", nil, "further name or address for the API certificate; may be repeated")
	flags.StringVar(&n.api, "api", host+":8443", "API listen address")
	flags.StringVar(&n.links, "links", host+":7443", "listen address for links from other nodes")
	flags.StringSliceVar(&n.releaseKeys, "release-key", nil, "let the nodes above install releases that this minisign public `KEY` has signed")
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
	for _, key := range n.releaseKeys {
		if err := release.CheckKey(key); err != nil {
			return cli.Usagef(cmd, "--release-key: %v", err)
		}
	}
	for _, host := range n.hosts {
		if err := pki.CheckHost(host); err != nil {
			return cli.Usagef(cmd, "--host: %v", err)
		}
	}
	return nil
}

// file is the configuration file that the flags describe.
func (n *newNode) file() []byte {
	content := setup.NodeFile(n.name, n.api, n.links)
	if len(n.releaseKeys) > 0 {
		content = fmt.Appendf(content, "upgrades:\n  keys: [%s]\n", strings.Join(n.releaseKeys, ", "))
	}
	return content
}

// lacksKeys reports whether an existing configuration file lacks a key that --release-key gives.
func (n *newNode) lacksKeys(file *server.File) bool {
	return slices.ContainsFunc(n.releaseKeys, func(key string) bool { return !strings.Contains(file.Upgrades.Keys, key) })
}

const keysIgnored = "--release-key does not change an existing configuration file: add the key to its upgrades.keys, and restart the node"
