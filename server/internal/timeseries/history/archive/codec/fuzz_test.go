package codec

import (
	"testing"

	"banyan/model"
)

func FuzzDecodeStored(f *testing.F) {
	f.Add(EncodePoints(model.TypeFloat64, []Point{{Time: 1, Bits: 7}, {Time: 5, Code: GapStopped}}))
	f.Add(EncodeBuckets([]Bucket{{Time: Hour, Count: 1, Sum: 0.1}}))
	f.Add(EncodeRollups([]Bucket{{Time: Hour, Count: 1, Sum: 0.1}}))
	f.Add(AppendLoose(nil, model.TypeString, Point{Time: 1, Text: "up"}))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, typ := range []model.Type{model.TypeFloat64, model.TypeInt64, model.TypeString} {
			if points, err := DecodePoints(typ, data, 100); err == nil && len(points) > 100 {
				t.Fatalf("%d points are beyond the limit", len(points))
			}
			_, _, _ = DecodeLoose(typ, data)
			_, _ = readBuffer(typ, data)
			_ = PadTimes(typ, data)
		}
		_, _ = DecodeBuckets(data, 100)
		_, _ = DecodeRollups(data, 100)
		_ = DecodeEntry(data, map[string]string{}, map[string][]byte{})
	})
}
