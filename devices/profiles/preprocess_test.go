package profiles

import "testing"

func TestMapReplacesWholeTexts(t *testing.T) {
	steps := Steps{(&stepKeys{Map: map[string]string{"up": "1"}}).step(&Source{})}
	for text, want := range map[string]string{"up": "1", "upper": "upper"} {
		if got, ok := steps.Apply(text); got != want || !ok {
			t.Errorf("%s gives %s, %v", text, got, ok)
		}
	}
}

func TestPowerInDBm(t *testing.T) {
	for text, want := range map[string]string{"10000": "0.00", " 5012 ": "-3.00", "0": "-40.00", "-1": "", "N/A": "", "NaN": "", "Inf": ""} {
		if got, ok := (Steps{toDBm(0.0001)}).Apply(text); got != want || ok != (want != "") {
			t.Errorf("%q gives %q, %v", text, got, ok)
		}
	}
}
