package units

import (
	"fmt"
	"testing"
)

func TestIntegral(t *testing.T) {
	for rate, want := range map[string]string{
		"kW": "kWh 1 true", "kvar": "kvarh 1 true", "m³/h": "m³ 1 true", "l/min": "l 60 true", "Mbps": "Mbit 3600 true",
		"": " 1 false", "kWh": "kWh·h 1 false", "W/m²": "W/m²·h 1 false",
	} {
		unit, perHour, isRate := Integral(rate)
		if got := fmt.Sprintf("%s %v %t", unit, perHour, isRate); got != want {
			t.Errorf("%q: got %q, want %q", rate, got, want)
		}
	}
}
