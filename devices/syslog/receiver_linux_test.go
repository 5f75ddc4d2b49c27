package syslog

import (
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestSendersOfDatagrams: each message has its own sender, though many are read at once and wait together, at a socket of IPv4 and at one of both kinds.
func TestSendersOfDatagrams(t *testing.T) {
	for _, network := range []string{"udp4", "udp"} {
		conn, err := net.ListenUDP(network, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		senders := strings.Fields("127.0.0.1 127.0.0.2 127.0.0.2 127.0.0.3 127.0.0.1")
		for _, from := range senders {
			out, err := net.DialUDP("udp4", &net.UDPAddr{IP: net.ParseIP(from)}, &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: conn.LocalAddr().(*net.UDPAddr).Port})
			if err != nil {
				t.Fatal(err)
			}
			defer out.Close()
			send(t, out, from)
		}
		_ = conn.SetReadDeadline(time.Now().Add(10 * time.Second))
		waiting := newBacklog(maxDatagram)
		in, err := newReceiver(conn)
		for all, n := 0, 0; err == nil && all < len(senders); all += n {
			n, err = in.read(true, waiting.put)
		}
		came := waiting.take().messages
		if err != nil || len(came) != len(senders) {
			t.Fatalf("%s: %d came, %v", network, len(came), err)
		}
		for _, m := range came {
			if m.from.String() != string(m.text) {
				t.Errorf("%s: what %s has sent is of %s", network, m.text, m.from)
			}
		}
		if n, err := in.read(false, waiting.put); n != 0 || err != nil {
			t.Errorf("%s: where nothing has come %d are read, %v", network, n, err)
		}
		if got := in.sender(&unix.RawSockaddrInet6{Family: unix.AF_INET6, Addr: netip.MustParseAddr("fe80::1").As16(), Scope_id: 1}); got.String() != "fe80::1%lo" {
			t.Errorf("a neighbour on the first interface is %s", got)
		}
	}
}
