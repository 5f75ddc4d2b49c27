package revocations

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// A restore does not write to the database, because the first start must find it as the backup had it. The
// steps wait in a file.
const (
	pendingFile = "revocations.pending"

	// The record of the restore whose steps were applied. It keeps a leftover file from being applied again.
	appliedSpace = "revocations"
	appliedKey   = "applied"

	stepsInCommit = 500
)

type pending struct {
	Restore store.RestoreID `json:"restore"`
	Steps   []step          `json:"steps"`
}

// applyPending applies the steps that a restore has left. The node does not start without them, and repeats
// them if it is interrupted.
func (k *keeper) applyPending(ctx context.Context) error {
	file := filepath.Join(k.Dir, pendingFile)
	var p pending
	err := readFile(file, k.Sealer, pendingFile, &p)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	applied, _, err := k.Store.Record(ctx, appliedSpace, appliedKey)
	if err != nil {
		return err
	}

	if id := p.Restore.String(); id == auth.LastRestore(k.Store) && id != string(applied) {
		if err := k.apply(ctx, &p); err != nil {
			return err
		}
	}
	return os.Remove(file)
}

func (k *keeper) apply(ctx context.Context, p *pending) error {
	// Deeper contexts are removed first, and a context is created once its path is free.
	var removals, others []step
	for _, s := range p.Steps {
		switch {
		case s.Stop != nil:
			if err := k.Accounts.Stop(ctx, s.Stop.Name, s.Stop.Token); err != nil {
				return err
			}
		case s.Remove:
			removals = append(removals, s)
		default:
			others = append(others, s)
		}
	}
	slices.Reverse(removals)

	for _, steps := range [][]step{removals, others} {
		for some := range slices.Chunk(steps, stepsInCommit) {
			if err := k.commit(ctx, some); err != nil {
				return err
			}
		}
	}
	done := store.PutRecord{Space: appliedSpace, Key: appliedKey, Value: []byte(p.Restore.String())}
	_, err := k.Commits.Do(ctx, store.Commit{Changes: []store.Change{done}})
	return err
}

func (k *keeper) commit(ctx context.Context, steps []step) error {
	var changes []store.Change
	for i := range steps {
		more, err := k.changesOf(&steps[i])
		if err != nil {
			return err
		}
		changes = append(changes, more...)
	}
	if len(changes) == 0 {
		return nil
	}
	_, err := k.Commits.Do(ctx, store.Commit{Changes: changes})
	return err
}

// changesOf returns a step's changes with its audit row, or none if its context is not as the step expects.
func (k *keeper) changesOf(s *step) ([]store.Change, error) {
	c, there := k.Tree.Lookup(s.Path)
	if c.ID != s.ID {
		return nil, nil
	}
	schema := c.Schema
	if !there {
		schema = k.Kinds[s.Kind].Schema
	}

	var settings []store.Setting
	for name, encoded := range s.Settings {
		value, err := decode(encoded)
		if err != nil {
			return nil, err
		}
		if schema.SettingIndex(name) >= 0 && (there || !value.IsNone()) {
			settings = append(settings, store.Setting{Name: name, Value: value})
		}
	}

	changes := audit.AuditChanges(store.Audit{
		Who: "banyan restore", From: "this host", Operation: "restore", Path: audit.Text(s.Path.String()), What: audit.Text(s.what()), Outcome: audit.OutcomeDone,
	})
	switch {
	case s.Remove:
		changes = append(changes, store.Remove{Target: controller.Target(&c), Below: true})
	case !there:
		changes = append(changes, store.PutSchema{Schema: schema}, store.Create{ID: k.Commits.NewID(), Path: s.Path, Schema: schema.Hash, Settings: settings})
	case len(settings) > 0:
		changes = append(changes, store.Set{Target: controller.Target(&c), Settings: settings})
	}
	for space, value := range s.Records {
		if len(value) == 0 {
			changes = append(changes, store.DeleteRecord{Space: space, Key: s.ID.String()})
		} else {
			changes = append(changes, store.PutRecord{Space: space, Key: s.ID.String(), Value: value})
		}
	}
	return changes, nil
}
