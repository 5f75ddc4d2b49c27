//go:build !linux

package snmp

import "net"

// reportICMPErrors does nothing here, so a request to an unreachable port times out.
func reportICMPErrors(*net.UDPConn, bool) {}
