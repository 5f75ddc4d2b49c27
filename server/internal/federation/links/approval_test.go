package links

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

func TestProbeCannotDeclareASecretPublic(t *testing.T) {
	schema := func(kind, setting string, secret bool) *model.Schema {
		return &model.Schema{Kind: kind, Settings: []model.Setting{{Name: setting, Secret: secret}}}
	}
	l := &Links{Kinds: controller.Kinds{"snmp": {Schema: schema("snmp", "community", true)}, "ping": {Schema: schema("ping", "address", false)}}}
	for claimed, want := range map[*model.Schema]bool{
		schema("snmp", "community", false): true, schema("ping", "community", false): true, schema("new", "community", false): true,
		schema("new", "pin", true): true, schema("ping", "address", false): false, schema("new", "colour", false): false,
	} {
		if name := claimed.Settings[0].Name; l.maybeSecret(claimed, "", name) != want {
			t.Errorf("%s of %s: want secret to be %v", name, claimed.Kind, want)
		}
	}
}
