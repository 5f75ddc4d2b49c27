package transfer

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/runas"
	"banyan/store"
	"banyan/tree"
)

// The provider's maintenance windows are stored at the worker, outside the tenant. They move with it, as far as
// they name it, or the move would page people during maintenance, and reports would lose the excused time.

const settingPaths = "paths"

// window is such a window, with the patterns that name the tenant and the rest.
type window struct {
	tree.Context
	named, others []string
}

// mentionsOf returns the worker's own contexts that name a tenant: the windows that the front node has
// saved over a link, and the paths of all others.
func (w *Worker) mentionsOf(tenant model.Path, link string) (windows []window, others []model.Path) {
	away := &references.Move{From: tenant, To: isolation.Root}
	outside := func(at model.Path) bool { return at != isolation.Root && at != controller.MountsPath }
	w.cfg.Tree.Walk(model.Root, outside, func(c *tree.Context) bool {
		names := func(s model.Setting) bool {
			form, holdsPaths := references.FormOf(w.cfg.Kinds.Declared(c.Schema.Kind), s.Name)
			return holdsPaths && len(away.Edit(form, c.SettingNamed(s.Name)).Replaced) > 0
		}
		if !controller.Own(c) || !outside(c.Path.Parent()) || !slices.ContainsFunc(c.Schema.Settings, names) {
			return true
		}

		principal := c.SettingNamed(runas.SettingPrincipal).Text() // a record may need no author
		author, _ := runas.Parse(principal)
		if c.Schema.Kind != access.KindMaintenance || principal != "" && author.Principal.Link != link {
			others = append(others, c.Path)
			return true
		}
		found := window{Context: *c}
		for _, pattern := range controller.SplitList(c.SettingNamed(settingPaths).Text()) {
			if away.Rewrite(pattern) != pattern {
				found.named = append(found.named, pattern)
			} else {
				found.others = append(found.others, pattern)
			}
		}
		windows = append(windows, found)
		return true
	})
	return windows, others
}

func pathsSetting(patterns []string) []store.Setting {
	return []store.Setting{{Name: settingPaths, Value: model.String(strings.Join(patterns, ","))}}
}

// leaving returns the part of the window that moves.
func (v *window) leaving() tree.Context {
	part := v.Context
	part.Extra, part.Settings = "", slices.Clone(v.Settings)
	part.Settings[v.Schema.SettingIndex(settingPaths)] = pathsSetting(v.named)[0].Value
	return part
}

// departure returns the change that leaves only the other part.
func (v *window) departure() store.Change {
	if len(v.others) == 0 {
		return store.Remove{Target: store.ByID(v.ID)}
	}
	return store.Set{Target: store.ByID(v.ID), Settings: pathsSetting(v.others)}
}

// placeWindow returns the change that stores an arriving window. If this node has the rest of it, the two are
// joined, so that its name still ends both. If the name belongs to something else, it gets another.
func (w *Worker) placeWindow(create store.Create) store.Change {
	there, taken := w.cfg.Tree.Lookup(create.Path)
	if !taken {
		return create
	}

	given := map[string]model.Value{}
	for _, declared := range there.Schema.Settings {
		given[declared.Name] = declared.Default
	}
	for _, s := range create.Settings {
		given[s.Name] = s.Value
	}
	differs := func(name string) bool { return !given[name].Equal(there.SettingNamed(name)) }
	if there.Schema.Hash != create.Schema || slices.ContainsFunc(strings.Fields("enabled from until at duration days timezone ended_early author record_of"), differs) {
		create.Path, _ = create.Path.Parent().Child("moved-" + strings.ReplaceAll(create.ID.String()[65:], "/", "-")) // an ID has 64 digits before its own part
		return create
	}
	patterns := controller.SplitList(there.SettingNamed(settingPaths).Text() + "," + given[settingPaths].Text())
	slices.Sort(patterns)
	return store.Set{Target: store.ByID(there.ID), Settings: pathsSetting(slices.Compact(patterns))}
}
