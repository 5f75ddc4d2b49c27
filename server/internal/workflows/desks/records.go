package desks

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/desks/ticketsync"
	"banyan/store"
)

// space is the record space of all desks. Each key begins with a desk's ID and a blank. A cluster
// replicates the records.
const space = "desks"

// records is the storage of one desk.
type records struct {
	env    *controller.Env
	prefix string
}

var _ ticketsync.Store = records{}

func (r records) List(ctx context.Context, prefix string) (map[string][]byte, error) {
	found := map[string][]byte{}
	prefix = r.prefix + prefix
	err := r.env.Store.Records(ctx, space, prefix, func(key string, value []byte) error {
		found[key[len(prefix):]] = bytes.Clone(value)
		return nil
	})
	return found, err
}

func (r records) Put(ctx context.Context, key string, value []byte) error {
	return commit(ctx, r.env, store.PutRecord{Space: space, Key: r.prefix + key, Value: value})
}

func (r records) Delete(ctx context.Context, key string) error {
	return commit(ctx, r.env, store.DeleteRecord{Space: space, Key: r.prefix + key})
}

func commit(ctx context.Context, env *controller.Env, changes ...store.Change) error {
	_, err := env.Commits.Do(ctx, store.Commit{Changes: changes})
	return err
}

// forgetRemoved deletes the records of desks that are gone.
func (m *desks) forgetRemoved(ctx context.Context) error {
	var changes []store.Change
	err := m.Store.Records(ctx, space, "", func(key string, _ []byte) error {
		desk, _, _ := strings.Cut(key, " ")
		if id, err := model.ParseContextID(desk); err == nil && len(m.Tree.ByID(id)) == 0 {
			changes = append(changes, store.DeleteRecord{Space: space, Key: key})
		}
		return nil
	})
	if err != nil {
		return err
	}

	for batch := range slices.Chunk(changes, 1000) {
		if err := commit(ctx, &m.Env, batch...); err != nil {
			return err
		}
	}
	return nil
}
