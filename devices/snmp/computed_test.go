package snmp

import (
	"math"
	"testing"

	"banyan/devices/profiles"
)

func TestACounterOfAnotherTypeIsNotItsOwnRate(t *testing.T) {
	p := &point{declared: &profiles.Point{Rate: true}, object: &object{}}
	for given, want := range map[reading]reading{
		{form: octets, text: "42"}:                   {form: counter64, number: 42},
		{form: float, number: math.Float64bits(3e9)}: {form: counter64, number: 3e9},
		{form: float, number: math.Float64bits(0.5)}: {form: broken},
	} {
		if got := p.preprocess(given); got != want {
			t.Errorf("%v gives %v, want %v", given, got, want)
		}
	}
}
