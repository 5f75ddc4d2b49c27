package index

import (
	"fmt"
	"testing"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

func indexWithMounts(count int) *Index {
	env := controller.Env{Subjects: subjects.New(controller.Kinds{})}
	env.Tree = tree.New(tree.Config{Observer: env.Subjects})
	schema := &model.Schema{Kind: controller.KindMount, Settings: []model.Setting{{Name: controller.SettingPath, Type: model.TypeString}}}
	for i := range count {
		env.Tree.Apply([]tree.Put{{
			ID: model.ContextID{Number: uint64(i + 1)}, Path: model.MustPath(fmt.Sprint("/mounts/s", i)), Schema: schema,
			Settings: []model.Value{model.String(fmt.Sprint("/sites/s", i))},
		}}, nil)
	}
	return New(Config{Env: env})
}

// Alerts arrive in proportion to the sites, so the cost of one must not grow with them too.
func TestReadingAMountedAlertListsNoMounts(t *testing.T) {
	alert := &tree.Context{
		Path: model.MustPath("/sites/s0/alerts/hot/pump/k"), Route: tree.Route{{Name: "s0"}},
		Schema:   &model.Schema{Settings: []model.Setting{{Name: lifecycle.SettingState, Type: model.TypeString}}},
		Settings: []model.Value{model.String(`{"id":"a1","definition":"/alerts/hot","path":"/pump","key":"k"}`)},
	}
	if s := indexWithMounts(0).load(alert); s != nil {
		t.Errorf("an alert without a mount is about %s", s.Path)
	}

	allocations := func(mounts int) float64 {
		x := indexWithMounts(mounts)
		return testing.AllocsPerRun(100, func() {
			if s := x.load(alert); s == nil || s.Path.String() != "/sites/s0/pump" {
				t.Fatalf("got %+v", s)
			}
		})
	}
	if few, many := allocations(1), allocations(2000); many > few+5 {
		t.Errorf("%.0f allocations with one mount, and %.0f with 2,000", few, many)
	}
}
