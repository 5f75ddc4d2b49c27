package archive

import (
	"testing"

	"banyan/model"
)

func TestLittleMemoryBringsCompactionForward(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	memory := int64(1 << 30)
	settings := *r.settings.Load()
	settings.Memory = func() int64 { return memory }
	r.settings.Store(&settings)

	for i := range 1000 {
		r.number(1000, float64(i))
	}
	if r.needsCompaction() {
		t.Fatalf("%d bytes are too many for 1 GiB", r.buffered)
	}

	memory = int64(r.buffered) * compactShare
	r.number(1000, -1)
	if !r.needsCompaction() || r.Status().Gaps != 0 {
		t.Fatalf("at the limit for compaction: %+v", r.Status())
	}
	r.store()
	if points := r.all(model.TypeFloat64, 100); r.needsCompaction() || len(points) < 1001 {
		t.Errorf("after it, %d bytes are buffered and %d points stored", r.buffered, len(points))
	}
}
