package condition

import (
	"testing"
	"time"

	"banyan/model"
)

func TestDurationsCountInSeconds(t *testing.T) {
	schema := &model.Schema{Variables: []model.Variable{{Name: "latency", Type: model.TypeDuration}}}
	in := &Input{
		Value: model.Duration(2500 * time.Millisecond), Previous: model.Duration(time.Second),
		Vars: map[string]model.Value{"dns": model.Duration(time.Millisecond), "status": model.Int64(200)},
	}
	for text, want := range map[string]struct{ holds, needsSeconds bool }{
		`value > 2`:                              {true, true},
		`value > 3`:                              {},
		`value == 2.5`:                           {true, true},
		`-1 < value`:                             {true, true},
		`value - previous >= 1.5`:                {true, true},
		`vars.status == 200 && vars.dns < 0.002`: {true, true},
		`value < duration("3s") && value >= 2`:   {true, true},
		`value > duration("2s")`:                 {true, false},
	} {
		c, err := ParseOnValue(text)
		if err != nil {
			t.Fatal(err)
		}
		if holds, err := c.Holds(in); err != nil || holds != want.holds || c.NeedsSeconds(in) != want.needsSeconds {
			t.Errorf("%s: %v, %v; needs seconds: %v", text, holds, err, c.NeedsSeconds(in))
		}
		if holds, decided := c.Quick(in.Value); decided && holds != want.holds {
			t.Errorf("%s: the fast path says %v", text, holds)
		}
		if why := c.Mismatch(schema, "latency"); why != "" {
			t.Errorf("%s %s", text, why)
		}
	}
}
