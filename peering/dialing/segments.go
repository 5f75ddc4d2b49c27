package dialing

import (
	"context"
	"net"
	"net/netip"
	"syscall"
)

// smallSegment is the TCP payload that fits IPv6's minimum MTU of 1,280 bytes. Tunnels and mobile
// networks pass such packets even if they silently drop larger ones.
const smallSegment = 1200

// connectTCP opens a connection. A small segment size is announced in its first packet, so it holds
// in both directions.
func connectTCP(ctx context.Context, to netip.AddrPort, small bool) (net.Conn, error) {
	var dialer net.Dialer
	if small {
		dialer.Control = func(_, _ string, socket syscall.RawConn) error {
			// Where the system refuses the option, the attempt is an ordinary one.
			return socket.Control(func(fd uintptr) {
				_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, smallSegment)
			})
		}
	}
	return dialer.DialContext(ctx, "tcp", to.String())
}
