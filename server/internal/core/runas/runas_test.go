package runas

import "testing"

func FuzzParse(f *testing.F) {
	const scoped = `{"chain":{},"scope":"t","rules":[{"pattern":"/**","right":"view"}]}`
	if a, err := Parse(scoped); err != nil || a.Principal.Scope == nil {
		f.Errorf("the token's scope is lost: %v", err)
	}
	f.Add(scoped)
	f.Fuzz(func(t *testing.T, text string) {
		if a, err := Parse(text); err == nil && a == nil {
			t.Error("neither an author nor an error")
		}
	})
}
