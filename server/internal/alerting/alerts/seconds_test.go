package alerts

import (
	"testing"
	"time"

	"banyan/condition"
	"banyan/model"
)

func TestWhichDefinitionsAnUpgradeWakes(t *testing.T) {
	t.Parallel()
	upgraded := time.Unix(1e9, 0)
	for _, c := range []struct {
		when   string
		after  time.Duration
		loaded bool
		want   string
	}{
		{"value > 2", time.Hour, true, "true"},
		{"value > 2", time.Minute, true, "summary"},
		{"value > 2", time.Hour, false, ""},
		{"value > 2", 25 * time.Hour, true, ""},
		{`value > duration("2s")`, time.Hour, true, ""},
	} {
		when, err := condition.ParseOnValue(c.when)
		if err != nil {
			t.Fatal(err)
		}
		cfg := upgradedAt(upgraded)
		cfg.Now = func() time.Time { return upgraded.Add(c.after) }
		in := &instance{def: &definition{spec: &spec{when: when}, loaded: c.loaded}}
		in.value = model.Duration(3 * time.Second)
		if got := (&engine{Config: cfg}).upgradeMark(in, ""); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
