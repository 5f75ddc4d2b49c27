// Package setup creates a node on this machine: its configuration file, its service, and the first
// start of a container. It does not read flags or print.
package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
	"banyan/pki"
	"banyan/server"
)

// ConfigName is the configuration file that init writes into a node's directory.
const ConfigName = "node.yaml"

// NodeFile returns a configuration file whose data directory is its own folder.
func NodeFile(name, api, links string) []byte {
	return fmt.Appendf(nil, "name: %s\ndata: .\nlisteners:\n  api: %s\n  links: %s\n", strconv.Quote(name), strconv.Quote(api), strconv.Quote(links))
}

// LoginAddress is the URL at which users reach the API.
func LoginAddress(content []byte, hosts []string) string {
	file, err := server.ParseFile(ConfigName, content)
	if err != nil {
		return "URL"
	}
	address := file.Listeners.API
	if len(hosts) > 0 {
		_, port, _ := net.SplitHostPort(address) // cannot fail: the configuration file was validated
		return "https://" + net.JoinHostPort(hosts[0], port)
	}
	if host, port, err := net.SplitHostPort(address); err == nil && AllInterfaces(host) {
		return "https://" + net.JoinHostPort("localhost", port)
	}
	return "https://" + address
}

// DefaultHosts returns the hosts for the API certificate: those given, or else this machine and the
// API's listen address.
func DefaultHosts(api string, hosts []string) []string {
	host, _, err := net.SplitHostPort(api)
	if err != nil || len(hosts) > 0 {
		return hosts
	}
	if AllInterfaces(host) || pki.CheckHost(host) != nil {
		return hosts
	}
	if slices.Contains(thisMachine, host) {
		return hosts
	}
	return append([]string{host}, thisMachine...)
}

// thisMachine is the default hosts of the API certificate.
var thisMachine = []string{"localhost", "127.0.0.1", "::1"}

// AllInterfaces reports whether a listen host means all interfaces.
func AllInterfaces(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "" || err == nil && ip.IsUnspecified()
}

// Contains reports whether a file is in or below a directory, following symbolic links.
func Contains(dir, file string) bool {
	below, err := filepath.Rel(resolved(dir), filepath.Join(resolved(filepath.Dir(file)), filepath.Base(file)))
	return err == nil && filepath.IsLocal(below)
}

// resolved returns a directory's absolute path, with symbolic links resolved if it exists.
func resolved(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if followed, err := filepath.EvalSymlinks(dir); err == nil {
		dir = followed
	}
	return dir
}

// CertificateHosts always include this machine, so that commands work on it whatever DNS says.
func CertificateHosts(api string, given []string) []string {
	hosts := slices.Clone(given)
	for _, host := range append(DefaultHosts(api, nil), thisMachine...) {
		if !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// Configure loads the node.yaml in dir, after creating it with content if there is none.
func Configure(dir string, content []byte) (server.File, error) {
	name := filepath.Join(dir, ConfigName)
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) {
		if err = atomicfile.MakeDirs(dir, 0o700); err == nil {
			err = atomicfile.Create(name, content, 0o600)
		}
		if err != nil {
			return server.File{}, model.Errorf(model.KindInvalid, "cannot write to %s as user %d: %w", dir, os.Geteuid(), err)
		}
	}
	return server.LoadFile(name)
}

// HoldsNode reports whether a node or a member was created in dir, or at least begun.
func HoldsNode(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, pki.RootFile))
	return err == nil
}
