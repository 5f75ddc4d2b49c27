package checks

import (
	"context"
	"fmt"
	"slices"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// notifySettings holds the settings of a context of the kind checks.
type notifySettings struct {
	at     model.Path
	notify bool
}

// Quiet returns the context whose setting silences the alerts of checks in the scope of a path, or
// the root if they notify.
func (s *Service) Quiet(path model.Path) model.Path {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch set, known := s.quiet[Scope(path)]; {
	case !known:
		return Beside(path, Path)
	case !set.notify:
		return set.at
	}
	return model.Root
}

// createSwitch creates the node's context for checks if it has none.
func (s *Service) createSwitch(ctx context.Context) error {
	if _, there := Of(s.cfg.Tree, model.Root); there {
		return nil
	}
	schema := s.cfg.Kinds[Kind].Schema
	for _, path := range Places(model.Root) {
		if !controller.Free(s.cfg.Tree, path) {
			continue
		}
		create := store.Create{ID: s.cfg.Commits.NewID(), Path: path, Label: Label, Schema: schema.Hash}
		_, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{store.PutSchema{Schema: schema}, create}})
		if model.KindOf(err) != model.KindExhausted { // a node at its limits must still start
			return err
		}
	}
	s.cfg.Log.Warn("checks cannot be configured, because their context cannot be created", "path", Path)
	return nil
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
		return quietFinding(&c, "they show their state but notify nobody")
	}
	quiet := slices.DeleteFunc(s.allScopes(), func(c tree.Context) bool {
		return c.SettingNamed(SettingNotify).Bool() || !controller.Sees(s.cfg.Router.Decider(), by, &c)
	})
	if len(quiet) > 0 {
		return quietFinding(&quiet[0], fmt.Sprintf("tenants whose checks notify nobody: %d, such as %s", len(quiet), quiet[0].Path.Parent().Base()))
	}
	return []doctor.Finding{doctor.Good("checks", "their alerts are notified")}
}

func quietFinding(c *tree.Context, text string) []doctor.Finding {
	hint := "review `banyan checks --problems`, then run `banyan set " + c.Path.String() + ":" + SettingNotify + " true`"
	return []doctor.Finding{doctor.Found("checks", doctor.Warning, hint, "%s", text)}
}
