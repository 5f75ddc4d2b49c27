package runas

import (
	"testing"

	"banyan/access"
	"banyan/model"
)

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
		if a, err := ParseWatcher(text); err == nil && a.Acting().Principal.Watches {
			t.Error("kept rights apply to actions")
		}
	})
}

func FuzzParseSaved(f *testing.F) {
	f.Add(`{"ways":[{"filters":[{"rules":[{"pattern":"/devices/**","right":"configure"}]}]}]}`)
	f.Add(`{"all":true`)
	f.Fuzz(func(t *testing.T, record string) {
		_, damaged := access.ParseSnapshot([]byte(record))
		if ParseSaved(record).Allows(access.Entity{Path: model.MustPath("/devices/a")}) && record != "" && damaged != nil {
			t.Error("a damaged record gives rights")
		}
	})
}
