package fleet

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// dryRunTimeout limits how long storing an assignment waits for its sites.
const dryRunTimeout = 3 * time.Second

// checkFile validates the file by planning it against a node that has only the built-in contexts.
func (f *Fleet) checkFile(t controller.View, a *assignment) error {
	file := &a.files[len(a.files)-1]
	state := newState(f.kinds(func(*model.Setting) bool { return true }))
	for _, path := range file.paths {
		c, exists := t.Lookup(path)
		if !exists || !controller.Own(&c) {
			continue
		}
		k := f.cfg.Kinds[c.Schema.Kind]
		topLevel := path.Parent().IsRoot() && state.Kinds[c.Schema.Kind] != nil
		if topLevel || k.Implied != nil && k.Implied(&c, "") {
			state.Contexts[path] = &settingsfile.Context{Path: path, Kind: state.Kinds[c.Schema.Kind]}
		}
	}

	edits, err := a.plan(file, state, settingsfile.Options{RenewSecrets: true, SkipWithoutKind: !a.resetOmitted})
	if err != nil {
		return err
	}
	for _, e := range edits {
		kind := e.Kind
		if present := state.Contexts[e.Path]; present != nil {
			kind = present.Kind.Name
		}
		if err := checkValues(f.cfg.Kinds[kind].Schema, e); err != nil {
			return err
		}
	}
	return f.checkNames(a)
}

func checkValues(declared *model.Schema, e *settingsfile.Edit) error {
	for _, s := range e.Settings {
		if declared.Settings[declared.SettingIndex(s.Name)].Local {
			return invalid.Setting(settingFile, "take it out of the file", "%s:%s is a local setting, which only the site itself can change", e.Path, s.Name)
		}
		if err := declared.Form.Check(s.Name, s.Value); err != nil {
			return invalid.Setting(settingFile, "", "%s:%s: %s", e.Path, s.Name, router.ReasonOf(err))
		}
	}
	return nil
}

// checkNames refuses a setting that no kind has. Without a site, no more is known about an entry that
// has no kind.
func (f *Fleet) checkNames(a *assignment) error {
	known := map[string]bool{}
	for _, kind := range f.cfg.Kinds {
		for i := range kind.Schema.Settings {
			known[kind.Schema.Settings[i].Name] = true
		}
	}
	for _, path := range slices.SortedFunc(maps.Keys(a.named), model.Path.Compare) {
		for _, name := range a.named[path] {
			if settingsfile.IsSetting(name) && !known[name] {
				return invalid.Setting(settingFile, "check its spelling", "%s: no kind has a setting %.64q", path, name)
			}
		}
	}
	return nil
}

// checkAtSites refuses a file that all reachable sites find invalid. It asks them in turn, until one
// does not.
func (f *Fleet) checkAtSites(ctx context.Context, t controller.View, a *assignment) error {
	ctx, cancel := context.WithTimeout(ctx, dryRunTimeout)
	defer cancel()

	var refusal error
	for _, s := range f.sitesOf(a) {
		if !f.isManaged(a, s) || f.offlineSince(s.system.Path) != 0 {
			continue
		}
		err := f.dryRun(ctx, t, a, s)
		if err == nil || model.KindOf(err) != model.KindInvalid || blamesExport(err) {
			return nil
		}
		if refusal == nil {
			refusal = invalid.Setting(settingFile, "", "every site that can be asked refuses it, such as %s: %s", s.root, controller.Clip(err.Error(), maxDetail))
		}
	}
	return refusal
}

// dryRun plans an assignment for a site, and has the site validate the edits if they depend on nothing
// that has yet to arrive there. A paused assignment sends nothing.
func (f *Fleet) dryRun(ctx context.Context, t controller.View, a *assignment, s *site) error {
	contexts, err := f.mirrored(a, s)
	if err != nil {
		return nil //nolint:nilerr // the fault is in the choice of sites, and their status shows it
	}
	p, err := f.planSite(a, s, contexts, f.ownershipAt(target{a.id, s.Node}), true)
	if err != nil || p.fileBatch != 0 || !a.enabled || f.awaitsOthers(t, a, s) {
		return err
	}

	_, err = f.cfg.Router.Execute(ctx, a.author.Principal, router.Request{Op: controller.OpApply, Edits: p.batches[0], DryRun: true})
	return f.explainRefusal(err)
}

// awaitsOthers reports whether another assignment may be about to change a site.
func (f *Fleet) awaitsOthers(t controller.View, a *assignment, s *site) bool {
	all := assignmentsIn(t)
	f.mu.Lock()
	defer f.mu.Unlock()

	for i := range all {
		c := &all[i]
		if c.Path == a.path || !c.SettingNamed(settingEnabled).Bool() {
			continue
		}
		outcomes, compared := f.reports[c.ID]
		unsettled := func(o *outcome) bool { return o.change != c.Change || o.site.Node == s.Node && o.state == statePending }
		if !compared || slices.ContainsFunc(outcomes, unsettled) {
			return true
		}
	}
	return false
}

// blamesExport reports whether an explained error is probably about a site's export, and not the file.
func blamesExport(err error) bool {
	return strings.Contains(err.Error(), exportRemedy) || strings.Contains(err.Error(), secretsRemedy)
}
