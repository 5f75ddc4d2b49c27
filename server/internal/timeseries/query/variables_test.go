package query

import (
	"testing"

	"banyan/model"
)

func FuzzVariables(f *testing.F) {
	at := model.Address{Path: model.MustPath("/devices/a"), Name: "power_l1"}
	for text, want := range map[string]bool{"/devices/*:power_*": true, " /**:power_l1": true, "/devices:power_l1": false, "/**:power": false} {
		if v, err := ParseVariables(text); err != nil || v.Matches(at) != want {
			f.Errorf("%q: got %v, want a match to be %v", text, err, want)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if v, err := ParseVariables(text); err == nil && v.Name == "" {
			t.Errorf("%q was accepted without a name", text)
		}
	})
}
