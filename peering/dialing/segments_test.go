package dialing

import (
	"net"
	"syscall"
	"testing"

	"banyan/peering"
)

// The accepting end learns the size too, so that its packets are small as well.
func TestSmallSegmentsHoldInBothDirections(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	for _, small := range []bool{false, true} {
		to := peering.Destination{Addresses: []string{listener.Addr().String()}, SmallSegments: small}
		dialled, err := New(Config{Environment: nothing}).Dial(t.Context(), to)
		if err != nil {
			t.Fatal(err)
		}
		accepted, err := listener.Accept()
		if err != nil {
			t.Fatal(err)
		}

		for _, conn := range []net.Conn{dialled.Conn, accepted} {
			var size int
			raw, _ := conn.(*net.TCPConn).SyscallConn()
			_ = raw.Control(func(fd uintptr) { size, err = syscall.GetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG) })
			if err != nil || (size <= smallSegment) != small {
				t.Errorf("small is %v, and a segment has %d bytes: %v", small, size, err)
			}
			_ = conn.Close()
		}
	}
}
