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
	for text, want := range map[string]bool{
		`value > 2`:                              true,
		`value > 3`:                              false,
		`value == 2.5`:                           true,
		`-1 < value`:                             true,
		`value - previous >= 1.5`:                true,
		`vars.status == 200 && vars.dns < 0.002`: true,
		`value < duration("3s") && value >= 2`:   true,
		`value > duration("2s")`:                 true,
	} {
		c, err := ParseOnValue(text)
		if err != nil {
			t.Fatal(err)
		}
		if holds, err := c.Holds(in); err != nil || holds != want {
			t.Errorf("%s: %v, %v", text, holds, err)
		}
		if holds, decided := c.Quick(in.Value); decided && holds != want {
			t.Errorf("%s: the fast path says %v", text, holds)
		}
		if why := c.Mismatch(schema, "latency"); why != "" {
			t.Errorf("%s %s", text, why)
		}
	}
}
