package router_test

import (
	"path/filepath"
	"testing"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/moduletest"
	"banyan/store"
)

// The backup ends at the very revision that the request names, so the owner may have run it afterwards.
func TestRequestFromBeforeARestoreIsNotRunAgain(t *testing.T) {
	n := moduletest.Start(t, func(*moduletest.Node) []controller.Module { return nil })
	admin := access.Principal{Chain: access.Chain{Person: access.Person{Name: "admin"}}}
	send := func(id byte, owner model.Revision) model.Fate {
		q := router.Request{
			ID: [16]byte{id}, Op: controller.OpCreate, Path: model.MustPath("/" + string('a'+rune(id))), Kind: controller.KindFolder,
			Owner: owner, Until: model.TimeOf(time.Now().Add(time.Hour)),
		}
		response, _ := n.Router.Ledger.Own(t.Context(), admin, &q)
		return response.Fate
	}

	before := n.Store.Revision()
	n.Restart()
	if fate := send(1, before); fate != model.FateDone {
		t.Errorf("after a restart, the request is %v", fate)
	}

	before = n.Store.Revision()
	n.Stop()
	if err := store.MarkRestored(t.Context(), filepath.Join(n.Dir, "node.db"), store.Restore{After: before.Epoch}); err != nil {
		t.Fatal(err)
	}
	n.Restart()
	if old, fresh := send(2, before), send(3, n.Store.Revision()); old != model.FateUnknown || fresh != model.FateDone {
		t.Errorf("after a restore, an earlier request is %v, and a later one %v", old, fresh)
	}
}
