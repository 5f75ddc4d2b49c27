package tunnels

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"banyan/internal/net/tunnel"
)

func TestWhichAddressesATunnelReaches(t *testing.T) {
	around := &restrictedAddresses{
		own:    []netip.Addr{netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("fe80::2")},
		ports:  []uint16{8443},
		hidden: []netip.Addr{netip.MustParseAddr("10.0.0.9")},
	}
	for _, c := range []struct{ list, to, want string }{
		{"10.0.0.0/24:22", "10.0.0.7:22", ""},
		{"10.0.0.0/24:8443", "10.0.0.7:8443", ""},
		{"[2001:db8::/64]:22", "[2001:db8::7]:22", ""},
		{"10.0.0.0/24:22", "10.0.0.7:23", "does not list"},
		{"10.0.0.0/24:22, 10.0.1.0/24:23", "10.0.0.7:23", "does not list"},
		{"below", "10.0.0.7:22", "does not list"},
		{"0.0.0.0:22", "0.0.0.0:22", "does not list"},
		{"10.0.0.0/24:22", "10.0.0.2:22", "exact address"},
		{"10.0.0.0/24:22, 10.0.0.2:23", "10.0.0.2:22", "exact address"},
		{"0.0.0.0/0:22", "127.0.0.53:22", "exact address"},
		{"[::/0]:22", "[::1]:22", "exact address"},
		{"0.0.0.0/0:80", "169.254.7.7:80", "link-local"},
		{"169.254.7.7:80", "169.254.7.7:80", ""},
		{"10.0.0.2:22", "10.0.0.2:22", ""},
		{"10.0.0.2/32:22", "10.0.0.2:22", ""},
		{"10.0.0.2:8443", "10.0.0.2:8443", "listener of the node itself"},
		{"127.0.0.2:8443", "127.0.0.2:8443", "listener of the node itself"},
		{"[fe80::2]:8443", "[fe80::2%eth0]:8443", "listener of the node itself"},
		{"10.0.0.9:22", "10.0.0.9:22", "may not reach"},
	} {
		list, err := tunnel.ParseList(c.list)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := around.problemOf(netip.MustParseAddrPort(c.to), list); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s with %s: %q", c.to, c.list, got)
		}
	}
}

func TestEveryListenerOfTheProcessIsFound(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	around, err := ownHost()
	if err != nil || !slices.Contains(around.ports, listener.Addr().(*net.TCPAddr).AddrPort().Port()) || len(around.own) == 0 {
		t.Errorf("%+v, %v", around, err)
	}
}
