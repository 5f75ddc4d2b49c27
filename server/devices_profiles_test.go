package server

import (
	"fmt"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// A change restarts the devices that have the old version before they take another message, and
// leaves alone one that started with the new version.
func TestStoredProfileTakesEffectWithItsCommit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	source := func(scale int) string {
		return fmt.Sprintf("kind: push\npoints:\n  level: {path: $.level, scale: %d}\n", scale)
	}
	push := func(device, want string) { n.pushed("/v1/push?path=/devices/"+device, n.token, `{"level":1}`, want) }
	hasLevel := func(device string, want int) {
		t.Helper()
		live, _ := n.tree.Read(model.Address{Path: model.MustPath("/devices/" + device), Name: "level"})
		if live.Sample.Value.Float64() != float64(want) || live.Sample.Quality != model.QualityGood {
			t.Errorf("the level of %s is %v, want %d and good", device, live.Sample, want)
		}
	}
	for _, name := range []string{"untouched", "edited"} {
		createFromText(t, n.Node, "/profiles/"+name, "device-profile", "source="+source(1))
		createFromText(t, n.Node, "/devices/"+name, "push", "profile="+name)
		push(name, "204")
	}

	for scale := 2; scale <= 4; scale++ {
		n.must(setRequest("/profiles/edited", "source", model.String(source(scale))))
		push("edited", "204")
		hasLevel("edited", scale)
	}

	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/profiles/edited")})
	push("edited", "503 ")
	createFromText(t, n.Node, "/profiles/edited", "device-profile", "source="+source(5))
	push("edited", "204")
	hasLevel("edited", 5)

	hasLevel("untouched", 1) // a restart would have made it stale
}
