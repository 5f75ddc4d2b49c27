package release

import "testing"

func TestDistance(t *testing.T) {
	for _, c := range []struct {
		from, to string
		want     int
	}{
		{"1.2.0", "1.2.9", 0}, {"0.6.0~dev2026.abc", "0.7.0", 1}, {"0.5.3", "0.7.0-dev", 2}, {"1.9.0", "1.10.0", 1},
		{"0.9.0", "1.0.0", 1}, {"0.9.0", "1.1.0", 2}, {"1.0.0", "3.0.0", 2}, {"0.7.0", "0.5.0", -2}, {"1.0.0", "0.9.0", -1},
		{"devel", "9.0.0", 0}, {"07674a17", "0.7.0", 0}, {"", "0.7.0", 0},
	} {
		if got := Distance(c.from, c.to); got != c.want {
			t.Errorf("from %s to %s: got %d, want %d", c.from, c.to, got, c.want)
		}
	}
}
