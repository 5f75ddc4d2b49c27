//go:build !linux

package snmp

import "net"

// reportICMPErrors does nothing here: an unreachable port shows as silence.
func reportICMPErrors(*net.UDPConn, bool) {}
