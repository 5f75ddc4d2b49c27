package snmp

import (
	"net"
	"syscall"
)

// reportICMPErrors makes reads on an unconnected socket fail when the port or host is unreachable.
// If the option cannot be set, such a request times out instead.
func reportICMPErrors(socket *net.UDPConn, v4 bool) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return
	}
	level, option := syscall.IPPROTO_IPV6, syscall.IPV6_RECVERR
	if v4 {
		level, option = syscall.IPPROTO_IP, syscall.IP_RECVERR
	}
	_ = raw.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), level, option, 1) })
}
