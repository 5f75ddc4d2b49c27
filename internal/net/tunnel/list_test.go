package tunnel

import (
	"net/netip"
	"strings"
	"testing"
)

func TestListRefusesWhatIsNotOnePort(t *testing.T) {
	for text, want := range map[string]string{
		"10.0.0.0/24":       "with one port",
		"2001:db8::1":       "with one port",
		"public:22":         "with one port",
		"10.0.0.1:20-30":    "no port from 1",
		"10.0.0.1:0":        "no port from 1",
		"10.0.0.1:22,443":   `"443" is not an address`,
		"switch.example:22": "host names cannot be listed",
		"10.0.0.7/24:22":    "the network is 10.0.0.0/24",

		strings.Repeat("10.0.0.1:22,", 257): "at most 256",
	} {
		if _, err := ParseList(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30s: %v", text, err)
		}
	}
}

func FuzzList(f *testing.F) {
	f.Add("10.0.0.0/24:22, [2001:db8::/32]:443, below")
	f.Add("0.0.0.0/0:22")
	f.Fuzz(func(t *testing.T, text string) {
		list, _ := ParseList(text)
		if listed, _ := list.Allows(netip.MustParseAddrPort("0.0.0.0:22")); listed {
			t.Errorf("%q allows the address that stands for this host", text)
		}
		if listed, _ := list.Allows(netip.MustParseAddrPort("10.0.0.1:4711")); listed && !strings.Contains(text, "4711") {
			t.Errorf("%q allows a port that it does not name", text)
		}
	})
}
