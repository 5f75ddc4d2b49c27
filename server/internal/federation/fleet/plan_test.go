package fleet

import (
	"fmt"
	"testing"

	"banyan/model"
	"banyan/server/internal/core/controller"

	"github.com/hashicorp/go-hclog"
)

// All sites are planned again whenever a link joins, so a plan must not describe each kind anew.
func TestPlansShareTheKinds(t *testing.T) {
	allocations := func(count int) float64 {
		kinds := controller.Kinds{}
		for i := range count {
			name := fmt.Sprint("kind-", i)
			kinds[name] = controller.Kind{Schema: &model.Schema{Kind: name}}
		}
		f := New(Config{Env: controller.Env{Log: hclog.NewNullLogger(), Kinds: kinds}})
		a := &assignment{files: []source{{name: settingFile, text: []byte("contexts: {/pump: {kind: kind-0}}")}}}

		return testing.AllocsPerRun(10, func() {
			if p, err := f.planSite(a, &site{root: model.MustPath("/sites/oslo")}, nil, ownership{}, true); err != nil || len(p.batches) != 1 {
				t.Fatalf("got %+v, %v", p, err)
			}
		})
	}

	if few, many := allocations(1), allocations(1000); many > 2*few {
		t.Errorf("a plan makes %.0f allocations with one kind, and %.0f with a thousand", few, many)
	}
}
