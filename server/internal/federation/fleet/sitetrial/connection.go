package sitetrial

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/fleet/trial"
	"banyan/tree"
)

// settingsOf returns the settings that are set on a context, with its secrets in plaintext.
func (t *Trials) settingsOf(ctx context.Context, c *tree.Context) (map[string]model.Typed, error) {
	all := map[string]model.Typed{}
	for i := range c.Schema.Settings {
		var v model.Value
		var err error
		declared := &c.Schema.Settings[i]
		if declared.Secret {
			v, err = t.cfg.Store.Secret(ctx, c.ID, declared.Name)
		} else if i < len(c.Settings) {
			v = c.Settings[i]
		}
		if err != nil {
			return nil, err
		}
		if !v.IsNone() {
			all[declared.Name] = model.Typed{Value: v}
		}
	}
	return all, nil
}

// connectionIn returns the connection settings among all those of a device. Other contexts have none.
// Secrets count too, and so does every setting that decides where they are sent, because an old secret
// must never go to a new address.
func (t *Trials) connectionIn(c *tree.Context, all map[string]model.Typed) map[string]model.Typed {
	declared := t.cfg.Kinds.Declared(c.Schema.Kind)
	var found map[string]model.Typed
	for name, v := range all {
		connects := declared.Declared(name).Means.Has(model.Connects) || c.Schema.Settings[c.Schema.SettingIndex(name)].Secret
		if !t.cfg.Kinds.IsDevice(c.Schema.Kind) || !connects {
			continue
		}
		if found == nil {
			found = map[string]model.Typed{}
		}
		found[name] = v
	}
	return found
}

func (t *Trials) digest(parts ...any) []byte {
	encoded, _ := json.Marshal(parts) // texts and values always encode
	return t.cfg.Sealer.Digest(encoded)[:16]
}

// edited reports whether a device's connection settings differ from those that the version set.
// Revisions cannot show that, since they also change when a driver discovers variables.
func (t *Trials) edited(ctx context.Context, c *tree.Context, private *secrets) (bool, error) {
	all, err := t.settingsOf(ctx, c)
	if err != nil || private == nil {
		return false, err
	}
	return !bytes.Equal(private.After, t.digest(t.connectionIn(c, all))), nil
}

// rollBack restores the connection settings of one device. After a transient error, the rollback
// stays due and is retried.
func (t *Trials) rollBack(ctx context.Context, who access.Principal, r *record, i int) {
	p, subject := &r.Places[i], r.Subjects[i]
	c, exists := t.cfg.Tree.Lookup(p.Path)
	private := r.secrets[p.Path]
	if !exists || c.ID != p.ID || private == nil {
		subject.Undo = trial.Impossible
		return
	}
	all, err := t.settingsOf(ctx, &c)
	if err != nil {
		return
	}

	present := t.connectionIn(&c, all)
	switch digest := t.digest(present); {
	case bytes.Equal(digest, t.digest(private.Connection)): // it was done before a crash
		subject.Restored()
		return
	case !bytes.Equal(digest, private.After): // someone has changed it since
		subject.Undo = trial.Impossible
		return
	}

	edit := router.Edit{Op: controller.OpSet, Path: p.Path, Expected: c.Version, Settings: t.restoring(who, &c, present, private.Connection)}
	_, err = t.cfg.Router.Execute(ctx, who, router.Request{ID: batchid.New(batchid.Trial).Next(), Op: controller.OpApply, Edits: []router.Edit{edit}})
	switch model.KindOf(err) {
	case model.KindDenied, model.KindNotFound, model.KindInvalid, model.KindUnsupported:
		t.cfg.Log.Warn("the settings of a device that stopped answering cannot be taken back", "path", p.Path, "error", err)
		subject.Undo = trial.Impossible
	}
	if err == nil {
		t.cfg.Log.Warn("a device stopped answering after a staged assignment, and has its earlier connection settings again", "path", p.Path)
		subject.Restored()
	}
}

// restoring returns the settings that turn present into earlier. It repeats unchanged secrets that
// the author may set, because a change of address is refused without them.
func (t *Trials) restoring(who access.Principal, c *tree.Context, present, earlier map[string]model.Typed) (settings []model.Argument) {
	names := slices.AppendSeq(slices.Collect(maps.Keys(present)), maps.Keys(earlier))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		entry, _ := router.Settable(c.Schema, name)
		repeated := entry.Secret && t.cfg.Router.May(who, controller.OpSet, c, name, &entry) == nil
		if repeated || !present[name].Equal(earlier[name].Value) {
			settings = append(settings, model.Argument{Name: name, Value: earlier[name].Value})
		}
	}
	return settings
}
