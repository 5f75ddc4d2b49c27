package peering

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"

	"banyan/pki"
)

// A node announces addresses on each new connection: those that its administrator has set, and
// those of its members if it is a cluster. A peer that dials it tries them after the configured
// ones, so the link survives a move of the node, or the replacement of every member.

func (h *Hub) ownMembers() string {
	if h.cfg.Members == nil {
		return ""
	}
	return strings.Join(h.cfg.Members(), ",")
}

// AnnounceMembers tells the peers that dial this node its current addresses. A provider cannot call
// its consumer, so it ends the connection instead; the consumer comes back at once.
func (h *Hub) AnnounceMembers() {
	for _, r := range h.all() {
		switch l := r.link; {
		case l.cfg.Dials:
		case l.cfg.Role == pki.RoleConsumer:
			l.announce.Store(true)
			signal(l.reportDue)
		default:
			l.disconnect()
		}
	}
}

// learnMembers stores the addresses that an accepted peer has announced over conn.
func (l *link) learnMembers(ctx context.Context, conn *peerConn, announced string) {
	if !l.cfg.Dials {
		return
	}
	l.membersMu.Lock()
	defer l.membersMu.Unlock()

	offered := memberAddresses(announced, l.cfg.Addresses)
	l.mu.Lock()
	l.offered = offered
	if l.cfg.FollowMembers {
		l.members = keepInUse(offered, l.members, conn.peer.Address)
	}
	members, stored := l.members, l.stored
	l.mu.Unlock()

	if slices.Equal(members, stored) || l.hub.cfg.Learned == nil {
		return
	}
	l.hub.cfg.Learned(ctx, l.cfg.Name, members)
	if l.hub.cfg.Stored != nil {
		members = l.hub.cfg.Stored(l.cfg.Name)
	}
	l.mu.Lock()
	l.stored = members
	l.mu.Unlock()
}

// keepInUse returns the addresses to remember. A learned one that carries the connection stays when
// the peer stops announcing it, since it may be the only one that still works.
func keepInUse(offered, before []string, inUse string) []string {
	if slices.Contains(before, inUse) && !slices.Contains(offered, inUse) {
		return append(slices.Clone(offered), inUse)
	}
	return offered
}

// memberAddresses returns the well-formed addresses of a comma-separated list. One that leads to
// this machine or its network segment only is left out, unless the link is configured with such an
// address: it means something else here than at the peer.
func memberAddresses(list string, configured []string) (members []string) {
	local := slices.ContainsFunc(configured, IsLocalAddress)
	for address := range strings.SplitSeq(list, ",") {
		if !IsAddress(address) || IsLocalAddress(address) && !local {
			continue
		}
		if members = append(members, address); len(members) == pki.MaxAddresses {
			break
		}
	}
	return members
}

// IsAddress reports whether text is a host name or IP address with a port number, and perhaps a path.
func IsAddress(text string) bool { return pki.CheckAddress(text) == nil }

// IsLocalAddress reports whether an address leads only to this machine or its network segment.
func IsLocalAddress(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	if ip, err := netip.ParseAddr(host); err == nil {
		return !ip.IsGlobalUnicast()
	}
	return strings.HasSuffix("."+strings.ToLower(host), ".localhost")
}

// allAddresses returns the configured addresses and then the learned ones. The caller holds mu.
func (l *link) allAddresses() []string {
	all := slices.Clone(l.cfg.Addresses)
	for _, address := range l.members {
		if !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	return all
}
