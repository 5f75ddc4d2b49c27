package notify

import (
	"net"
	"net/netip"
	"slices"

	"banyan/server/internal/core/controller"
)

// ConsoleURL is the address of this node's console, for channels that set none.
func (s *Service) ConsoleURL() string {
	if s.cfg.Address == nil {
		return ""
	}
	return consoleURL(s.cfg.Address(), controller.APIHosts(s.cfg.Tree))
}

// consoleURL prefers a host of the certificate that other machines can reach.
func consoleURL(listener string, hosts []string) string {
	host, port, err := net.SplitHostPort(listener)
	if err != nil {
		return ""
	}
	remote := func(host string) bool {
		ip, _ := netip.ParseAddr(host) // a name gives the zero address
		return host != "" && host != "localhost" && !ip.IsLoopback() && !ip.IsUnspecified()
	}
	if at := slices.IndexFunc(hosts, remote); at >= 0 {
		host = hosts[at]
	} else if ip, _ := netip.ParseAddr(host); host == "" || ip.IsUnspecified() {
		host = "localhost"
	}
	return "https://" + net.JoinHostPort(host, port)
}
