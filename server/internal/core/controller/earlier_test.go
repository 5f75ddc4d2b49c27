package controller

import (
	"testing"

	"banyan/model"
)

func TestContextFrom030KeepsItsDefaults(t *testing.T) {
	released := model.Schema{Kind: "route", Description: "A route."}
	declared := released
	declared.Settings = []model.Setting{{Name: "gather", Type: model.TypeBool, Default: model.Bool(true), Right: model.RightConfigure, Description: "Whether it gathers."}}
	kinds := Kinds{}
	if err := kinds.Declare([]Declaration{{Schema: declared, Defaults030: map[string]model.Value{"gather": model.Bool(false)}}}); err != nil {
		t.Fatal(err)
	}
	kind := kinds["route"]

	for name, c := range map[string]struct {
		stored *model.Schema
		origin Origin
		want   bool
	}{
		"at the upgrade from 0.3.0":       {&released, Origin030, false},
		"at later starts":                 {kind.Earlier, Origin030, false},
		"created after that upgrade":      {kind.Schema, Origin030, true},
		"on a node that has run 0.4.0":    {&released, Origin040, true},
		"on a node that was not upgraded": {kind.Schema, OriginNew, true},
	} {
		if got := kind.SchemaAfter(c.stored, c.origin).Settings[0].Default.Bool(); got != c.want {
			t.Errorf("%s: the default is %v, want %v", name, got, c.want)
		}
	}
}
