package fleet

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"time"

	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/fleet/packed"
	"banyan/server/internal/federation/fleet/rollout"
	"banyan/server/internal/federation/fleet/trial"
	"banyan/store"
	"banyan/tree"
)

const (
	// These spaces have one record for each staged assignment: its roll-out, its last good version, and
	// the secrets of that version, which are encrypted and stay out of backups.
	stagingSpace     = "fleet-rollout"
	goodSpace        = "fleet-good"
	goodSecretsSpace = store.ReplacedSpacePrefix + "fleet-good"

	keepReplacedSecrets = 7 * 24 * time.Hour
)

// staging is the stored state of a staged assignment.
type staging struct {
	Rollout *rollout.Rollout `json:"rollout"`
	// Tainted holds the sites, by node ID, that have an unproven version or have rolled back the last
	// good one. They are left alone until their turn.
	Tainted map[string]bool `json:"tainted,omitempty"`
	// Good names the last good version, so that the record of an older one is never used.
	Good string `json:"good,omitempty"`
	// Replaced is when the assignment's secrets were first seen to differ from that version's.
	Replaced time.Time `json:"replaced,omitzero"`

	saved    []byte // the JSON that was last stored
	failing  bool   // the last attempt to store it failed
	good     *version
	fallback struct{ input, result *assignment } // caches lastGood, so that plans stay valid
}

// version is the content of an assignment at one time.
type version struct {
	Name    string         `json:"name"`
	Files   []storedSource `json:"files"`
	Author  string         `json:"author"`
	Renewed string         `json:"renewed,omitempty"` // empty if it has no secrets

	secrets map[string]string // nil once they have expired, and after a restore
}

// storedSource is the stored form of a source.
type storedSource struct {
	Name   string       `json:"name"`
	Text   string       `json:"text"`
	Paths  []model.Path `json:"paths"`
	Shared bool         `json:"shared,omitempty"`
}

func (r *reconciler) loadStagings(ctx context.Context) error {
	r.stagings = map[string]*staging{}
	r.unstaged = map[model.ContextID]*assignment{}
	err := r.cfg.Store.Records(ctx, stagingSpace, "", func(key string, value []byte) error {
		st := &staging{}
		if packed.Decode(value, st) == nil && st.Rollout != nil {
			r.stagings[key] = st
		}
		return nil
	})
	if err != nil {
		return err
	}

	err = r.cfg.Store.Records(ctx, goodSpace, "", func(key string, value []byte) error {
		good := &version{}
		if st := r.stagings[key]; st != nil && packed.Decode(value, good) == nil && good.Name == st.Good {
			st.good = good
		}
		return nil
	})
	if err != nil {
		return err
	}

	defer r.record(ctx, nil)
	return r.cfg.Store.Records(ctx, goodSecretsSpace, "", func(key string, value []byte) error {
		if st := r.stagings[key]; st != nil && st.good != nil {
			plain, err := r.cfg.Sealer.Open(value, model.ContextID{}, goodSecretsSpace+key+st.Good)
			if err == nil && packed.Decode(plain, &st.good.secrets) == nil {
				return nil
			}
		}
		r.unsaved = append(r.unsaved, store.DeleteRecord{Space: goodSecretsSpace, Key: key}) // nothing else would expire it
		return nil
	})
}

// stagingOf returns the state of an assignment, with a new roll-out if its version has changed.
func (r *reconciler) stagingOf(ctx context.Context, a *assignment) *staging {
	st := r.stagings[a.id.String()]
	if st == nil {
		st = &staging{Rollout: rollout.New("")}
		r.stagings[a.id.String()] = st
		if before := r.unstaged[a.id]; before != nil {
			r.keepAsGood(ctx, before, st)
		}
		delete(r.unstaged, a.id)
	}
	last := st.Rollout
	if last.Version == a.version {
		return st
	}

	if last.Proven || st.Tainted == nil {
		st.Tainted = map[string]bool{}
	}
	for id, m := range last.Members {
		if !last.Proven || m.Verdict.TookBack() || m.Verdict == trial.Running {
			st.Tainted[id] = true
		}
	}
	st.Rollout = rollout.New(a.version)
	st.Rollout.Proven = a.version == st.Good // returning to the last good version needs no rings
	return st
}

// saveStaging stores an assignment's state if it has changed, and its version if that has become
// the last good one.
func (r *reconciler) saveStaging(ctx context.Context, a *assignment, st *staging) error {
	isGood := st.good != nil && st.good.Name == a.version
	kept := isGood && (st.good.secrets != nil || len(a.secrets) == 0)
	if st.Rollout.Proven && !kept {
		r.keepAsGood(ctx, a, st)
	}
	return r.storeStaging(ctx, a.id.String(), st)
}

func (r *reconciler) storeStaging(ctx context.Context, key string, st *staging) error {
	// The details of running trials change often, and are asked for again after a restart.
	stored, progress := *st, *st.Rollout
	stored.Rollout = &progress
	progress.Members = maps.Clone(progress.Members)
	for id, m := range progress.Members {
		if m.Verdict == trial.Running {
			brief := *m
			brief.Report = trial.Report{Verdict: m.Verdict}
			progress.Members[id] = &brief
		}
	}
	encoded, _ := json.Marshal(stored) // texts, numbers and times always encode
	if bytes.Equal(encoded, st.saved) {
		return nil
	}

	err := r.commit(ctx, store.PutRecord{Space: stagingSpace, Key: key, Value: packed.Encode(json.RawMessage(encoded))})
	switch {
	case err == nil:
		st.saved = encoded
	case !st.failing && ctx.Err() == nil:
		r.cfg.Log.Warn("a roll-out waits, because its progress cannot be stored", "error", err)
	}
	st.failing = err != nil
	return err
}

