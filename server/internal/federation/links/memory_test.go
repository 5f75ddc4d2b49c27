package links

import (
	"math"
	"testing"
)

func TestDefaultMountMemoryFitsTheMachine(t *testing.T) {
	const none, mib = math.MaxInt64, 1 << 20
	for _, c := range []struct{ declared, size, want int64 }{
		{none, none, 2048 * mib}, {none, 8192 * mib, 2048 * mib}, {none, 512 * mib, 384 * mib}, {900 * mib, 1000 * mib, 450 * mib},
	} {
		if got := defaultMountMemory(c.declared, c.size); got != c.want {
			t.Errorf("with %d declared of %d bytes, a mount gets %d, want %d", c.declared, c.size, got, c.want)
		}
	}
}
