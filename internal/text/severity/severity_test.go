package severity

import (
	"testing"

	"banyan/model"
)

func TestWordsCountWhereTheyAreUnambiguous(t *testing.T) {
	const none, debug, info, warning, failure, critical = 0, model.SeverityDebug, model.SeverityInfo, model.SeverityWarning, model.SeverityError, model.SeverityCritical
	for text, want := range map[string][3]model.Severity{ // as a word, a level and an alert's label
		"error": {failure, failure, failure}, "EROR": {failure, failure, failure}, "WRN": {warning, warning, warning},
		"dpanic": {critical, critical, critical}, "trace3": {debug, debug, debug}, "Informational": {info, info, info},
		"ERROR+2": {none, failure, failure}, "DEBUG-4": {none, debug, debug}, " Warn2 ": {none, warning, warning},
		"fail": {none, failure, failure}, "high": {none, none, failure}, "Page": {none, none, critical},
		"": {}, "e2": {}, "42": {}, "errors": {}, "informational and more": {},
	} {
		if got := [3]model.Severity{OfWord(text), OfLevel(text), OfAlert(text)}; got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
	for s := debug; s <= critical; s++ {
		if OfWord(s.String()) != s || !IsSynonym(s.String()) {
			t.Errorf("%v does not map to itself", s)
		}
	}
	if IsSynonym("fatal") || IsSynonym("WARN2") || IsSynonym("") {
		t.Error("a level that says more than its severity counts as a synonym")
	}
	for n, want := range map[int64]model.Severity{-1: none, 3: failure, 8: none, 20: debug, 50: failure, 61: none, 300: warning} {
		if got := OfNumber(n); got != want {
			t.Errorf("%d: got %v, want %v", n, got, want)
		}
	}
	if n := testing.AllocsPerRun(10, func() { OfAlert("ERROR+2") }); n != 0 {
		t.Errorf("a lookup allocates %v times", n)
	}
}
