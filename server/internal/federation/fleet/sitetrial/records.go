package sitetrial

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/federation/fleet/packed"
	"banyan/server/internal/federation/fleet/trial"
	"banyan/store"
)

const (
	// Both record spaces have one record for each link and assignment. The second is encrypted, and
	// holds what must stay out of backups.
	recordSpace = "fleet-trial"
	secretSpace = store.ReplacedSpacePrefix + "fleet-trial"

	maxTrials = 256
	// keepReady is how long a trial waits for its batch. keepSecrets is how long it can roll settings
	// back, even across restarts. The rights of its author are stored for as long.
	keepReady   = time.Hour
	keepSecrets = 24 * time.Hour
)

// record is the latest trial of one assignment. It stays after the trial has ended, so that a
// version that was rolled back is not tried again.
type record struct {
	Link       string          `json:"link"`
	Assignment string          `json:"assignment"`
	Version    string          `json:"version"`
	Resumed    model.Time      `json:"resumed,omitempty"`
	Request    store.RequestID `json:"request"`
	Author     string          `json:"author"` // in the format of the setting "principal"
	Began      time.Time       `json:"began"`
	Places     []location      `json:"places,omitempty"` // one for each subject
	trial.Trial

	secrets map[model.Path]*secrets // nil once they have expired, and after a restore
	alerts  map[string]bool         // new alerts by ID, and whether each is related to the change
	unsaved bool
}

// location identifies the context of a subject.
type location struct {
	Path model.Path      `json:"path"`
	ID   model.ContextID `json:"id,omitzero"` // zero until it exists
	// OfProfile means that the batch changes the device's profile, and not the device.
	OfProfile model.Path `json:"of_profile,omitzero"`
	// NewParent means that the version changed the device's parent, so it may be to blame if the
	// device is suspended.
	NewParent bool `json:"new_parent,omitempty"`

	seen   model.Version // of the device, when edited was determined
	edited bool
}

// secrets holds the data about a context that contains its secrets or is derived from them.
type secrets struct {
	Before     []byte                 `json:"before,omitempty"`     // digest of the whole context before the change
	Connection map[string]model.Typed `json:"connection,omitempty"` // a device's connection settings before the change
	After      []byte                 `json:"after,omitempty"`      // digest of the connection settings that the version set
}

func (r *record) key() string { return r.Link + " " + r.Assignment }

// load reads the stored trials. A corrupt one is skipped, and is later reported as missing.
func (t *Trials) load(ctx context.Context) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := t.cfg.Store.Records(ctx, recordSpace, "", func(key string, value []byte) error {
		r := &record{}
		if packed.Decode(value, r) == nil && len(r.Places) == len(r.Subjects) {
			t.all[key] = r
		}
		return nil
	})
	if err != nil {
		return err
	}

	return t.cfg.Store.Records(ctx, secretSpace, "", func(key string, value []byte) error {
		plain, err := t.cfg.Sealer.Open(value, model.ContextID{}, secretSpace+key)
		if r := t.all[key]; r != nil && err == nil {
			_ = packed.Decode(plain, &r.secrets) // without them, nothing is rolled back
		}
		return nil
	})
}

// add stores a new trial, replacing its assignment's previous one. At the limit, it evicts the
// oldest trial that has ended.
func (t *Trials) add(ctx context.Context, r *record) error {
	if t.all[r.key()] == nil && len(t.all) >= maxTrials {
		var oldest *record
		for _, other := range t.all {
			if !other.active() && (oldest == nil || other.Began.Before(oldest.Began)) {
				oldest = other
			}
		}
		if oldest == nil {
			return model.Errorf(model.KindExhausted, "a node runs at most %d trials at a time", maxTrials)
		}
		if err := t.remove(ctx, oldest); err != nil {
			return err
		}
	}

	if err := t.save(ctx, r); err != nil {
		return err
	}
	t.all[r.key()] = r
	t.signal()
	return nil
}

func (r *record) active() bool { return r.Report.Verdict == trial.Ready || r.Report.Verdict.Watching() }

func (t *Trials) save(ctx context.Context, r *record) error {
	var private store.Change = store.DeleteRecord{Space: secretSpace, Key: r.key()}
	if r.secrets != nil {
		sealed := t.cfg.Sealer.Seal(packed.Encode(r.secrets), model.ContextID{}, secretSpace+r.key())
		private = store.PutRecord{Space: secretSpace, Key: r.key(), Value: sealed}
	}
	err := t.commit(ctx, store.PutRecord{Space: recordSpace, Key: r.key(), Value: packed.Encode(r)}, private)
	r.unsaved = err != nil
	return err
}

// DropSecrets deletes the former secrets of these devices. No trial can roll them back afterwards.
func (t *Trials) DropSecrets(ctx context.Context, devices []model.Path) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, r := range t.all {
		before := len(r.secrets)
		for _, path := range devices {
			delete(r.secrets, path)
		}
		if len(r.secrets) == before {
			continue
		}
		if err := t.save(ctx, r); err != nil {
			return err
		}
	}
	return nil
}

func (t *Trials) remove(ctx context.Context, r *record) error {
	err := t.commit(ctx, store.DeleteRecord{Space: recordSpace, Key: r.key()}, store.DeleteRecord{Space: secretSpace, Key: r.key()})
	if err == nil {
		delete(t.all, r.key())
	}
	return err
}

func (t *Trials) commit(ctx context.Context, changes ...store.Change) error {
	_, err := t.cfg.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: changes})
	return err
}
