package settingsfile

import (
	"testing"

	"banyan/model"
)

func TestRelativePathsOfTenantAreNoDrift(t *testing.T) {
	kind := &Kind{Name: "alert", Settings: []Setting{{Name: "watch", Type: model.TypeString}}}
	for _, test := range []struct {
		path, watch string
		edits       int
	}{
		{"/tenants/acme/alerts/hot", "/devices/*:x", 0},
		{"/workers/w1/tenants/acme/alerts/hot", "/devices/*:x", 0},
		{"/workers/w1/tenants/acme/alerts/hot", "/workers/w1/tenants/acme/devices/*:x", 0},
		{"/tenants/acme/alerts/hot", "/devices/*:y", 1},
		{"/tenants/acme/sites/plant/alerts/hot", "/devices/*:x", 1},
		{"/alerts/hot", "/devices/*:x", 1},
	} {
		file, err := Read("f.yaml", []byte("contexts:\n  "+test.path+": {kind: alert, settings: {watch: '"+test.watch+"'}}\n"), nil)
		if err != nil {
			t.Fatal(err)
		}
		stored := &Context{Path: model.MustPath(test.path), Kind: kind, Values: map[string]model.Value{"watch": model.String("/tenants/acme/devices/*:x")}}
		plan, err := file.Plan(&State{Contexts: map[model.Path]*Context{stored.Path: stored}}, Options{})
		if err != nil || plan.Edits() != test.edits {
			t.Errorf("%+v: %+v, %v", test, plan, err)
		}
	}
}
