package moduletest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

func noModules(*Node) []controller.Module { return nil }

func TestUsersAndTheirRightsSurviveARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := Start(t, noModules)
		admin, eve := n.Admin(), n.AddUser("eve", "/plant/**,configure", "/users/**,view")
		eve.Create("/plant/hall", "folder")
		admin.Set("/users/admin:timezone", "Asia/Tokyo")
		before := n.Tree

		n.Restart()
		if n.Tree == before {
			t.Error("the tree was not loaded anew")
		}
		if got := admin.Read("/users/admin:timezone").Value.Text(); got != "Asia/Tokyo" {
			t.Errorf("the setting is %q", got)
		}
		eve.Refused(model.KindExists, "").Create("/plant/hall", "folder")
		eve.Refused(model.KindDenied, "").Set("/users/admin:enabled", "false")
		eve.Refused(model.KindNotFound, "").Read("/events:keep_for")
		eve.Remove("/plant/hall")
		admin.Read("/events:keep_for")
	})
}

// failures is a test that records what would have failed it.
type failures struct {
	testing.TB
	all []string
}

func (f *failures) Error(args ...any)                 { f.all = append(f.all, fmt.Sprint(args...)) }
func (f *failures) Errorf(format string, args ...any) { f.Error(fmt.Sprintf(format, args...)) }
func (f *failures) Fatalf(format string, args ...any) { f.Errorf(format, args...) }

// TestUnexpectedOutcomesFailTheTest guards the assertions on which the modules' tests rely.
func TestUnexpectedOutcomesFailTheTest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failed := &failures{TB: t}
		n := Start(failed, func(*Node) []controller.Module {
			return []controller.Module{{Name: "quitter", Tasks: []controller.Task{{Name: "quits", Run: func(context.Context) error { return nil }}}}}
		})
		synctest.Wait()
		admin := n.Admin()
		admin.Refused(model.KindExists, "").Create("/a", "folder")
		admin.Create("/a", "folder")
		admin.Refused(model.KindDenied, "").Create("/a", "folder")
		admin.Refused(model.KindExists, "other words").Create("/a", "folder")
		n.Stop()

		wanted := []string{"/a succeeded", "create /a: ", "want denied", "other words", "ended by itself"}
		if len(failed.all) != len(wanted) {
			t.Fatalf("the failures are %q", failed.all)
		}
		for i, want := range wanted {
			if !strings.Contains(failed.all[i], want) {
				t.Errorf("got the failure %q, want %q", failed.all[i], want)
			}
		}
	})
}
