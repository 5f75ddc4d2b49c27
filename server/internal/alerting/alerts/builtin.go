package alerts

import (
	"context"
	"maps"
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
	"banyan/store"
	"banyan/tree"
)

// builtinExternal names the definition under which alerts of other systems are stored.
const builtinExternal = builtin.External

type values = map[string]model.Value

// decidedByChecks are the settings of a definition for which each check has its own values.
var decidedByChecks = []string{
	settingWatch, settingLog, series.SettingQuery, settingWhen, settingClear, settingSeverity, settingMessage, "delay", "missing_for", "clear_after",
	"root_cause", settingWarningAt, settingCriticalAt,
}

// changedInBuiltin returns the first setting of decidedByChecks that differs from its built-in
// value, or "".
func changedInBuiltin(get func(string) model.Value) string {
	for _, name := range decidedByChecks {
		usual, given := builtin.Value(get(settingBuiltin).Text(), name)
		if !given {
			usual = definitionSchema.Settings[definitionSchema.SettingIndex(name)].Default
		}
		if !get(name).Equal(usual) {
			return name
		}
	}
	return ""
}

// implied reports what a settings file leaves out, because the node supplies it: a built-in
// definition itself (the empty name), its unchanged settings, and what the node writes.
func implied(c *tree.Context, setting string) bool {
	name := c.SettingNamed(settingBuiltin).Text()
	switch setting {
	case "":
		return name != ""
	case settingAuthor, settingPrincipal, settingBuiltin:
		return true
	}
	scope := model.Root
	if home := c.Path.Parent().Parent(); home.Parent().Base() == isolation.Root.Base() { // here, or on a worker
		scope, _ = isolation.Root.Child(home.Base())
	}
	v, given := builtin.ValueIn(scope, name, setting)
	return given && v.Equal(c.SettingNamed(setting))
}

// createBuiltins creates the built-in definitions whose paths are free, and updates those that are as
// an earlier release made them.
func (s *Service) createBuiltins(ctx context.Context) error {
	if root, there := s.Tree.Lookup(Root); !there || !controller.Own(&root) || s.Kinds[root.Schema.Kind].Whole {
		s.Log.Warn("there are no built-in alerts, because their folder is used for something else", "path", Root)
		return nil
	}
	schema := s.Kinds[KindDefinition].Schema
	var changes []store.Change
	mounts := controller.MountPoints(s.Tree)
	for _, name := range slices.Sorted(maps.Keys(builtin.Definitions)) {
		path, _ := Root.Child(name) // the names are valid segments
		stored, taken := s.Tree.Lookup(path)
		if taken && controller.Own(&stored) && s.Releases.AllRun(releases.Format7) {
			if updates := builtin.Updates(stored.SettingNamed(settingBuiltin).Text(), stored.SettingNamed); updates != nil {
				changes = append(changes, store.Set{Target: controller.Target(&stored), Settings: updates})
			}
		}
		below, _ := s.Tree.Children(path, "", 1)
		if _, mounted := mounts.At(path); taken || mounted || len(below) > 0 {
			continue
		}
		s.engine.appearances.note(name)
		changes = append(changes, store.Create{ID: s.Commits.NewID(), Path: path, Schema: schema.Hash, Settings: builtin.Settings(name, model.Root)})
	}
	if len(changes) == 0 {
		return nil
	}
	_, err := s.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: append([]store.Change{store.PutSchema{Schema: schema}}, changes...)})
	if model.KindOf(err) == model.KindExhausted { // a node at its limits must still start
		s.Log.Warn("the built-in alerts cannot be created", "error", err)
		return nil
	}
	return err
}
