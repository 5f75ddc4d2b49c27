package archive

import (
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
)

func TestTrimDeletesTheOldestBelowAPath(t *testing.T) {
	needs.Time(t)
	r := newRig(t)
	random := seedtest.Rand(t)
	for range 20 {
		for range 1000 {
			r.number(10, random.Float64())
		}
		r.store()
	}
	all := r.all(model.TypeFloat64, 40_000)
	trim := func(below string, limit int64) int64 {
		size, err := r.Trim(t.Context(), model.MustPath(below), limit)
		r.must(err)
		return size
	}
	if size := trim("/dev", 0); size != 0 {
		t.Errorf("a path that is only a prefix has %d bytes", size)
	}
	whole := trim("/devices", 1<<30)
	if half := trim("/devices", whole/2); whole < 100_000 || half > whole/2 || half < whole/10 {
		t.Errorf("%d bytes were trimmed to %d", whole, half)
	}
	left := r.all(model.TypeFloat64, 40_000)
	if len(left) > len(all)*6/10 || left[len(left)-1] != all[len(all)-1] {
		t.Errorf("%d of %d points are left, or the newest is gone", len(left), len(all))
	}
	if done, err := r.Forget(t.Context(), model.MustPath("/devices")); done || err != nil {
		t.Errorf("what is still recorded was forgotten: %v", err)
	}
}
