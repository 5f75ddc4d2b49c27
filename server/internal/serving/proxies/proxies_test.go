package proxies

import (
	"net/netip"
	"strings"
	"testing"
)

var proxies = trusted{netip.MustParsePrefix("10.0.0.0/24"), netip.MustParsePrefix("::1/128")}

func TestClientAddress(t *testing.T) {
	const proxy = "10.0.0.1:5"
	for _, test := range []struct{ name, peer, headers, want string }{
		{"one proxy", proxy, "192.0.2.7", "192.0.2.7:0"},
		{"no header", proxy, "", proxy},
		{"not from a proxy", "192.0.2.9:5", "192.0.2.7", "192.0.2.9:5"},
		{"the client's own entry", proxy, "10.0.0.2, 198.51.100.1, 192.0.2.7", "192.0.2.7:0"},
		{"the client's own header line", proxy, "198.51.100.1\n192.0.2.7", "192.0.2.7:0"},
		{"two proxies", proxy, "198.51.100.1,192.0.2.7, 10.0.0.2", "192.0.2.7:0"},
		{"a client among the proxies", proxy, "10.0.0.3", "10.0.0.3:0"},
		{"unreadable entry", proxy, "198.51.100.1, unknown", proxy},
		{"empty entry", proxy, "198.51.100.1,", proxy},
		{"port", proxy, "192.0.2.7:4711", "192.0.2.7:4711"},
		{"IPv6", "[::1]:5", "2001:db8::7", "[2001:db8::7]:0"},
		{"IPv6 in brackets", proxy, "[2001:db8::7]", "[2001:db8::7]:0"},
		{"IPv6 with a port and a zone", proxy, "[fe80::7%any text]:9", "[fe80::7]:9"},
		{"dual-stack sockets", "[::ffff:10.0.0.1]:5", "::ffff:192.0.2.7", "192.0.2.7:0"},
	} {
		if got := proxies.client(test.peer, strings.Split(test.headers, "\n")); got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}

func FuzzClientAddress(f *testing.F) {
	f.Add("10.0.0.2, [::1]:80")
	f.Fuzz(func(t *testing.T, written string) {
		if got := proxies.client("10.0.0.1:5", []string{written + ", 192.0.2.7"}); got != "192.0.2.7:0" {
			t.Errorf("a client that sent %q became %s", written, got)
		}
		if _, err := netip.ParseAddrPort(proxies.client("10.0.0.1:5", []string{written})); err != nil {
			t.Error(err)
		}
	})
}
