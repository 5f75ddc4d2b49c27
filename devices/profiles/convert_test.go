package profiles

import (
	"math"
	"testing"

	"banyan/model"
)

func TestWholeNumbersAreExact(t *testing.T) {
	const wide = 1<<56 + 1
	for _, c := range []struct {
		point      Point
		raw, value int64
	}{
		{Point{}, wide, wide}, {Point{}, math.MinInt64, math.MinInt64}, {Point{Offset: 2}, wide, wide + 2},
		{Point{Scale: 10}, wide, wide * 10}, {Point{Scale: 0.1}, wide * 10, wide},
	} {
		c.point.Type = model.TypeInt64
		if v, q, err := c.point.ConvertInt(c.raw); err != nil || q != model.QualityGood || v.Int64() != c.value {
			t.Errorf("%d is read as %v %s, %v; want %d", c.raw, v, q, err, c.value)
		}
		if raw, err := c.point.RawInt(model.Int64(c.value)); err != nil || raw != c.raw {
			t.Errorf("%d is written as %d, %v; want %d", c.value, raw, err, c.raw)
		}
	}
	named := Point{Type: model.TypeString, Values: map[int64]string{wide: "armed"}}
	if raw, err := named.RawInt(model.String("armed")); err != nil || raw != wide {
		t.Errorf("a named value is written as %d, %v", raw, err)
	}
	if raw, err := (&Point{Type: model.TypeFloat64, Scale: 0.01}).Raw(model.Float64(4.35)); err != nil || raw != 435 {
		t.Errorf("4.35 is written as %v, %v", raw, err)
	}
}

func TestMeaninglessNumbersAreNotGood(t *testing.T) {
	named := Point{Type: model.TypeString, Values: map[int64]string{1: "on"}}
	for _, c := range []struct {
		point Point
		raw   float64
	}{{named, 1.5}, {named, math.NaN()}, {named, 1e19}, {Point{Type: model.TypeBool}, math.NaN()}, {Point{Type: model.TypeFloat64}, math.Inf(1)}} {
		if v, q, err := c.point.Convert(c.raw); err == nil && q == model.QualityGood {
			t.Errorf("%v as a %s is %v, good", c.raw, c.point.Type, v)
		}
	}
}
