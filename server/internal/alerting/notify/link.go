package notify

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"banyan/server/internal/core/controller"
)

// ConsoleURL is the address of this node's console, for channels that set none.
func (s *Service) ConsoleURL() string {
	if s.cfg.Address == nil {
		return ""
	}
	return consoleURL(s.cfg.Address(), controller.APIHosts(s.cfg.Tree))
}

// isReachable reports whether other machines could use a host name or address.
func isReachable(host string) bool {
	ip, _ := netip.ParseAddr(host) // a name gives the zero address
	isLocal := host == "localhost" || ip.IsLoopback() || ip.IsUnspecified()
	return host != "" && !isLocal
}

// ifReachable drops the address of a console that only its own host can open, as is usual for a probe.
func ifReachable(console string) string {
	host, _, _ := net.SplitHostPort(strings.TrimPrefix(console, "https://")) // empty if there is none
	if !isReachable(host) {
		return ""
	}
	return console
}

// consoleURL builds the console's address. It prefers a host of the certificate that other machines
// can reach.
func consoleURL(listener string, hosts []string) string {
	host, port, err := net.SplitHostPort(listener)
	if err != nil {
		return ""
	}
	if at := slices.IndexFunc(hosts, isReachable); at >= 0 {
		host = hosts[at]
	} else if ip, _ := netip.ParseAddr(host); host == "" || ip.IsUnspecified() {
		host = "localhost"
	}
	return "https://" + net.JoinHostPort(host, port)
}
