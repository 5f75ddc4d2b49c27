package egress

import (
	"net"
	"net/netip"
	"slices"
)

// OtherHosts returns the list of all addresses except this host's own and the link-local ones, at
// which a cloud serves the host's credentials. It also leaves out those of the members of its cluster.
func OtherHosts(members ...netip.Addr) *List { return &List{otherHosts: true, members: members} }

// SparingHosts returns a copy that reaches this host, link-local addresses and the given nodes only
// through an entry with a single address and a port. A wide entry, such as public, does not cover them.
func (l *List) SparingHosts(nodes ...netip.Addr) *List {
	return &List{entries: l.entries, members: nodes, spareHosts: true}
}

func (l *List) isElsewhere(addr netip.Addr) bool {
	return isOtherHost(addr) && !slices.ContainsFunc(l.members, func(m netip.Addr) bool { return m.Unmap().WithZone("") == addr })
}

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
