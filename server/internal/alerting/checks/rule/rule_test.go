package rule

import (
	"fmt"
	"testing"

	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/model"
)

func TestLevels(t *testing.T) {
	high, low := Limits{Warning: 60, Critical: 80, Hysteresis: 3}, Limits{Warning: None, Critical: 10, Below: true}
	for _, test := range []struct {
		limits    Limits
		measure   float64
		was, want Level
	}{
		{high, 59, OK, OK}, {high, 60, OK, Warning}, {high, 57, Warning, Warning}, {high, 56, Warning, OK}, {high, 79, Warning, Warning},
		{high, 77, Critical, Critical}, {high, 58, Critical, Warning}, {high, None, Critical, OK}, {low, 10, OK, Critical}, {low, 11, Critical, OK},
	} {
		if got := test.limits.Level(test.measure, test.was); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

func TestDefaultYieldsToTheDevicesLimit(t *testing.T) {
	c := new(Compiler).Compile(&profiles.DeviceCheck{
		Warning: profiles.Level{Threshold: new(75.0), Limit: "vars.warn"}, Critical: profiles.Level{Threshold: new(90.0), Limit: "vars.stop"},
	})
	for want, vars := range map[string]map[string]model.Value{
		"75 90 default default": {"warn": {}},
		"80 90 device default":  {"warn": model.Int64(80)},
		"95 NaN device ":        {"warn": model.Int64(95)},
		"NaN 70  device":        {"stop": model.Float64(70)},
	} {
		reading, err := c.Read(&condition.Input{Value: model.Int64(1), Vars: vars})
		l, warning, critical := New(c, model.Root, nil).Limits(&reading)
		if got := fmt.Sprintf("%v %v %s %s", l.Warning, l.Critical, warning, critical); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

func TestLowThresholdCanBeLeft(t *testing.T) {
	c := new(Compiler).Compile(&profiles.DeviceCheck{Hysteresis: 0.5, Warning: profiles.Level{Threshold: new(1.0)}, Critical: profiles.Level{Threshold: new(10.0)}})
	for _, test := range []struct {
		override Override
		measure  float64
		want     Level
	}{
		{Override{}, 0.5, Warning}, {Override{Warning: model.Float64(0.5)}, 0, OK},
		{Override{Warning: model.Float64(0.1)}, 0, OK}, {Override{Warning: model.Float64(0.1)}, 0.06, Warning},
		{Override{Warning: model.Float64(2), Hysteresis: model.Float64(3)}, 0, Warning},
	} {
		reading, err := c.Read(&condition.Input{Value: model.Float64(test.measure)})
		if got := New(c, model.Root, []*Override{&test.override}).Level(&reading, Warning); err != nil || got != test.want {
			t.Errorf("%+v: got %s, %v", test, got, err)
		}
	}
}

func FuzzCompile(f *testing.F) {
	f.Add("value > 1", "value * 2")
	f.Add("value >", "vars.a")
	f.Fuzz(func(t *testing.T, when, measure string) {
		c := new(Compiler).Compile(&profiles.DeviceCheck{Measure: measure, Critical: profiles.Level{When: when}})
		if _, err := c.Read(&condition.Input{Value: model.Int64(3)}); err == nil && c.invalid != nil {
			t.Errorf("%q and %q are wrong, and are evaluated", when, measure)
		}
	})
}
