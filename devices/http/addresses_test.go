package http

import (
	"errors"
	"net/netip"
	"testing"
)

func TestAddressThatRefusesBesideOneThatWorksIsDead(t *testing.T) {
	const first, second, six = "192.0.2.1:80", "192.0.2.2:80", "[2001:db8::1]:80"
	dead := deadAddresses{}
	poll := func(want string, attempts ...string) { // the last attempt succeeds
		t.Helper()
		p := &phases{}
		trace := p.trace("shop:80")
		for i, address := range attempts {
			trace.ConnectStart("tcp", address)
			if i < len(attempts)-1 {
				trace.ConnectDone("tcp", address, errors.New("refused"))
			} else {
				trace.ConnectDone("tcp", address, nil)
			}
		}
		dead.update(p.connected)
		if dead.String() != want {
			t.Errorf("after %v, %q are dead, want %q", attempts, dead, want)
		}
	}

	poll("", six, first)
	poll(first, first, second)
	poll(first, second)
	poll(first)
	poll("", first)

	poll(first, first, second)
	for range untriedPolls {
		poll(first, second)
	}
	poll("", second)

	dead.update(map[netip.AddrPort]bool{netip.MustParseAddrPort(first): false})
	if len(dead) > 0 {
		t.Errorf("a site that is down has the dead addresses %v", dead)
	}
}
