//go:build !faults

package fault

import "net"

// Overheard returns conn unchanged. Only a build with the tag "faults" can capture traffic.
func Overheard(conn net.Conn, _ string) net.Conn { return conn }
