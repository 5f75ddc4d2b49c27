// Package damage handles stored settings that fail their checksums: it disables their contexts, reports
// them, and looks for new damage while the node runs. It does not compute the checksums, which the
// store does, nor rebuild a damaged member of a cluster, which package failover does.
package damage

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// SystemVariable is the variable of /system that the built-in alert settings-damaged watches.
var SystemVariable = model.Variable{
	Name: "settings_damaged", Type: model.TypeString, Description: "Says how many stored settings fail their checksums. Empty if none does.",
}

const (
	verifyEvery = 24 * time.Hour
	maxNamed    = 100 // contexts in the result of doctor
)

type service struct {
	env     controller.Env
	decider func() *access.Decider
	changed chan struct{}
}

// Module registers the quarantine with the store, so it must be called before the tree is loaded.
func Module(env controller.Env, decider func() *access.Decider) controller.Module {
	s := &service{env: env, decider: decider, changed: make(chan struct{}, 1)}
	env.Store.Quarantine(s.quarantine)
	return controller.Module{
		Name:    "damage",
		Observe: func([]tree.Context, []tree.Tombstone) { controller.Signal(s.changed) },
		Tasks:   []controller.Task{{Name: "damage", Run: s.run}},
		Checks:  s.checks,
	}
}

func (s *service) run(ctx context.Context) error {
	for _, d := range s.env.Store.Damaged() {
		s.env.Log.Error("stored settings are damaged, so their context is disabled", "path", d.Path, "settings", d.Settings)
		if err := s.announce(ctx, d); err != nil && ctx.Err() == nil {
			s.env.Log.Warn("other nodes may still show a damaged context as it was", "path", d.Path, "error", err)
		}
	}
	ticker := time.NewTicker(verifyEvery)
	defer ticker.Stop()
	for {
		if system, exists := s.env.Tree.Lookup(controller.SystemPath); exists {
			s.env.PublishText(&system, SystemVariable.Name, summary(s.env.Store.Damaged()))
		}
		select {
		case <-s.changed:
		case <-ticker.C:
			if err := s.verify(ctx); err != nil && ctx.Err() == nil {
				s.env.Log.Warn("the stored settings could not be verified", "error", err)
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// announce gives a quarantined context a new revision. Mirrors would otherwise keep what it was.
func (s *service) announce(ctx context.Context, d store.Damage) error {
	c, exists := s.env.Tree.Lookup(d.Path)
	if !exists || c.ID != d.ID {
		return nil
	}
	set := store.Set{Target: controller.Target(&c), Expected: c.Version, Schema: c.Schema}
	_, err := s.env.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{set}})
	return err
}

// summary names no context, because /system is visible to users who may not see it.
func summary(all map[model.ContextID]store.Damage) string {
	count := 0
	for _, d := range all {
		count += len(d.Settings)
	}
	if count == 0 {
		return ""
	}
	return fmt.Sprintf("%d in all, which `banyan doctor` names; until they are set again, their contexts are disabled and nothing expires", count)
}

// verify finds what was damaged after it was loaded. The tree still has those values, so they are stored
// again. The same commit quarantines a context for what the tree lacks, such as a secret.
func (s *service) verify(ctx context.Context) error {
	found, err := s.env.Store.Verify(ctx)
	if err != nil {
		return err
	}
	for _, d := range found {
		paths := s.env.Tree.ByID(d.ID)
		if len(paths) == 0 {
			continue
		}
		c, exists := s.env.Tree.Lookup(paths[0])
		_, quarantined := s.env.Store.Damaged()[d.ID] // asked second, so that c has no stand-ins
		if !exists || quarantined {
			continue
		}

		s.env.Log.Error("stored settings were damaged while the node ran; check the disk", "path", c.Path, "settings", d.Settings)
		set := store.Set{Target: controller.Target(&c), Expected: c.Version, Schema: c.Schema}
		for _, name := range d.Settings {
			if at := c.Schema.SettingIndex(name); at >= 0 && !c.Schema.Settings[at].Secret {
				set.Settings = append(set.Settings, store.Setting{Name: name, Value: controller.Stored(&c, name)})
			}
		}
		if _, err := s.env.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{set}}); err != nil {
			return err
		}
	}
	return nil
}

func (s *service) checks(ctx context.Context, by access.Principal) []doctor.Finding {
	ctx, cancel := context.WithTimeout(ctx, 8*time.Second)
	defer cancel()
	err := s.verify(ctx)

	var visible []store.Damage
	all := s.env.Store.Damaged()
	for _, d := range all {
		if c, exists := s.env.Tree.Lookup(d.Path); exists && controller.Sees(s.decider(), by, &c) {
			visible = append(visible, d)
		}
	}
	found := Findings(visible)
	if len(visible) < len(all) {
		found = append(found, doctor.Found("settings", doctor.Failed, "ask an administrator of the whole node to run `banyan doctor`", "some that you may not see are damaged"))
	}
	if err != nil {
		found = append(found, doctor.Found("settings", doctor.Unknown, "stop the node and use `banyan doctor --dir`", "they could not be verified: %v", err))
	}
	return found
}

// Findings describes damaged contexts for `banyan doctor`.
func Findings(all []store.Damage) (found []doctor.Finding) {
	slices.SortFunc(all, func(a, b store.Damage) int { return a.Path.Compare(b.Path) })
	for _, d := range all[:min(len(all), maxNamed)] {
		remedy := fmt.Sprintf("check the disk, and store each again, as with `banyan set %s:%s VALUE`; the audit log has earlier values", d.Path, d.Settings[0])
		switch d.Settings[0] {
		case store.DamagedPath:
			remedy = "check the disk, and restore the newest backup"
		case store.DamagedTags:
			remedy = "check the disk, and set all its tags again"
		}
		found = append(found, doctor.Found("settings", doctor.Failed, remedy, "%s has damaged settings: %s", d.Path, strings.Join(d.Settings, ", ")))
	}
	return found
}
