package peering

import (
	"strings"
	"testing"
)

func TestMemberAddresses(t *testing.T) {
	for _, c := range []struct{ named, configured, want string }{
		{"", "hq.example:7443", ""},
		{"b.example:7443,192.0.2.7:7443,[2001:db8::1]:7443", "a.example:7443", "b.example:7443,192.0.2.7:7443,[2001:db8::1]:7443"},
		{"127.0.0.2:1,LocalHost:1,[::1]:1,[::ffff:127.0.0.1]:1,[fe80::1]:1,0.0.0.0:1,b:1", "a.example:7443", "b:1"},
		{"127.0.0.2:1", "127.0.0.1:1", "127.0.0.2:1"},
		{"b,b:,b:0,b:70000,b:ssh,:1,b c:1,b:2", "a:1", "b:2"},
		{strings.Repeat("b:1,", 100), "a:1", strings.Repeat("b:1,", 7) + "b:1"},
	} {
		if got := strings.Join(memberAddresses(c.named, []string{c.configured}), ","); got != c.want {
			t.Errorf("%q beside %s: got %q, want %q", c.named, c.configured, got, c.want)
		}
	}
}
