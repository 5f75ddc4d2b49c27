package transfer

import (
	"context"
	"encoding/json"
	"errors"

	"banyan/model"
	"banyan/store"
)

func put(space, key string, value any) store.Change {
	encoded, _ := json.Marshal(value) // names, IDs and numbers always encode
	return store.PutRecord{Space: space, Key: key, Value: encoded}
}

// all returns the records of a space that can be read, by key.
func all[T any](ctx context.Context, w *Worker, space string) map[string]*T {
	found := map[string]*T{}
	err := w.cfg.Store.Records(ctx, space, "", func(key string, value []byte) error {
		found[key] = new(T)
		return json.Unmarshal(value, found[key])
	})
	if err != nil && !errors.Is(err, context.Canceled) {
		w.cfg.Log.Error("the moves of tenants cannot be read", "error", err)
		return nil
	}
	return found
}

// one returns a record, or nil if there is none.
func one[T any](ctx context.Context, w *Worker, space, key string) (*T, error) {
	value, found, err := w.cfg.Store.Record(ctx, space, key)
	if !found {
		return nil, err
	}
	record := new(T)
	return record, json.Unmarshal(value, record)
}

// deletions returns the changes that delete the records with a prefix.
func (w *Worker) deletions(ctx context.Context, space, prefix string) (changes []store.Change, err error) {
	err = w.cfg.Store.Records(ctx, space, prefix, func(key string, _ []byte) error {
		changes = append(changes, store.DeleteRecord{Space: space, Key: key})
		return nil
	})
	return changes, err
}

func (w *Worker) commitIf(ctx context.Context, wanted bool, changes ...store.Change) error {
	if !wanted {
		return nil
	}
	return w.commit(ctx, changes...)
}

// commit makes changes in their order, in as few commits as they fit in. It skips the limits on contexts,
// since a tenant may be over a quota that was lowered, and the node's own were checked beforehand.
func (w *Worker) commit(ctx context.Context, changes ...store.Change) error {
	defer w.cfg.Commits.Tell()
	for _, commit := range split(changes) {
		commit.Time = model.TimeOf(w.cfg.Now())
		if _, err := w.cfg.Commits.To.Submit(ctx, commit); err != nil {
			return err
		}
	}
	return nil
}

// split divides changes into commits of at most half the maximum size, or of one change. Each erases if
// the first does.
func split(changes []store.Change) (commits []store.Commit) {
	size := 0
	for _, change := range changes {
		one := store.Commit{Class: store.ClassPeople, Changes: []store.Change{change}}
		more, _ := one.Validate() // the commit is validated again
		if size += more; len(commits) == 0 || size > store.MaxCommitBytes/2 || len(commits[len(commits)-1].Changes) >= store.MaxChanges/2 {
			if size = more; len(commits) > 0 && commits[0].Erases() {
				one.Changes = []store.Change{store.Erasure, change}
			}
			commits = append(commits, one)
			continue
		}
		last := &commits[len(commits)-1]
		last.Changes = append(last.Changes, change)
	}
	return commits
}
