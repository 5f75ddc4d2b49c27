package search

import (
	"testing"
	"time"
)

func TestTimeToCountBelowSomeTiers(t *testing.T) {
	for _, c := range []struct {
		timeout time.Duration
		links   int
		least   time.Duration
	}{
		{UsualSearch, 0, 4500 * time.Millisecond}, {UsualSearch, 2, UsualSearch / 2}, {UsualSearch, 4, 900 * time.Millisecond},
		{LongestSearch, 2, 39 * time.Second}, {100 * time.Millisecond, 1, 50 * time.Millisecond},
	} {
		left := c.timeout
		for range c.links {
			left = peerTimeout(left - reserveOf(left, 1))
		}
		if left -= reserveOf(left, 0); left < c.least || left >= c.timeout {
			t.Errorf("%d links away, %s of %s are left, want at least %s", c.links, left, c.timeout, c.least)
		}
	}
}
