package lazyregexp

import "testing"

func panics(f func()) (did bool) {
	defer func() { did = recover() != nil }()
	f()
	return false
}

func TestWrongPatternFailsTestsAtOnce(t *testing.T) {
	if !panics(func() { New("(") }) {
		t.Error("a wrong pattern went unnoticed")
	}
}

func TestProgramCompilesOnFirstUse(t *testing.T) {
	inTest = false
	defer func() { inTest = true }()

	wrong := New("(")
	if wrong.String() != "(" || !panics(func() { wrong.MatchString("") }) {
		t.Error("the pattern was not compiled when it was first used")
	}
	if got := New(`\d+`).FindString("port 48"); got != "48" {
		t.Errorf("found %q", got)
	}
}
