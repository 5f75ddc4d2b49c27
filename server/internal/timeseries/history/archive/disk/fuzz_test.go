package disk

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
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
