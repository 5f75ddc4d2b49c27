package controller

import (
	"context"
	"fmt"
	"slices"

	"banyan/model"
	"banyan/store"
	"banyan/tree"
)

// StartModules creates the root folders of modules and runs their Start functions.
func (e *Env) StartModules(ctx context.Context, modules []Module) error {
	if err := e.CreateRoots(ctx, modules); err != nil {
		return err
	}
	for _, m := range modules {
		if m.Start == nil {
			continue
		}
		if err := m.Start(ctx); err != nil {
			return fmt.Errorf("start %s: %w", m.Name, err)
		}
	}
	return nil
}

// CreateRoots creates each module's folders where the path is free. A node at its context limit or
// on a full disk still starts, and tries again next time.
func (e *Env) CreateRoots(ctx context.Context, modules []Module) error {
	folder := e.Kinds[KindFolder].Schema
	changes := []store.Change{store.PutSchema{Schema: folder}}
	for _, m := range modules {
		for _, root := range m.Roots {
			if _, taken := e.Tree.Lookup(root.Path); !taken && !e.mountPointAt(root.Path) {
				changes = append(changes, store.Create{ID: e.Store.NewID(), Path: root.Path, Label: root.Label, Schema: folder.Hash})
			}
		}
	}
	if len(changes) == 1 {
		return nil
	}
	_, err := e.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	if model.KindOf(err) == model.KindExhausted {
		e.Log.Warn("root folders were not created", "error", err)
		return nil
	}
	return err
}

// mountPointAt reports whether a mount is set for a path, even if nothing has arrived there yet.
func (e *Env) mountPointAt(path model.Path) bool {
	return slices.ContainsFunc(DirectlyBelow(e.Tree, MountsPath), func(mount tree.Context) bool {
		at, err := model.ParsePath(mount.SettingNamed(SettingPath).Text())
		return err == nil && at.Contains(path)
	})
}
