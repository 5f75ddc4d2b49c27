package tenants

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// placementPrincipal is the user that a worker's audit log names for the front node's own requests.
var placementPrincipal = access.Principal{Chain: access.Chain{Person: access.Person{Name: "tenant-placement"}}}

// workerLoads returns the sum of the device quotas on each worker, by name.
func workerLoads(in controller.View) map[string]int64 {
	loads := map[string]int64{}
	for _, mount := range controller.DirectlyBelow(in, controller.MountsPath) {
		if point, err := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text()); err == nil && point.Parent() == isolation.Workers {
			loads[point.Base()] = 0
		}
	}
	in.Walk(isolation.Root, func(at model.Path) bool { return at == isolation.Root }, func(c *tree.Context) bool {
		worker := c.SettingNamed(isolation.SettingWorker).Text()
		if _, known := loads[worker]; known && c.Schema.Kind == isolation.Kind {
			loads[worker] += min(max(c.SettingNamed(settingMaxDevices).Int64(), 1), 1<<31)
		}
		return true
	})
	return loads
}

// chooseWorker checks the worker that is given, or picks the reachable one with the lowest load.
// A tenant that a front node places here stays here.
func (s *Service) chooseWorker(ctx context.Context, p *controller.Proposal) error {
	loads := workerLoads(p.Tree)
	names := slices.Sorted(maps.Keys(loads))
	if worker, given := p.Given(isolation.SettingWorker); given {
		if worker.Text() == "" || slices.Contains(names, worker.Text()) {
			return nil
		}
		return errNoWorker(worker.Text(), names)
	}
	if len(names) == 0 || p.By.Link != "" {
		return nil
	}
	taken := func(name string) bool {
		return s.checkSharing(p.Tree, p.Path, placement{worker: name, reserved: p.After(settingReserveWorker).Bool()}) != nil
	}
	if names = slices.DeleteFunc(names, taken); len(names) == 0 {
		return &model.Error{Kind: model.KindExhausted, Detail: "no worker is free: a reserved worker runs only one tenant", Remedy: "add a worker"}
	}
	ready := func(name string) bool {
		point, _ := isolation.Workers.Child(name) // it is the base of a path
		return s.reachable(name) && isolation.IsWorker(s.Tree, point)
	}
	s.await(ctx, func() bool { return slices.ContainsFunc(names, ready) }) // one may have just joined
	if names = slices.DeleteFunc(names, func(name string) bool { return !ready(name) }); len(names) == 0 {
		return &model.Error{
			Kind: model.KindUnavailable, Detail: "no worker is reachable and marked as one", Remedy: "see banyan links, " + isolation.MarkRemedy + ", or name a worker",
		}
	}
	chosen := slices.MinFunc(names, func(a, b string) int { return cmp.Compare(loads[a], loads[b]) })
	p.Settings = append(p.Settings, model.Argument{Name: isolation.SettingWorker, Value: model.String(chosen)})
	return nil
}

func errNoWorker(name string, workers []string) error {
	return &model.Error{
		Kind: model.KindInvalid, Name: isolation.SettingWorker, Detail: "there is no worker " + strconv.Quote(controller.Clip(name, 64)),
		Remedy: "a worker is a node mounted at /workers/NAME; there are: " + cmp.Or(strings.Join(workers, ", "), "none"),
	}
}

func (s *Service) reachable(worker string) bool {
	point, err := isolation.Workers.Child(worker)
	overlay, stale := s.Tree.Staleness(point)
	connected := !stale || overlay.Before != 0
	mounted := err == nil && s.Router.Forward.Mounted(point)
	return mounted && connected && hasAnything(s.Tree, point)
}

// errNotPlaced returns the error for a tenant that its worker does not have, with the cause.
func (s *Service) errNotPlaced(tenant *tree.Context) error {
	const detail = "the tenant is not on its worker yet"
	worker := tenant.SettingNamed(isolation.SettingWorker).Text()
	point, _ := isolation.Workers.Child(worker) // it was checked when the tenant was created
	system, _ := point.Join(controller.SystemPath)
	if s.reachable(worker) && s.Router.Has(system) && !isolation.IsWorker(s.Tree, point) {
		return &model.Error{Kind: model.KindUnavailable, Detail: detail + ": " + worker + " is not marked as a worker", Remedy: isolation.MarkRemedy}
	}
	address := model.Address{Path: tenant.Path, Name: tenantSchema.Variables[variableDetail].Name}
	cause, _ := s.Tree.Read(address)
	return &model.Error{Kind: model.KindUnavailable, Detail: detail + controller.Because(cause.Sample.Value.Text()), Remedy: "see " + address.String()}
}

