package notify

import (
	"net/netip"
	"testing"
)

func TestRemoteChannelReachesNoMemberOfTheCluster(t *testing.T) {
	s := &Service{cfg: Config{Members: func() []string { return []string{"198.51.100.2:7443", "[2001:db8::2]:7444"} }}}
	for address, want := range map[string]bool{"198.51.100.2:25": false, "[2001:db8::2]:80": false, "198.51.100.3:25": true} {
		if got := s.otherHosts().Allows(netip.MustParseAddrPort(address)); got != want {
			t.Errorf("%s is allowed: %v", address, got)
		}
	}
}
