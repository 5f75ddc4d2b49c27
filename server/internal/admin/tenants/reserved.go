package tenants

import (
	"maps"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// placement is the worker of a tenant, and whether the tenant has it to itself.
type placement struct {
	worker   string
	reserved bool
	until    time.Time // for one that is admitted but not in the tree yet; it expires in case the commit fails
}

func placementOf(setting func(string) model.Value) placement {
	return placement{worker: setting(isolation.SettingWorker).Text(), reserved: setting(settingReserveWorker).Bool()}
}

// checkSharing refuses a placement that shares a reserved worker. admitting is held.
func (s *Service) checkSharing(in controller.View, tenant model.Path, wanted placement) error {
	if wanted.worker == "" {
		if !wanted.reserved {
			return nil
		}
		return &model.Error{Kind: model.KindInvalid, Name: settingReserveWorker, Detail: "the tenant runs on this node, and only a worker can be reserved", Remedy: "add a worker first"}
	}

	for name, other := range s.placedOn(in, wanted.worker) {
		switch {
		case name == tenant.Base():
		case other.reserved:
			return &model.Error{Kind: model.KindConflict, Name: isolation.SettingWorker, Detail: "the worker " + wanted.worker + " is reserved for the tenant " + name, Remedy: "use another worker"}
		case wanted.reserved:
			return &model.Error{Kind: model.KindConflict, Name: settingReserveWorker, Detail: "the worker " + wanted.worker + " also runs the tenant " + name, Remedy: "use a worker without tenants"}
		}
	}
	return nil
}

// placedOn returns the tenants of a worker by name: those in its mounted tree, which a restored front node
// may not have, those that are set here, and those that are being committed. admitting is held.
func (s *Service) placedOn(in controller.View, worker string) map[string]placement {
	found := map[string]placement{}
	for _, folder := range []model.Path{isolation.Home(isolation.Root, worker), isolation.Root} {
		in.Walk(folder, func(at model.Path) bool { return at == folder }, func(c *tree.Context) bool {
			p := placementOf(c.SettingNamed)
			if c.Schema.Kind == isolation.Kind && (folder != isolation.Root || p.worker == worker) {
				found[c.Path.Base()] = p
			}
			return true
		})
	}

	for _, m := range s.moves.list() {
		if tenant, there := isolation.At(in, tenantPath(m.Name)); there && m.To == worker {
			found[m.Name] = placementOf(tenant.SettingNamed)
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.admitted, func(_ model.Path, p placement) bool { return time.Now().After(p.until) })
	for path, p := range s.admitted {
		if p.worker == worker {
			found[path.Base()] = p
		}
	}
	return found
}

// admitPlacement checks a proposal's placement, and reserves it until its commit is in the tree, so that
// parallel requests cannot share a reserved worker. admitting is held.
func (s *Service) admitPlacement(p *controller.Proposal) error {
	wanted := placementOf(p.After)
	if err := s.checkSharing(p.Tree, p.Path, wanted); err != nil || p.Trial {
		return err
	}
	wanted.until = time.Now().Add(reservedFor)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.admitted[p.Path] = wanted
	return nil
}
