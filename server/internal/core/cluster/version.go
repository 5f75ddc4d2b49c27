package cluster

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/store"
	"banyan/tree"
)

const recordVersion = releases.VersionKey

// ownVersion returns what becomes the cluster version once all members run this program. Users can
// store only the kinds and settings of the cluster version, so that any member can take over during
// a rolling upgrade. The list is derived from the schemas, so a new setting needs no version
// number.
func (c *Cluster) ownVersion() *releases.Version {
	return &releases.Version{Program: c.cfg.Version, Kinds: c.cfg.Kinds.SettingNames(), Release: releases.Current}
}

// loadVersion loads the cluster version. It fails if the cluster uses a kind that this program
// lacks, because as the leader it would silently leave those contexts idle.
func (c *Cluster) loadVersion(ctx context.Context) error {
	raw, found, err := c.cfg.Store.Record(ctx, recordSpace, recordVersion)
	if err != nil || !found {
		return err
	}
	v := &releases.Version{}
	if err := json.Unmarshal(raw, v); err != nil {
		return model.Errorf(model.KindCorrupt, "the cluster version cannot be read: %w", err)
	}
	c.cfg.Releases.SetShared(v)

	lacking := map[string]bool{}
	for name := range v.Kinds {
		if _, known := c.cfg.Kinds[name]; !known {
			lacking[name] = true
		}
	}
	if len(lacking) == 0 {
		return nil
	}
	if used := controller.OwnWhere(c.cfg.Tree, func(at *tree.Context) bool { return lacking[at.Schema.Kind] }); len(used) > 0 {
		return &model.Error{
			Kind: model.KindUnsupported, Path: used[0].Path,
			Detail: "this member does not know the kind " + used[0].Schema.Kind + " of cluster version " + v.Program,
			Remedy: "upgrade this member; to downgrade the cluster, first remove such contexts",
		}
	}
	return nil
}

// raiseVersion makes this program's version that of the cluster as soon as all members run it.
func (c *Cluster) raiseVersion(ctx context.Context) error {
	own := c.ownVersion()
	wanted, err := json.Marshal(own)
	if err != nil {
		return err
	}

	stored, _, _ := c.cfg.Store.Record(ctx, recordSpace, recordVersion) // loadVersion has read it
	for pending := !bytes.Equal(stored, wanted); pending && ctx.Err() == nil; {
		if c.cfg.Term.AllRunThisVersion(ctx) {
			put := store.PutRecord{Space: recordSpace, Key: recordVersion, Value: wanted}
			if _, err := c.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{put}}); err == nil {
				c.cfg.Releases.SetShared(own)
				c.cfg.Log.Info("all members run the same version", "version", own.Program)
				break
			}
		}
		select {
		case <-ctx.Done():
		case <-time.After(watchEvery):
		}
	}
	<-ctx.Done()
	return nil
}

// Gate refuses a new context or a setting that the cluster version does not have. It refuses all changes
// while a version from before the previous release may lead, because that could misread any of them.
func (c *Cluster) Gate(p *controller.Proposal) error {
	v := c.cfg.Releases.Shared()
	if v == nil {
		return nil
	}
	if _, declared := c.cfg.Kinds[p.Schema.Kind]; !declared {
		return nil // a part of a device
	}

	refuse := func(name, what string) error {
		if c.cfg.Term == nil {
			return onTrial(name, what+" is newer than version "+v.Program+", to which the node may still go back")
		}
		return &model.Error{
			Kind: model.KindConflict, Name: name,
			Detail: what + " is newer than the cluster version " + v.Program,
			Remedy: "upgrade and start all members, or remove those that are gone; see `banyan cluster status`",
		}
	}

	if v.Release < releases.Previous {
		return refuse("", "the way in which settings are stored")
	}

	settings, known := v.Kinds[p.Schema.Kind]
	if !known && p.Op == controller.OpCreate {
		return refuse("", "the kind "+p.Schema.Kind)
	}
	for _, s := range p.Settings {
		if !s.Value.IsNone() && !slices.Contains(settings, s.Name) {
			return refuse(s.Name, "this setting")
		}
	}
	return nil
}

// onTrial returns the error for a change that must wait until an upgrade's trial has ended.
func onTrial(name, detail string) error {
	return &model.Error{Kind: model.KindConflict, Name: name, Detail: detail, Remedy: "try again when the upgrade's trial has ended"}
}

func (c *Cluster) versionName() string {
	if v := c.cfg.Releases.Shared(); v != nil {
		return v.Program
	}
	return ""
}
