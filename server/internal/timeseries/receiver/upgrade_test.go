package receiver

import (
	"slices"
	"testing"

	"banyan/server/internal/core/controller"
	"banyan/tree"
)

func TestStandardNamesAreOffForReleasedReceivers(t *testing.T) {
	kinds := controller.Kinds{}
	if err := kinds.Declare(New(Config{}).Module().Kinds); err != nil {
		t.Fatal(err)
	}
	kind, released := kinds[kindReceiver], schema
	released.Settings = slices.Clone(schema.Settings[:3])
	upgraded := &Config{Storable: func(string, string) bool { return true }}

	for _, origin := range []controller.Origin{controller.Origin030, controller.Origin040} {
		stored := &released
		for start := range 3 {
			if upgraded.standardNames(&tree.Context{Schema: stored}) {
				t.Errorf("origin %v: on after %d starts", origin, start)
			}
			stored = kind.SchemaAfter(stored, origin)
		}
		if !upgraded.standardNames(&tree.Context{Schema: kind.SchemaAfter(kind.Schema, origin)}) {
			t.Errorf("origin %v: off for a new receiver", origin)
		}
	}

	mixed := &Config{Storable: func(string, string) bool { return false }}
	if mixed.standardNames(&tree.Context{Schema: kind.Schema}) {
		t.Error("on while a member of the cluster does not know the setting")
	}
}
