package tunnels

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"syscall"

	"banyan/internal/net/tunnel"
)

// restrictedAddresses are the addresses that a tunnel may not reach merely because their subnet is listed.
type restrictedAddresses struct {
	own    []netip.Addr // of this host, and of the cluster's other members
	ports  []uint16     // on which the node listens
	hidden []netip.Addr // of devices that the caller may not see
}

// problemOf returns why an address may not be reached, or "", and whether listing it would help.
func (s *restrictedAddresses) problemOf(to netip.AddrPort, list tunnel.List) (problem string, listable bool) {
	at := to.Addr().WithZone("")
	among := func(all []netip.Addr) bool {
		return slices.ContainsFunc(all, func(other netip.Addr) bool { return other.WithZone("") == at })
	}
	isOwn := at.IsLoopback() || among(s.own)
	listed, exactly := list.Allows(to)

	switch {
	case isOwn && slices.Contains(s.ports, to.Port()):
		return to.String() + " is a listener of the node itself, which no tunnel reaches", false
	case !listed:
		return "it does not list " + to.String(), true
	case isOwn && !exactly:
		return to.String() + " is on the node's own host or cluster, and must be listed by its exact address", true
	case at.IsLinkLocalUnicast() && !exactly:
		return to.String() + " is link-local, and must be listed by its exact address", true
	case among(s.hidden):
		return "you may not reach " + at.String(), false
	}
	return "", false
}

// ownHost returns the host's addresses and the process's listening ports. It asks the kernel, so that
// no listener of a driver or a later feature can be forgotten.
func ownHost() (*restrictedAddresses, error) {
	assigned, err := net.InterfaceAddrs()
	if err != nil {
		return nil, err
	}
	s := &restrictedAddresses{}
	for _, address := range assigned {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil {
			s.own = append(s.own, prefix.Addr())
		}
	}

	files, err := os.ReadDir("/dev/fd")
	for _, file := range files {
		fd, _ := strconv.Atoi(file.Name()) // all are numbers
		if listens, _ := syscall.GetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_ACCEPTCONN); listens != 1 {
			continue
		}
		name, _ := syscall.Getsockname(fd) // nil if it has just been closed
		switch name := name.(type) {
		case *syscall.SockaddrInet4:
			s.ports = append(s.ports, uint16(name.Port))
		case *syscall.SockaddrInet6:
			s.ports = append(s.ports, uint16(name.Port))
		}
	}
	return s, err
}
