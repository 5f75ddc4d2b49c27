package recent

import (
	"math"
	"slices"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

func TestLongLogsAreSavedSmallAndWhole(t *testing.T) {
	r := newPortRig(t, 64<<20)
	for range 200 {
		r.pollAfter(10)
	}
	for _, p := range []archive.Point{
		{Bits: math.Float64bits(math.NaN())}, {Bits: 1 << 63}, {Code: archive.GapNotCopied},
		{Bits: 7, Code: model.QualityStale.Code()}, {Code: model.QualityStale.Code() | tree.NoValue},
	} {
		p.Time = r.now
		r.logs[r.contexts[0].Path].add(portVariables-1, p)
	}
	r.pollAfter(10)
	r.save(r.cfg.Now())

	before := r.Copy
	r.Copy = New(r.cfg)
	r.Look(t.Context())

	size := 0
	for path, l := range before.logs {
		size += len(l.data)
		restored := r.logs[path].decode()
		for i, points := range l.decode() {
			if got := restored[i]; len(got) < len(points) || !slices.Equal(got[:len(points)], points) {
				t.Fatalf("variable %d of %s is %v, want %v", i, path, got, points)
			}
		}
	}
	if before.file.size > size*3/4 {
		t.Errorf("%d bytes in memory take %d in the file", size, before.file.size)
	}
}

func FuzzColumns(f *testing.F) {
	f.Add([]byte{4, 1, 2, 0, 6, 2, 0, 0})
	f.Fuzz(func(t *testing.T, data []byte) {
		all, err := decodeColumns(data, []storedVariable{{Type: model.TypeInt64}, {Type: model.TypeFloat64}})
		if err == nil && len(all[0])+len(all[1]) > len(data) {
			t.Fatalf("%d bytes made %v", len(data), all)
		}
	})
}
