package devicetest

import (
	"net"
	"strconv"
	"testing"
)

// FreePort returns a TCP port of 127.0.0.1 that is unused, for a server that cannot listen on port 0.
// Another test can take the port first. Tests in this module use internal/testing/porttest, which holds it
// but needs a server that sets SO_REUSEADDR.
func FreePort(t testing.TB) string {
	t.Helper()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return strconv.Itoa(int(listener.Addr().(*net.TCPAddr).AddrPort().Port())) //nolint:forcetypeassert // it listens on TCP
}