// isOfFrontNode reports whether a setting is not passed on to the worker.
func isOfFrontNode(setting string) bool {
	return slices.Contains([]string{isolation.SettingWorker, settingReserveWorker, isolation.SettingAllowStatusPage}, setting)
}

// syncRequests returns the requests that would make the worker's tenant match the front node's.
func (s *Service) syncRequests(tenant *tree.Context) (requests []router.Request) {
	home := homeOf(tenant)
	placed, there := s.Tree.Lookup(home)
	if m, moving := s.moves.of(tenant.Path.Base()); home == tenant.Path || moving && (m.isStopped() || !there) {
		return nil
	}
	knowsProbes := there && placed.Schema.SettingIndex(isolation.SettingMaxProbes) >= 0 // an older worker does not
	create := router.Request{Op: controller.OpCreate, Path: home, Kind: isolation.Kind, Label: tenant.Label}
	for _, setting := range tenantSchema.Settings {
		switch wanted := tenant.SettingNamed(setting.Name); {
		case isOfFrontNode(setting.Name):
		case isContactSetting(setting.Name): // see sendContacts
		case setting.Name == isolation.SettingMaxProbes && !knowsProbes && wanted.Equal(setting.Default):
		case !there || placed.Schema.Kind != isolation.Kind:
			create.Arguments = append(create.Arguments, model.Argument{Name: setting.Name, Value: wanted})
		case !wanted.Equal(placed.SettingNamed(setting.Name)):
			requests = append(requests, router.Request{Op: controller.OpSet, Path: home, Name: setting.Name, Value: wanted})
		}
	}
	if len(create.Arguments) > 0 {
		return []router.Request{create}
	}
	return requests
}

// isBehind reports whether a tenant's worker lacks a change.
func (s *Service) isBehind(tenant *tree.Context) bool {
	if m, _ := s.moves.of(tenant.Path.Base()); m.isStopped() {
		return false
	}
	_, stale := s.staleContacts(tenant)
	return stale || len(s.syncRequests(tenant)) > 0
}

// placeAll brings the workers up to date. It never removes a tenant from one: a front node that was
// restored from an old backup would delete the newer tenants.
func (s *Service) placeAll(ctx context.Context) {
	slow := map[string]bool{} // workers that timed out in this round
	s.eachTenant(func(tenant *tree.Context, a *account) {
		worker := tenant.SettingNamed(isolation.SettingWorker).Text()
		problem := ""
		if s.isBehind(tenant) {
			if slow[worker] || !s.reachable(worker) || ctx.Err() != nil {
				return
			}
			if err := s.place(ctx, tenant.Path); err != nil {
				problem = err.Error()
				slow[worker] = model.KindOf(err) == model.KindTimeout
			}
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		a.problem = problem
	})
}

func (s *Service) place(ctx context.Context, path model.Path) error {
	s.placing.Lock()
	defer s.placing.Unlock()
	tenant, there := isolation.At(s.Tree, path)
	if !there || s.removerOf(&tenant) != "" {
		return nil
	}
	if err := s.checkNoTwin(&tenant); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, workerTimeout)
	defer cancel()
	for _, q := range s.syncRequests(&tenant) {
		q.Draw()
		q.OfNode = true
		if _, err := s.Router.Forward.Forward(ctx, placementPrincipal, q); err != nil {
			return err
		}
	}
	// Until the mirror shows the result, the next round would send the same again.
	if !s.await(ctx, func() bool { return len(s.syncRequests(&tenant)) == 0 }) {
		return model.Errorf(model.KindTimeout, "the worker does not show the tenant; it must export its whole tree")
	}
	defer controller.Signal(s.wakePublisher)
	return s.sendContacts(ctx, &tenant)
}
