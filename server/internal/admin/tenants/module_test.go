package tenants

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/workflows/incidents/keeper"
	"banyan/server/moduletest"
	"banyan/store"
	"banyan/tree"
)

// slowHistory holds history below some paths, each for a number of calls of Forget.
type slowHistory struct {
	mu    sync.Mutex
	calls map[model.Path]int
}

func (*slowHistory) Trim(context.Context, model.Path, int64) (int64, error) { return 0, nil }

func (*slowHistory) MoveCopies(context.Context, model.NodeID, *references.Move) error { return nil }

func (h *slowHistory) Forget(_ context.Context, below model.Path) (done bool, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.calls[below] > 0 {
		h.calls[below]--
	}
	return h.calls[below] == 0, nil
}

type noTransfers struct{}

func (noTransfers) HasLeft(context.Context, model.Path) bool { return false }

type noErasure struct{}

func (noErasure) Round(context.Context) bool { return false }

func (noErasure) Inventory(context.Context, *tree.Context, int, string) (*model.Table, error) {
	return &model.Table{Columns: []model.Column{{Name: "what", Type: model.TypeString}}}, nil
}

// start runs the module without probes and devices. Of alerts, checks and incidents it has only the kinds, since
// each tenant gets contexts of them.
func start(t *testing.T, history *slowHistory) *moduletest.Node {
	return moduletest.Start(t, func(n *moduletest.Node) []controller.Module {
		s := New(Config{
			Env: n.Env, Policies: n.Auth.Policies, Router: n.Router, Logs: n.Logs, History: history, Transfers: noTransfers{},
		})
		s.Erasure = noErasure{}
		n.Commits.Room = func(changes []store.Change) error { return s.Admit(changes, nil) }
		return []controller.Module{
			{Name: "alerts", Kinds: alerts.New(alerts.Config{Env: n.Env, Router: n.Router}).Module().Kinds},
			{Name: "checks", Kinds: []controller.Declaration{{Schema: checks.Schema}}},
			{Name: "incidents", Kinds: new(keeper.Keeper).Declarations()},
			s.Module(),
		}
	})
}

func TestEventQuotaLastsAMinute(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		admin := start(t, &slowHistory{}).Admin()
		admin.Create("/tenants/acme", "tenant", "max_events=3")
		admin.Create("/tenants/other", "tenant", "max_events=3")
		overQuota := admin.Refused(model.KindExhausted, "quota of events a minute, which is 3")

		admin.Call("/tenants/acme:add_event", "message="+strings.Repeat("x", 1500)) // counts twice
		time.Sleep(59 * time.Second)
		admin.Call("/tenants/acme:add_event", "message=third")
		overQuota.Call("/tenants/acme:add_event", "message=fourth")
		admin.Call("/tenants/other:add_event", "message=first")

		time.Sleep(time.Second)
		admin.Call("/tenants/acme:add_event", "message=first")
		admin.Await("/tenants/acme:events", "1")
		admin.Await("/tenants/acme:events_refused", "1")
	})
}

func TestContextQuotaHoldsAfterARestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := start(t, &slowHistory{})
		n.Admin().Create("/tenants/acme", "tenant", "max_contexts=10")
		n.Admin().Await("/tenants/acme:contexts", "8") // those for checks are free
		owner := n.AddUser("acme.owner", "/tenants/acme,view", "/tenants/acme/*/**,administer")
		owner.Create("/tenants/acme/a", "folder")
		owner.Create("/tenants/acme/b", "folder")

		n.Restart()
		owner.Refused(model.KindExhausted, "quota of contexts, which is 10").Create("/tenants/acme/c", "folder")
		owner.Remove("/tenants/acme/a")
		owner.Create("/tenants/acme/c", "folder")
	})
}

func TestNameIsNotReusedUntilItsHistoryIsDeleted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		history := &slowHistory{}
		admin := start(t, history).Admin()
		admin.Create("/tenants/acme", "tenant")
		synctest.Wait()
		history.calls = map[model.Path]int{model.MustPath("/tenants/acme"): 5}

		admin.Call("/tenants/acme:delete", "name=acme")
		admin.Refused(model.KindUnavailable, "still being deleted").Create("/tenants/acme", "tenant")
		time.Sleep(time.Minute) // the module goes on deleting by itself
		admin.Create("/tenants/acme", "tenant")
	})
}
