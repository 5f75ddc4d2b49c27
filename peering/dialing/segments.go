package dialing

import (
	"context"
	"net"
	"net/netip"
	"syscall"
)

// smallSegment is the TCP payload that fits the smallest packet which IPv6 allows, 1,280 bytes. Tunnels
// and mobile networks pass that, even where they lose larger ones without a word.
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
