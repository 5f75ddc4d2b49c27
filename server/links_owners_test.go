package server

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TestOwnersWhileTheTreeChanges checks that computing the owners of an export's contexts does not
// deadlock with concurrent writes to the tree.
func TestOwnersWhileTheTreeChanges(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin")
	linkUp(north, hq, "north", "/north", "configure")
	linkUp(berlin, north, "berlin", "/berlin", "configure")
	hq.waits("/north/berlin/system:name", is("berlin good"))
	e, err := north.peers.ExportsOfEvents.Of("hq", "")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := range 100 {
			north.must(router.Request{Op: controller.OpCreate, Path: model.MustPath(fmt.Sprintf("/devices/folder-%d", i)), Kind: controller.KindFolder})
		}
	}()
	go func() {
		for writing := true; writing; {
			north.tree.ClearOverlay(model.MustPath("/nowhere"))
			select {
			case <-done:
				writing = false
			default:
			}
		}
	}()
	late := time.After(20 * time.Second)
	for looked := 0; ; looked++ {
		select {
		case <-done:
			t.Logf("looked %d times", looked)
			return
		case <-late:
			t.Fatal("the tree stands still")
		default:
		}
		e.Owners.Expire()
		e.Owners.Now()
	}
}
