package router_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/moduletest"
)

func TestMovesAreRecordedUntilTheyAreTrimmed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := moduletest.Start(t, func(*moduletest.Node) []controller.Module { return nil })
		began := time.Now()
		expect := func(since time.Duration, want string) {
			t.Helper()
			moves, err := n.Router.Moves(t.Context(), model.TimeOf(began.Add(since)))
			got := ""
			for _, m := range moves {
				got += fmt.Sprint(m.From, m.To, " ")
			}
			if err != nil || got != want {
				t.Errorf("got %q, %v; want %q", got, err, want)
			}
		}
		move := func(from, to string, dryRun bool) {
			time.Sleep(time.Second)
			edit := router.Edit{Op: controller.OpMove, Path: model.MustPath(from), To: model.MustPath(to)}
			n.Admin().Execute(router.Request{Op: controller.OpApply, DryRun: dryRun, Edits: []router.Edit{edit}})
		}

		n.Admin().Create("/a", controller.KindFolder)
		move("/a", "/b", false)
		move("/b", "/c", false)
		move("/c", "/d", true)
		n.Restart()
		expect(0, "/a /b /b /c ")
		expect(2*time.Second, "/b /c ")
		if err := n.Router.TrimMoves(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		expect(0, "/b /c ")
	})
}