func (r *reconciler) commit(ctx context.Context, changes ...store.Change) error {
	_, err := r.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	return err
}

// keepAsGood makes an assignment's version the last good one. If it cannot be stored, then after a
// restart the waiting sites are left unchanged.
func (r *reconciler) keepAsGood(ctx context.Context, a *assignment, st *staging) {
	key := a.id.String()
	st.good = &version{Name: a.version, Author: a.author.Principal.Chain.String(), Renewed: a.renewed}
	for _, file := range a.files {
		st.good.Files = append(st.good.Files, storedSource{file.name, string(file.text), file.paths, file.shared})
	}
	st.Good = a.version
	st.Replaced = time.Time{}
	st.fallback.input = nil

	var secrets store.Change = store.DeleteRecord{Space: goodSecretsSpace, Key: key}
	if len(a.secrets) > 0 {
		st.good.secrets = a.secrets
		sealed := r.cfg.Sealer.Seal(packed.Encode(a.secrets), model.ContextID{}, goodSecretsSpace+key+st.Good)
		secrets = store.PutRecord{Space: goodSecretsSpace, Key: key, Value: sealed}
	}
	err := r.commit(ctx, store.PutRecord{Space: goodSpace, Key: key, Value: packed.Encode(st.good)}, secrets)
	if err != nil && ctx.Err() == nil {
		r.cfg.Log.Warn("the last good version of an assignment cannot be stored", "path", a.path, "error", err)
		r.unsaved = append(r.unsaved, store.DeleteRecord{Space: goodSecretsSpace, Key: key})
	}
}

// lastGood returns a copy of the assignment with the content of its last good version, or nil if
// that cannot be used.
func (r *reconciler) lastGood(a *assignment, st *staging) *assignment {
	if st.fallback.input != a {
		st.fallback.input = a
		st.fallback.result = r.withVersion(a, st.good)
	}
	return st.fallback.result
}

func (r *reconciler) withVersion(a *assignment, v *version) *assignment {
	if v == nil {
		return nil
	}
	with := *a
	with.version = v.Name
	with.files = nil
	with.named = nil
	with.paths = map[model.Path]bool{}
	switch {
	case v.Renewed == "" || v.Renewed == a.renewed:
		// Another author could send the secrets to a site of their choice.
	case v.secrets == nil || v.Author != a.author.Principal.Chain.String():
		return nil
	default:
		with.secrets = v.secrets
	}

	for _, file := range v.Files {
		with.files = append(with.files, source{name: file.Name, text: []byte(file.Text), paths: file.Paths, shared: file.Shared})
		if !file.Shared {
			read, _ := settingsfile.Read(file.Name, []byte(file.Text), noFiles) // planning reports its problems
			with.named = read.Names()
		}
		for _, path := range file.Paths {
			if file.Shared && !seesProfile(r.cfg.Router.Decider(), a.author.Principal, path) {
				return nil
			}
			with.paths[path] = true
		}
	}
	return &with
}

// DropSecrets makes the next pass delete the replaced secrets of the assignments at these paths.
func (f *Fleet) DropSecrets(_ context.Context, paths []model.Path) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, path := range paths {
		if c, exists := f.cfg.Tree.Lookup(path); exists && c.Schema.Kind == kindAssignment {
			f.dropped[c.ID] = true
			controller.Signal(f.wake)
		}
	}
	return nil
}

// endStaging deletes the state of an assignment's roll-out, and reports whether that has succeeded.
func (r *reconciler) endStaging(ctx context.Context, key string) bool {
	err := r.commit(ctx,
		store.DeleteRecord{Space: goodSecretsSpace, Key: key}, store.DeleteRecord{Space: goodSpace, Key: key}, store.DeleteRecord{Space: stagingSpace, Key: key})
	if err == nil {
		delete(r.stagings, key)
	}
	return err == nil
}

// expireStagings deletes replaced secrets once they expire, and the state of assignments that are
// no longer staged. It also works for an assignment that cannot be loaded.
func (r *reconciler) expireStagings(ctx context.Context, all []tree.Context) {
	renewed, dropped := map[string]string{}, map[string]bool{}
	r.mu.Lock()
	for i := range all {
		if !all[i].SettingNamed(settingStaged).Equal(model.Bool(false)) {
			renewed[all[i].ID.String()] = renewedIn(all[i].SettingNamed)
		}
		dropped[all[i].ID.String()] = r.dropped[all[i].ID]
	}
	clear(r.dropped)
	r.mu.Unlock()

	for key, st := range r.stagings {
		present, staged := renewed[key]
		secrets := store.DeleteRecord{Space: goodSecretsSpace, Key: key}
		if dropped[key] {
			st.Replaced = r.cfg.Now().Add(-keepReplacedSecrets)
		}
		switch {
		case !staged:
			r.endStaging(ctx, key)
		case st.good == nil || st.good.secrets == nil || st.good.Renewed == present:
			st.Replaced = time.Time{}
		case st.Replaced.IsZero():
			st.Replaced = r.cfg.Now()
			_ = r.storeStaging(ctx, key, st) // it logs a failure, and the next pass tries again
		case r.cfg.Now().Sub(st.Replaced) >= keepReplacedSecrets-time.Minute:
			err := r.commit(ctx, secrets)
			if err == nil {
				st.good.secrets = nil
				st.fallback.input = nil
				st.fallback.result = nil
			}
		}
	}
}
