package eventrecorder

import (
	"fmt"
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// besideProbe returns the system events of a tenant with one device, and a probe with many.
func besideProbe(mounted int) *systemEvents {
	const point = "/tenants/acme/sites/plant"
	mount := &model.Schema{Kind: controller.KindMount, Settings: []model.Setting{{Name: controller.SettingPath, Type: model.TypeString}}}
	device := &model.Schema{Hash: model.SchemaHash{1}, Kind: "pump", Variables: []model.Variable{{Name: controller.VariableStateName, Type: model.TypeString}}}
	puts := []tree.Put{
		{Path: model.MustPath("/mounts/acme.plant"), Schema: mount, Settings: []model.Value{model.String(point)}},
		{Path: model.MustPath("/tenants/acme/sites/pump"), Schema: device},
	}
	for i := range mounted {
		puts = append(puts, tree.Put{Path: model.MustPath(fmt.Sprint(point, "/devices/d", i)), Schema: device, Route: tree.Route{{Name: "plant"}}})
	}
	for i := range puts {
		puts[i].ID.Number = uint64(i + 1)
	}

	w := &systemEvents{subjects: subjects.New(controller.Kinds{})}
	w.tree = tree.New(tree.Config{Observer: w.subjects})
	w.tree.Apply(puts, nil)
	return w
}

func TestSystemEventsWatchADeviceBesideAProbe(t *testing.T) {
	w := besideProbe(3)
	w.refreshWatch()
	defer w.watched.Close()
	if len(w.states) != 1 {
		t.Errorf("%d states are watched, want the tenant's own", len(w.states))
	}
}

// BenchmarkResolveBesideAProbe should take as long for a large probe as for a small one.
func BenchmarkResolveBesideAProbe(b *testing.B) {
	for _, mounted := range []int{100, 10_000} {
		b.Run(fmt.Sprint(mounted), func(b *testing.B) {
			w := besideProbe(mounted)
			for b.Loop() {
				w.refreshWatch()
			}
			w.watched.Close()
		})
	}
}
