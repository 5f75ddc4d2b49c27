package tenants

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/store"
	"banyan/tree"
)

// A stray is a tenant on a worker that this node has not placed there, as far as it knows. That happens when
// it is restored from a backup that is older than the tenant, or than its move. Only a user adopts or removes one.

const functionAdopt = "adopt"

var adoptFunction = model.Function{
	Name: functionAdopt, Right: model.RightAdminister, Local: true,
	Description: "Accepts that the tenant runs on another worker than its settings say, as after a restore of this node.",
	Parameters:  []model.Field{text(isolation.SettingWorker, false, "The worker that runs it.")},
}

func workerOfHome(home model.Path) string { return home.Parent().Parent().Base() }

func adoptRemedy(home model.Path) string {
	return "banyan tenants adopt " + home.Base() + " --worker " + workerOfHome(home)
}

// strays returns the strays of a name, or all. A tenant that has its users on the worker is the worker's own.
func (s *Service) strays(name string) (found []tree.Context) {
	for worker := range workerLoads(s.Tree) {
		folder := isolation.Home(isolation.Root, worker)
		s.Tree.Walk(folder, func(at model.Path) bool { return at == folder }, func(c *tree.Context) bool {
			if c.Schema.Kind == isolation.Kind && (name == "" || name == c.Path.Base()) {
				found = append(found, *c)
			}
			return true
		})
	}

	found = slices.DeleteFunc(found, func(c tree.Context) bool {
		users, _ := c.Path.Child("users") // five short segments always fit
		own, there := s.Tree.Lookup(users)
		isWorkersOwn := there && own.Schema.Kind == isolation.KindUsers
		_, moving := s.moves.of(c.Path.Base())
		return isWorkersOwn || moving || isolation.InHome(s.Tree, c.Path)
	})
	slices.SortFunc(found, func(a, b tree.Context) int { return a.Path.Compare(b.Path) })
	return found
}

func describeStray(home model.Path) string {
	return workerOfHome(home) + " runs the tenant " + home.Base() + ", which this node has not placed there"
}

