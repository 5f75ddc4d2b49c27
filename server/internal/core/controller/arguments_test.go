package controller

import (
	"errors"
	"testing"

	"banyan/model"
)

// FuzzParsePatterns checks that a list gives one pattern for each item, or an error about its setting.
func FuzzParsePatterns(f *testing.F) {
	for _, seed := range []string{"", "/devices/*, /sites/**,", "/devices, pump", "/a//b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, list string) {
		patterns, err := ParsePatterns("paths", list)
		if refusal, is := errors.AsType[*model.Error](err); err != nil && (!is || refusal.Name != "paths") {
			t.Errorf("%q: the error does not name the setting: %v", list, err)
		}
		if err == nil && len(patterns) != len(SplitList(list)) {
			t.Errorf("%q gives %v", list, patterns)
		}
	})
}
