package condition

import (
	"math"
	"slices"
	"testing"

	"banyan/model"
)

// FuzzOnValue checks that the fast path for numbers decides as CEL does.
func FuzzOnValue(f *testing.F) {
	for _, text := range []string{"value > 80", "value <= -0.5 || value == 3", "value >= 1 && value != 9007199254740993", "value < 80.5", "vars.a > settings['b']", "value >"} {
		for _, number := range []float64{80, 80.5, -0.5, 3, 1 << 53, math.NaN(), math.Inf(1)} {
			f.Add(text, number)
		}
	}
	f.Fuzz(func(t *testing.T, text string, number float64) {
		c, err := ParseOnValue(text)
		if err != nil {
			return
		}
		for _, v := range []model.Value{model.Float64(number), model.Int64(int64(number)), model.String(text), {}} {
			holds, err := c.Holds(&Input{Value: v})
			if quick, decided := c.Quick(v); decided && (err != nil || quick != holds) {
				t.Errorf("%s on %s: the fast path says %v, CEL says %v, %v", text, v, quick, holds, err)
			}
		}
	})
}

func TestOnValueNamesWhatItReads(t *testing.T) {
	c, err := ParseOnValue(`value > previous && has(vars.a) && vars["b.c"] < settings.limit && now > timestamp(0)`)
	if err != nil || !c.Previous || !c.Clock || !slices.Equal(c.Vars, []string{"a", "b.c"}) || !slices.Equal(c.Settings, []string{"limit"}) {
		t.Fatalf("got %+v, %v", c, err)
	}
	if c, _ = ParseOnValue("value > 80 || value < -3"); c.numeric == nil {
		t.Error("a plain comparison does not take the fast path")
	}
}
