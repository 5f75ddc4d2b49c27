package disk

import (
	"slices"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/steps"
	"banyan/tree"
)

func FuzzDecodeRows(f *testing.F) {
	f.Add([]byte("/devices/d:power meter float64"))
	f.Add(codec.EncodeRollups([]Bucket{{Time: Hour, Count: 1, Sum: 0.1}}))
	f.Add(codec.AppendLoose(codec.AppendLoose(nil, model.TypeInt64, Point{Time: 1}), model.TypeInt64, Point{Time: 9, Code: codec.MarkRepeat}))
	locator := Locator{Tree: tree.New(tree.Config{FirstChange: 1})}
	f.Fuzz(func(t *testing.T, data []byte) {
		quick, failure := locator.Parse(string(data))
		if key, err := ParseKey(string(data)); err == nil && key.Text() == string(data) && (failure != nil || quick != key) {
			t.Fatalf("%q is %v, but the locator says %v, %v", data, key, quick, failure)
		}
		_, _ = DecodeRollupBlock(data)
		_, _ = decodeSamples(data, model.TypeInt64, model.TypeFloat64)
		_, _, _ = Snapshot{Buffer: data, Beats: []int64{3, 9}, Repeats: 9}.Decode(nil, model.TypeInt64, 4)
	})
}

func FuzzStepsPickOnlyWhatABlockHas(f *testing.F) {
	var points []Point
	for i := range 40 {
		points = append(points, Point{Time: int64(10 * i), Bits: uint64(i)})
	}
	f.Add(codec.EncodePoints(model.TypeInt64, points), uint16(70), uint16(25))
	f.Fuzz(func(t *testing.T, data []byte, step, from uint16) {
		r := &Range{From: int64(from), Until: codec.EndOfTime, Steps: steps.Grid{Step: int64(step), Cuts: []int64{200}}}
		all, want := decodeSamples(data, model.TypeInt64, model.TypeInt64)
		picked, err := new(blockDecoder).decode(data, &View{Typ: model.TypeInt64}, r, nil)
		if (err == nil) != (want == nil) || slices.ContainsFunc(picked, func(p Point) bool { return !slices.Contains(all, p) }) {
			t.Fatalf("picked %v (%v) of %v (%v)", picked, err, all, want)
		}
	})
}
