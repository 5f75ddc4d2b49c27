package keeper

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/store"
)

// A tenant's incidents are in a folder of its own, and the router confines every call on them. So
// they can never have an alert, a command or a merged incident from outside the tenant.

// Limits of a tenant. Its incidents do not count against the limits of the node.
const (
	maxUnresolvedInTenant = 100 // for policies; users may open as many again
	maxPoliciesInTenant   = 32
)

// scope returns the tenant in which the incident lives, or the root.
func (d *draft) scope() model.Path { return d.path.Parent().Parent() }

// load is how much the incidents of one scope hold.
type load struct{ unresolved, entries int }

func (l load) plus(d *draft) load {
	l.entries += len(d.Entries)
	if d.State != timeline.Resolved {
		l.unresolved++
	}
	return l
}

// loadsOf sums up incidents by their scope.
func loadsOf(all []*draft) map[model.Path]load {
	loads := map[model.Path]load{}
	for _, d := range all {
		loads[d.scope()] = loads[d.scope()].plus(d)
	}
	return loads
}

// checkEntries refuses further entries in a tenant whose incidents have as many as it may have contexts.
func (k *Keeper) checkEntries(scope model.Path, l load) error {
	tenant, isTenant := isolation.At(k.Tree, scope)
	if !isTenant {
		return nil
	}
	if limit := tenant.SettingNamed(isolation.SettingMaxContexts).Int64(); int64(l.entries) >= limit {
		return isolation.Exceeded(limit, "entries of incidents", isolation.SettingMaxContexts)
	}
	return nil
}

func (p *pass) checkRoom(scope model.Path) error { return p.checkEntries(scope, p.loads[scope]) }

// scopeFor returns where a policy opens the incident for an alert. The provider's own alerts
// about a tenant stay with the provider.
func (p *pass) scopeFor(r *activePolicy, a *alerts.Alert) model.Path {
	if !r.scope.IsRoot() || !r.PerTenant {
		return r.scope
	}

	tenant, found := isolation.Owning(p.Tree, a.Context)
	folder, _ := tenant.Path.Join(folderPaths[0]) // three segments always fit
	if !found || !alerts.Visible(p.Router.Decider(), isolation.Confine(p.Tree, r.author, folder), a) {
		return model.Root
	}
	return tenant.Path
}

// MissingFolder returns the changes that create a tenant's folder of incidents, if it has none and can have one.
func MissingFolder(env *controller.Env, tenant model.Path) []store.Change {
	if _, exists := FolderBelow(env.Tree, tenant); exists || !env.Releases.AllRun(releases.Format7) {
		return nil
	}

	at := slices.IndexFunc(folderPaths, func(place model.Path) bool {
		path, _ := tenant.Join(place)
		return controller.Free(env.Tree, path)
	})
	if at < 0 {
		return nil
	}
	path, _ := tenant.Join(folderPaths[at])
	schema := env.Kinds[access.KindIncidents].Schema
	return []store.Change{store.PutSchema{Schema: schema}, store.Create{ID: env.Commits.NewID(), Path: path, Schema: schema.Hash}}
}
