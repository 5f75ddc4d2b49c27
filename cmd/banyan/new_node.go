package main

import (
	"cmp"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"banyan/durable"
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
		return usagef(cmd, "--name: %v", err)
	}
	for flag, address := range map[string]string{"--api": n.api, "--links": n.links} {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return usagef(cmd, "%s: %q is not HOST:PORT", flag, address)
		}
	}
	for _, host := range n.hosts {
		if err := pki.CheckHost(host); err != nil {
			return usagef(cmd, "--host: %v", err)
		}
	}
	return nil
}

// certificateHosts always include this machine, so that commands work on it whatever DNS says.
func (n *newNode) certificateHosts(api string) []string {
	hosts := slices.Clone(n.hosts)
	for _, host := range append(reachedAt(api, nil), thisMachine...) {
		if !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// configure loads the node.yaml in dir, after writing it from the flags if there is none.
func (n *newNode) configure(dir string) (server.File, error) {
	name := filepath.Join(dir, configName)
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) {
		if err = durable.MakeDirs(dir, 0o700); err == nil {
			err = durable.Create(name, nodeFile(n.name, n.api, n.links), 0o600)
		}
		if err != nil {
			return server.File{}, model.Errorf(model.KindInvalid, "cannot write to %s as user %d: %w", dir, os.Geteuid(), err)
		}
	}
	return server.LoadFile(name)
}

// holdsNode reports whether a node or a member was created in dir, or at least begun.
func holdsNode(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, pki.RootFile))
	return err == nil
}
