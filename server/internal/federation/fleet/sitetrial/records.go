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
	// Both spaces have one record for each link and assignment. The second holds what must stay out of
	// backups, and is encrypted.
	recordSpace = "fleet-trial"
	secretSpace = store.ReplacedSpacePrefix + "fleet-trial"

	maxTrials = 256
	// keepReady is how long a trial waits for its batch, and keepSecrets how long it can take settings
	// back, however often the node restarts. The rights of its author are kept for as long.
	keepReady   = time.Hour
	keepSecrets = 24 * time.Hour
)

// record is the latest trial of one assignment. It stays after the trial has ended, so that a version
// that was taken back is not tried again.
type record struct {
	Link       string          `json:"link"`
	Assignment string          `json:"assignment"`
	Version    string          `json:"version"`
	Resumed    model.Time      `json:"resumed,omitempty"`
	Request    store.RequestID `json:"request"`
	Author     string          `json:"author"` // as the setting principal has it
	Began      time.Time       `json:"began"`
	Places     []place         `json:"places,omitempty"` // one for each subject
	trial.Trial

	secrets map[model.Path]*secrets // nil once they have expired, and after a restore
	alerts  map[string]bool         // the new ones by ID, and whether each is related
	unsaved bool
}

// place is where a subject is.
type place struct {
	Path model.Path      `json:"path"`
	ID   model.ContextID `json:"id,omitzero"` // zero until it exists
	// OfProfile means that the batch changes the device's profile, and not the device.
	OfProfile model.Path `json:"of_profile,omitzero"`
	// NewParent means that being suspended may be the version's fault.
	NewParent bool `json:"new_parent,omitempty"`

	seen   model.Version // of the device, when edited was determined
	edited bool
}

// secrets is what is known of a context that contains its secrets, or is derived from them.
type secrets struct {
	Before     []byte                 `json:"before,omitempty"`     // the digest of the whole context before the change
	Connection map[string]model.Typed `json:"connection,omitempty"` // a device's connection settings then
	After      []byte                 `json:"after,omitempty"`      // the digest of those that the version has set
}

func (r *record) key() string { return r.Link + " " + r.Assignment }

// load reads the stored trials. A damaged one is left out, and the node above is told that it is missing.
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
			_ = packed.Decode(plain, &r.secrets) // without them, nothing is taken back
		}
		return nil
	})
}

// add stores a new trial in place of its assignment's last one. At the limit, the oldest trial that has
// ended goes.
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
	var hidden store.Change = store.DeleteRecord{Space: secretSpace, Key: r.key()}
	if r.secrets != nil {
		sealed := t.cfg.Sealer.Seal(packed.Encode(r.secrets), model.ContextID{}, secretSpace+r.key())
		hidden = store.PutRecord{Space: secretSpace, Key: r.key(), Value: sealed}
	}
	err := t.commit(ctx, store.PutRecord{Space: recordSpace, Key: r.key(), Value: packed.Encode(r)}, hidden)
	r.unsaved = err != nil
	return err
}

// DropSecrets deletes the former secrets of some devices, which no trial can then take back.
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
