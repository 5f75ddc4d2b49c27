package broker

import (
	"math"
	"testing"
)

func TestMessageMemoryFollowsTheLimit(t *testing.T) {
	for _, c := range []struct{ limit, spare, want int64 }{ // in MiB
		{256, 170, 53}, {256, 60, 30}, {256, -10, 9}, {64, 0, 9}, {1024, 900, 309},
	} {
		if got := messageMemoryOf(c.limit<<20, c.spare<<20) >> 20; got != c.want {
			t.Errorf("with %d of %d MiB to spare, messages may take %d MiB, want %d", c.spare, c.limit, got, c.want)
		}
	}
	if (&options{}).memoryForMessages() != nil {
		t.Error("messages are bounded without fit_memory")
	}
	if got := (&options{fitMemory: true}).memoryForMessages()(); got < math.MaxInt64/4 {
		t.Errorf("without a limit, messages may take %d bytes", got)
	}
}
