package tenants

import (
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	daily "banyan/server/internal/reporting/reports/usage"
	"banyan/tree"
)

// MeasureUsage returns the present counts of the tenants whose users are on this node. A worker
// leaves its tenants to the front node.
func (s *Service) MeasureUsage() (all []daily.Measurement) {
	users := map[string][]tree.Context{} // by the tenant that their names suggest
	for _, user := range controller.DirectlyBelow(s.Tree, controller.UsersPath) {
		name, _, _ := strings.Cut(user.Path.Base(), ".")
		users[name] = append(users[name], user)
	}

	s.eachTenant(func(tenant *tree.Context, a *account) {
		path, _ := tenant.Path.Child("users") // three short segments always fit
		if c, there := s.Tree.Lookup(path); !there || c.Schema.Kind != isolation.KindUsers {
			return
		}
		m := daily.Measurement{ID: tenant.ID.String(), Name: tenant.Path.Base(), Counts: s.countsAtHome(tenant, a)}
		m.Counts[daily.Users] = 0
		for _, user := range users[m.Name] {
			if belongs(&user, tenant) {
				m.Counts[daily.Users]++
			}
		}
		all = append(all, m)
	})
	return all
}

// countsAtHome returns the counts that only the node which runs a tenant knows.
func (s *Service) countsAtHome(tenant *tree.Context, a *account) daily.Counts {
	counts, now := daily.Unmeasured, s.samplesOf(tenant, a)
	if now[variableState].Value.Text() == stateStale || now[variableDevices].Quality != model.QualityGood {
		return counts
	}
	counts[daily.Devices] = now[variableDevices].Value.Int64()
	if storage := now[variableStorage]; storage.Quality == model.QualityGood {
		counts[daily.Storage] = (storage.Value.Int64() + 1<<20 - 1) >> 20
	}

	counts[daily.Probes] = 0
	folder, _ := homeOf(tenant).Child(isolation.FolderProbes) // five short segments always fit
	var probes []model.Path
	s.Tree.Walk(folder, nil, func(c *tree.Context) bool {
		if c.Schema.Kind == isolation.KindProbe {
			probes = append(probes, c.Path)
		}
		return true
	})
	for _, probe := range probes {
		if joined, _ := s.Tree.Children(isolation.PointOf(probe), "", 1); len(joined) > 0 {
			counts[daily.Probes]++
		}
	}
	return counts
}
