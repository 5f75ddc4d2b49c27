package threshold

import (
	"strings"
	"testing"
)

func TestPlain(t *testing.T) {
	for _, c := range []struct{ setting, text, units, want, problem string }{
		{"warning", "2s", "s s", "2", ""},
		{"warning", "500 ms", "s", "0.5", ""},
		{"warning", "2s", "ms", "2000", ""},
		{"warning", "1m30s", "s", "90", ""},
		{"warning", "2w", "d", "14", ""},
		{"warning", "2m", "cm", "200", ""},
		{"warning", "2 GiB", "B", "2147483648", ""},
		{"warning", "900 rpm", "rpm", "900", ""},
		{"warning", "212 °F", "°C", "100", ""},
		{"hysteresis", "9 °F", "°C", "5", ""},
		{"warning", "2s", "%", "", "converted to %"},
		{"warning", "2s", "s ms", "", `"s" and "ms"`},
		{"warning", "2s", "", "", "no variable"},
	} {
		got, err := Plain(c.setting, c.text, strings.Fields(c.units))
		if !HasUnit(c.text) || got != c.want || err != nil && !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
	for _, text := range []string{"", "2", "1e3", "1,5", "NaN", "default"} {
		if HasUnit(text) {
			t.Errorf("%q has a unit", text)
		}
	}
}
