package egress

import (
	"net"
	"net/netip"
	"strings"
	"testing"

	"banyan/model"
)

func TestAllows(t *testing.T) {
	for _, test := range []struct{ list, allowed, refused string }{
		{"", "", "192.0.2.7:80 127.0.0.1:80"},
		{"192.0.2.7", "192.0.2.7:80 192.0.2.7:0 [::ffff:192.0.2.7]:80", "192.0.2.8:80"},
		{" 10.1.0.0/16:502 ,, [2001:db8::/32]:443\n", "10.1.9.9:502 [2001:db8::1]:443", "10.1.9.9:503 10.1.9.9:0 10.2.0.1:502 [2001:db8::1]:80"},
		{"2001:db8::1, [fe80::/10]", "[2001:db8::1]:1 [fe80::1%eth0]:1", "[2001:db8::2]:1"},
		{"0.0.0.0/0, ::/0", "127.0.0.1:1 [::1]:1", "0.0.0.0:1 [::]:1 224.0.0.1:1 [::ffff:0.0.0.0]:1"},
		{"public:443", "203.0.113.9:443 [2a00::1]:443", "203.0.113.9:80 127.0.0.1:443 10.0.0.1:443 172.16.0.1:443 192.168.0.1:443 169.254.0.1:443 " +
			"100.64.0.1:443 0.0.0.1:443 255.255.255.255:443 [::1]:443 [fd00::1]:443 [fe80::1]:443 [::ffff:10.0.0.1]:443 [64:ff9b::a00:1]:443 [2002:a00:1::]:443"},
	} {
		l, err := Parse(test.list)
		if err != nil {
			t.Fatal(err)
		}
		for want, addresses := range map[bool]string{true: test.allowed, false: test.refused} {
			for address := range strings.FieldsSeq(addresses) {
				if l.Allows(netip.MustParseAddrPort(address)) != want {
					t.Errorf("%q allows %s: want %t", test.list, address, want)
				}
			}
		}
	}
}

func TestParseNamesTheMistake(t *testing.T) {
	for text, want := range map[string]string{
		"plc.example.com": "host names", "10.1.2.3/16": "the network is 10.1.0.0/16", "10.0.0.1:0": "no port", "10.0.0.1:": "no port",
		"10.0.0.1 10.0.0.2": "not an IP address", "::ffff:10.0.0.1": "IPv6 form", "010.0.0.1": "not an IP address",
		strings.Repeat("public,", MaxEntries+1): "at most 256",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.20q: got %v, want %q", text, err, want)
		}
	}
}

func TestDialChecksTheResolvedAddress(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	for text, allowed := range map[string]bool{"127.0.0.1:" + port: true, "127.0.0.2": false, "public": false} {
		l, _ := Parse(text)
		conn, err := Dial(With(t.Context(), l), "tcp4", "localhost:"+port)
		if err == nil {
			conn.Close()
		}
		if allowed && err != nil || !allowed && model.KindOf(err) != model.KindDenied {
			t.Errorf("with %s: %v", text, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("192.0.2.7, 10.1.0.0/16:502, [2001:db8::/32]:443, public")
	f.Fuzz(func(t *testing.T, text string) {
		if l, err := Parse(text); err == nil && l.Allows(netip.MustParseAddrPort("0.0.0.0:80")) {
			t.Errorf("%q allows the unspecified address", text)
		}
	})
}
