package checks

import (
	"context"
	"fmt"
	"slices"

	"banyan/access"
	"banyan/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// notifySettings holds the settings of a context of the kind checks.
type notifySettings struct {
	at                model.Path
	notify, notifyNew bool
}

// implied keeps notify_new out of settings files. A file resets what it omits, so one from before the
// upgrade would let the new checks notify without a review.
func implied(_ *tree.Context, setting string) bool { return setting == SettingNotifyNew }

// Quiet returns the context whose setting silences the alerts of checks in the scope of a path, or
// the root if they notify.
func (s *Service) Quiet(path model.Path) model.Path { return s.QuietFor(path, false) }

// QuietFor is Quiet for one check, which may have been added by an upgrade.
func (s *Service) QuietFor(path model.Path, added bool) model.Path {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch set, known := s.quiet[Scope(path)]; {
	case !known:
		return Beside(path, Path)
	case !set.notify:
		return set.at

	// A check that an upgrade has added waits for a review.
	case added && (!set.notifyNew || s.upgraded[set.at]):
		return set.at
	}
	return model.Root
}

// allScopes returns the contexts of the kind checks of the node and of its tenants.
func (s *Service) allScopes() (all []tree.Context) {
	roots := []model.Path{model.Root}
	for _, tenant := range controller.DirectlyBelow(s.cfg.Tree, isolation.Root) {
		roots = append(roots, tenant.Path)
	}
	for _, root := range roots {
		if c, there := Of(s.cfg.Tree, root); there {
			all = append(all, c)
		}
	}
	return all
}

// findings tells `banyan doctor` whether checks run and notify.
func (s *Service) findings(_ context.Context, by access.Principal) []doctor.Finding {
	c, there := Of(s.cfg.Tree, model.Root)
	problem := s.cfg.Engine().ChecksProblem(model.Root)
	switch {
	case !there:
		return []doctor.Finding{doctor.Found("checks", doctor.Warning, "free the path "+Path.String()+", and restart the node", "they notify nobody, because their context could not be created")}
	case problem != "":
		return []doctor.Finding{doctor.Found("checks", doctor.Warning, "see `banyan get /alerts/checks`", "they do not run: %s", problem)}
	case !c.SettingNamed(SettingNotify).Bool():
		return quietFinding(&c, SettingNotify, "they show their state but notify nobody, as after an upgrade")
	case !c.SettingNamed(SettingNotifyNew).Bool() || s.QuietFor(c.Path, true) != s.Quiet(c.Path):
		return quietFinding(&c, SettingNotifyNew, "those that came with the upgrade show their state but notify nobody")
	}
	for _, setting := range [][2]string{{SettingNotify, "checks"}, {SettingNotifyNew, "new checks"}} {
		quiet := slices.DeleteFunc(s.allScopes(), func(c tree.Context) bool {
			return c.SettingNamed(setting[0]).Bool() || !controller.Sees(s.cfg.Router.Decider(), by, &c)
		})
		if len(quiet) > 0 {
			return quietFinding(&quiet[0], setting[0], fmt.Sprintf("tenants whose %s notify nobody: %d, such as %s", setting[1], len(quiet), quiet[0].Path.Parent().Base()))
		}
	}
	return []doctor.Finding{doctor.Good("checks", "their alerts are notified")}
}

func quietFinding(c *tree.Context, setting, text string) []doctor.Finding {
	hint := "review `banyan checks --problems`, then run `banyan set " + c.Path.String() + ":" + setting + " true`"
	return []doctor.Finding{doctor.Found("checks", doctor.Warning, hint, "%s", text)}
}
