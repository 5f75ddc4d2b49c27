package egress

import (
	"net"
	"net/netip"
	"slices"
)

// OtherHosts returns the list of all addresses except this host's own and the link-local ones, at
// which a cloud serves the host's credentials. It also leaves out those of the members of its cluster.
func OtherHosts(members ...netip.Addr) *List { return &List{otherHosts: true, members: members} }

// isOtherHost reads the interfaces each time, since their addresses change. It fails closed.
func isOtherHost(addr netip.Addr) bool {
	own, err := net.InterfaceAddrs()
	if err != nil || !addr.IsGlobalUnicast() {
		return false
	}
	return !slices.ContainsFunc(own, func(a net.Addr) bool {
		network, isIP := a.(*net.IPNet)
		return isIP && network.IP.Equal(addr.AsSlice())
	})
}
