package server

import (
	"os"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/correlation"
)

// TestFindingNumbersContinueWithoutState: a backup has the event logs, but not rules.state.
func TestFindingNumbersContinueWithoutState(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("each", map[string]any{"when": `name == "message"`, "by": "source"})
	n.tells("/devices/hall", "a fails", "b fails")
	n.until("two findings", func() bool { return len(n.found(model.LogEvent)) == 2 })
	n.stop()
	if err := os.Remove(filepath.Join(n.dir, "rules.state")); err != nil {
		t.Fatal(err)
	}
	n.start("berlin")
	n.remembered()
	n.tells("/devices/hall", "c fails")
	n.until("a third finding", func() bool { return len(n.found(model.LogEvent)) == 3 })
	if number := correlation.NumberOf(&n.found(model.LogEvent)[2].Event); number != 3 {
		t.Errorf("the third finding has the number %d", number)
	}
}
