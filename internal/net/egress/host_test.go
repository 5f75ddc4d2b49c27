package egress

import (
	"net"
	"net/netip"
	"testing"
)

func TestOtherHostsLeavesOutThisOne(t *testing.T) {
	allowed := map[string]bool{
		"198.51.100.77": true, "2001:db8::77": true,
		"127.0.0.1": false, "127.8.9.10": false, "::1": false, "::ffff:127.0.0.1": false, "0.0.0.0": false, "::": false,
		"169.254.10.20": false, "fe80::1%lo": false, "224.0.0.1": false, "255.255.255.255": false,
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range own {
		allowed[netip.MustParsePrefix(a.String()).Addr().String()] = false
	}

	for address, want := range allowed {
		if got := OtherHosts().Allows(netip.AddrPortFrom(netip.MustParseAddr(address), 25)); got != want {
			t.Errorf("%s is allowed: %v", address, got)
		}
	}
	if OtherHosts().Equal(&List{}) {
		t.Error("it equals the list that allows nothing")
	}
}

func TestSparingHosts(t *testing.T) {
	list, err := Parse("0.0.0.0/0, 127.0.0.2, 127.0.0.3:80, 198.51.100.7:443")
	if err != nil {
		t.Fatal(err)
	}
	list = list.SparingHosts(netip.MustParseAddr("198.51.100.7"))
	for address, want := range map[string]bool{
		"198.51.100.8:80": true, "198.51.100.7:443": true, "127.0.0.3:80": true,
		"198.51.100.7:80": false, "127.0.0.1:80": false, "127.0.0.2:80": false, "127.0.0.3:81": false, "169.254.1.1:80": false,
	} {
		if got := list.Allows(netip.MustParseAddrPort(address)); got != want {
			t.Errorf("%s: allowed is %v", address, got)
		}
	}
}
