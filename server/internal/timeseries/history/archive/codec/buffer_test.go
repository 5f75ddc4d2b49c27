package codec

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"banyan/model"
)

func readBuffer(t model.Type, data []byte) (points []Point, err error) {
	in := NewBuffer(data)
	for len(in.Data) > 0 {
		points = append(points, in.Next(t))
	}
	return points, in.End()
}

func TestBuffersGiveBackEveryBit(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	values := []func() float64{
		rng.NormFloat64,
		func() float64 { return math.Float64frombits(rng.Uint64()) },
		func() float64 { return float64(rng.Int64N(1<<rng.IntN(63))) * float64(1-2*rng.IntN(2)) },
		func() float64 { return float64(rng.IntN(20_000)-10_000) / math.Pow10(rng.IntN(12)) },
		func() float64 { return float64(rng.IntN(10_000)) * math.Pow10(rng.IntN(20)) },
		func() float64 {
			return []float64{0, math.Copysign(0, -1), math.Inf(1), math.NaN(), 1 << 53, -(1 << 53)}[rng.IntN(6)]
		},
	}

	for _, typ := range []model.Type{model.TypeFloat64, model.TypeInt64} {
		var trail Trail
		var data []byte
		var want []Point
		var until int64
		add := func(p Point) {
			data, want, until = trail.Append(data, typ, p, p.Time-until), append(want, p), p.Time
		}
		for range 200_000 {
			after := rng.Int64N(1 << rng.IntN(34))
			switch rng.IntN(30) {
			case 0:
				add(Point{Time: rng.Int64N(1 << rng.IntN(42)), Bits: 1})
			case 1:
				add(Point{Time: until + after, Code: GapStopped})
			case 2:
				trail.Repeat(after)
				add(Point{Time: until + after, Code: MarkRepeat})
			default:
				add(Point{Time: until + after, Bits: math.Float64bits(values[rng.IntN(len(values))]())})
			}
		}

		got, err := readBuffer(typ, data)
		for i := range min(len(got), len(want)) {
			if got[i] != want[i] {
				t.Fatalf("%s: item %d is %+v, want %+v", typ, i, got[i], want[i])
			}
		}
		if err != nil || len(got) != len(want) {
			t.Fatalf("%s: %d of %d items, %v", typ, len(got), len(want), err)
		}
	}
}

func TestUsualSamplesTakeFewBytes(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for name, c := range map[string]struct {
		value func(i int) float64
		bytes float64
	}{
		"tenths":         {func(int) float64 { return float64(200+rng.IntN(3)) / 10 }, 2.2},
		"a counter":      {func(i int) float64 { return float64(1e12 + 5001*i) }, 3.2},
		"a rounded rate": {func(int) float64 { return float64(1000+rng.IntN(500)) * 1e4 }, 3.2},
	} {
		var trail Trail
		var data []byte
		for i := range 1000 {
			data = trail.Append(data, model.TypeFloat64, Point{Time: 1 << 41, Bits: math.Float64bits(c.value(i))}, 10_000+rng.Int64N(8))
		}
		if each := float64(len(data)) / 1000; each > c.bytes {
			t.Errorf("%s: %.2f bytes a sample", name, each)
		}
	}
}

func TestTinyTimesOfAnOlderJournalAreNoDifferences(t *testing.T) {
	want := []Point{{Time: 500, Bits: 1}, {Time: 7, Bits: 2}, {Time: 900, Bits: 3}}
	var data []byte
	for _, p := range want {
		data = AppendLoose(data, model.TypeInt64, p)
	}

	padded := PadTimes(model.TypeInt64, data)
	got, err := readBuffer(model.TypeInt64, padded)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v", got, err)
	}
	if older, _, err := DecodeLoose(model.TypeInt64, padded); err != nil || len(older) != len(want) {
		t.Errorf("the older decoder gets %v, %v", older, err)
	}
}