// watchStrays publishes the strays for the built-in alert.
func (s *Service) watchStrays(ctx context.Context) error {
	const maxNamed = 5
	for ; ctx.Err() == nil; backoff.Sleep(ctx, 2*time.Second) {
		changed, strays := s.Commits.Pulse.Next(), s.strays("")
		var lines []string
		for _, stray := range strays[:min(len(strays), maxNamed)] {
			lines = append(lines, describeStray(stray.Path)+": use "+adoptRemedy(stray.Path))
		}
		if len(strays) > maxNamed {
			lines = append(lines, fmt.Sprintf("banyan doctor lists %d more", len(strays)-maxNamed))
		}
		if system, there := s.Tree.Lookup(controller.SystemPath); there {
			s.PublishText(&system, isolation.ProblemVariable.Name, strings.Join(lines, "; "))
		}

		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil
}

func (s *Service) checkStrays(_ context.Context, by access.Principal) (found []doctor.Finding) {
	for _, stray := range s.strays("") {
		if controller.Sees(s.Router.Decider(), by, &stray) {
			found = append(found, doctor.Found("tenants", doctor.Warning, adoptRemedy(stray.Path), "%s", describeStray(stray.Path)))
		}
	}
	return found
}

// checkNotElsewhere returns an error if a tenant is not on its worker but on another.
func (s *Service) checkNotElsewhere(tenant *tree.Context) error {
	if s.Router.Has(homeOf(tenant)) {
		return nil
	}
	if strays := s.strays(tenant.Path.Base()); len(strays) > 0 {
		return &model.Error{Kind: model.KindConflict, Detail: describeStray(strays[0].Path), Remedy: "use " + adoptRemedy(strays[0].Path)}
	}
	return nil
}

// checkNoTwin refuses to create a tenant on its worker while it may run on another. One that has users has
// run somewhere, so every worker must have shown that it does not have it.
func (s *Service) checkNoTwin(tenant *tree.Context) error {
	if err := s.checkNotElsewhere(tenant); err != nil || s.Router.Has(homeOf(tenant)) || len(usersOf(s.Tree, tenant)) == 0 {
		return err
	}
	for worker := range workerLoads(s.Tree) {
		_, hasSystem := s.Tree.Lookup(isolation.Home(controller.SystemPath, worker))
		if !s.reachable(worker) || !hasSystem {
			return &model.Error{
				Kind: model.KindUnavailable, Detail: "its worker does not have it, and it may be on " + worker + ", which is unreachable",
				Remedy: "start that worker, or remove its mount",
			}
		}
	}
	return nil
}

// adoptSettings gives a new tenant the settings of the stray of its name. It refuses another worker, which
// would make a twin, and other settings, since a lower quota would delete history.
func (s *Service) adoptSettings(p *controller.Proposal) error {
	strays := s.strays(p.Path.Base())
	if len(strays) == 0 {
		return nil
	}
	refusal := &model.Error{Kind: model.KindExists, Detail: describeStray(strays[0].Path), Remedy: "use " + adoptRemedy(strays[0].Path)}
	home := isolation.Home(p.Path, p.After(isolation.SettingWorker).Text())
	at := slices.IndexFunc(strays, func(c tree.Context) bool { return c.Path == home })
	if at < 0 {
		return refusal
	}

	for _, setting := range sharedSettings(&strays[at]) {
		if given, is := p.Given(setting.Name); !is {
			p.Settings = append(p.Settings, model.Argument{Name: setting.Name, Value: setting.Value})
		} else if !given.Equal(setting.Value) {
			return refusal
		}
	}
	return nil
}

// sharedSettings returns those of a worker's tenant that the front node passes on.
func sharedSettings(placed *tree.Context) (settings []store.Setting) {
	for _, setting := range tenantSchema.Settings {
		if !isOfFrontNode(setting.Name) && !isContactSetting(setting.Name) && placed.Schema.SettingIndex(setting.Name) >= 0 {
			settings = append(settings, store.Setting{Name: setting.Name, Value: placed.SettingNamed(setting.Name)})
		}
	}
	return settings
}

// adopt points a tenant at the worker that runs it, in one commit with the rules and settings that name its home.
func (s *Service) adopt(ctx context.Context, tenant *tree.Context, worker string, by access.Principal) error {
	s.placing.Lock()
	defer s.placing.Unlock()
	strays := s.strays(tenant.Path.Base())
	at := slices.IndexFunc(strays, func(c tree.Context) bool { return workerOfHome(c.Path) == worker })
	switch {
	case !s.Router.Decider().Covers(by, model.Everything, model.RightAdminister):
		return model.Errorf(model.KindDenied, "administer on everything is needed, since the rules of users and other settings follow the tenant")
	case at < 0:
		return &model.Error{Kind: model.KindInvalid, Detail: "that worker has no such tenant to adopt", Remedy: "see banyan doctor"}
	case s.Router.Has(homeOf(tenant)):
		return &model.Error{Kind: model.KindConflict, Detail: "it is at " + homeOf(tenant).String() + " too", Remedy: "remove the one that you do not want, at its worker"}
	}

	homes := &references.Move{From: homeOf(tenant), To: strays[at].Path, Extends: true}
	s.Tree.Walk(homes.To, nil, func(c *tree.Context) bool {
		below, _ := homes.To.Below(c.Path)
		if before, err := homes.From.Join(below); err == nil {
			homes.Contexts = append(homes.Contexts, before)
		}
		return true
	})
	settings := append(sharedSettings(&strays[at]), store.Setting{Name: isolation.SettingWorker, Value: model.String(worker)})
	return s.Router.FollowWith(ctx, by, homes, true, []store.Change{store.Set{Target: store.ByID(tenant.ID), Settings: settings}})
}
