package devices

import (
	"net"
	"strings"
	"testing"
)

func TestParseEndpoint(t *testing.T) {
	for _, c := range []struct {
		text  string
		usual uint16
		want  string // or what the refusal says
	}{
		{"192.0.2.1:80", 0, "192.0.2.1:80"}, {"[2001:db8::1]:80", 0, "[2001:db8::1]:80"}, {"a.example.org:1", 0, "a.example.org:1"},
		{"192.0.2.1", 53, "192.0.2.1:53"}, {"2001:db8::1", 53, "[2001:db8::1]:53"}, {"[2001:db8::1]", 53, "[2001:db8::1]:53"}, {"a", 53, "a:53"}, {"a:5", 53, "a:5"},
		{"[fe80::1%eth0]:80", 0, "[fe80::1%eth0]:80"},
		{"", 53, "missing"}, {"a", 0, "not a host with a port"}, {"a:0", 0, "use a whole number"}, {"a:65536", 0, "use a whole number"}, {"a:http", 0, "use a whole number"},
		{":80", 0, "host is missing"}, {"a b:80", 0, "neither"}, {"-a:80", 0, "neither"}, {"a/b:80", 0, "neither"}, {"a\x00b", 53, "neither"},
		{strings.Repeat("a", 254) + ":80", 0, "neither"},
	} {
		e, err := ParseEndpoint("address", c.text, c.usual)
		if err != nil && strings.Contains(err.Error(), c.want) || err == nil && e.String() == c.want {
			continue
		}
		t.Errorf("%q is %s, %v; expected %q", c.text, e, err, c.want)
	}
}

// TestZoneIsAName checks that the zone after an address's % is validated when it is set, instead of
// failing at each dial.
func TestZoneIsAName(t *testing.T) {
	for text, taken := range map[string]bool{"fe80::1%eth0.100": true, "fe80::1%2": true, "::%]x": false, "[fe80::1%a b]:80": false, "::%\n": false} {
		if e, err := ParseEndpoint("address", text, 53); (err == nil) != taken {
			t.Errorf("%q is %s, %v", text, e, err)
		}
	}
}

func TestNewAddressDoesNotEndInANumber(t *testing.T) {
	for text, accepted := range map[string]bool{
		"127.0.0.300": false, "127.0.0.300:502": false, "10.0.1": false, "010.0.0.1": false, "502": false, "plc.1.": false,
		"https://u:p@127.0.0.300/a": false, "a:9092, 10.0.0.256:9092": false,
		"": true, "127.0.0.1": true, "127.0.0.1:502": true, "plc1": true, "1.example.org": true, "10-0-0-1": true, ":514": true,
		"::ffff:10.0.0.1": true, "[::ffff:10.0.0.1]": true, "[fe80::1%eth0.100]:80": true, "http://a/v1.2?b=1,2": true, "http://[::1]": true,
	} {
		if err := CheckNewAddress("address", text); (err == nil) != accepted {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func FuzzParseEndpoint(f *testing.F) {
	f.Add("192.0.2.1:80", uint16(0))
	f.Add("[::1]", uint16(53))
	f.Fuzz(func(t *testing.T, text string, usual uint16) {
		e, err := ParseEndpoint("address", text, usual)
		if err != nil {
			return
		}
		if host, _, err := net.SplitHostPort(e.String()); err != nil || host != e.Host || e.Port == 0 {
			t.Errorf("%q became %+v: %v", text, e, err)
		}
	})
}
