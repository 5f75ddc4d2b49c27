package egress

import "testing"

func TestHasPrivate(t *testing.T) {
	for text, want := range map[string]bool{
		"": false, "public, public:443": false, "8.8.8.0/24, [2600::/16]:443": false,
		"public, 10.1.0.0/16:502": true, "127.0.0.1": true, "0.0.0.0/0": true, "8.0.0.0/6": true, "100.64.1.1": true, "fd00::/8": true,
	} {
		if l, err := Parse(text); err != nil || l.HasPrivate() != want {
			t.Errorf("%q: want %v, %v", text, want, err)
		}
	}
}
