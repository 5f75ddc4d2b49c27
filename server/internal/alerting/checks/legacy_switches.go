package checks

import (
	"context"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/store"
)

// The key of the record which says that the node has already run with the checks marked as Added.
const (
	editionSpace = "checks-edition"
	editionKey   = "added"
)

// silenceAddedChecks keeps new checks from notifying after an upgrade, in each scope that has
// devices and whose older checks notify. A new node is not affected, since it has no devices at its
// first start.
func (s *Service) silenceAddedChecks(ctx context.Context) error {
	_, done, err := s.cfg.Store.Record(ctx, editionSpace, editionKey)
	if done || err != nil {
		return err
	}
	s.mu.Lock()
	s.upgraded = map[model.Path]bool{}
	for _, c := range s.allScopes() {
		devices, _ := s.cfg.Tree.Children(Beside(c.Path, controller.DevicesPath), "", 1)
		if len(devices) > 0 && c.SettingNamed(SettingNotify).Bool() {
			s.upgraded[c.Path] = true
		}
	}
	s.mu.Unlock()
	if s.cfg.Cluster == nil && s.storeUpgrade(ctx) == nil { // otherwise the task does it
		clear(s.upgraded)
	}
	return nil
}

// finishUpgrade stores notify_new as soon as all cluster members support it. A member on an earlier
// release could not lead with that setting.
func (s *Service) finishUpgrade(ctx context.Context) error {
	for !s.cfg.Releases.AllCan(releases.AddedChecks) || s.storeUpgrade(ctx) != nil {
		if !backoff.Sleep(ctx, time.Second) {
			break
		}
	}
	<-ctx.Done()
	return nil
}

// storeUpgrade commits notify_new for the upgraded scopes, once.
func (s *Service) storeUpgrade(ctx context.Context) error {
	if _, done, err := s.cfg.Store.Record(ctx, editionSpace, editionKey); done || err != nil {
		return err
	}
	changes := []store.Change{store.PutRecord{Space: editionSpace, Key: editionKey, Value: []byte{1}}}
	s.mu.Lock()
	for _, c := range s.allScopes() {
		if s.upgraded[c.Path] {
			changes = append(changes, store.Set{Target: store.At(c.Path), Settings: []store.Setting{{Name: SettingNotifyNew, Value: releases.AddedChecks.Row().Old}}})
		}
	}
	s.mu.Unlock()
	_, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	return err
}

// createQuiet gives a node from an earlier release its context for checks, with notifications off.
// A new node has it from the beginning.
func (s *Service) createQuiet(ctx context.Context) error {
	if _, there := Of(s.cfg.Tree, model.Root); there {
		return nil
	}
	schema := s.cfg.Kinds[Kind].Schema
	for _, path := range Places(model.Root) {
		if !controller.Free(s.cfg.Tree, path) {
			continue
		}
		_, err := s.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{
			store.PutSchema{Schema: schema},
			store.Create{ID: s.cfg.Commits.NewID(), Path: path, Label: Label, Schema: schema.Hash, Settings: []store.Setting{{Name: SettingNotify, Value: releases.Checks.Row().Old}}},
		}})
		if model.KindOf(err) != model.KindExhausted { // a node at its limits must still start
			return err
		}
	}
	s.cfg.Log.Warn("checks cannot be configured, because their context cannot be created", "path", Path)
	return nil
}
