package broker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/serving/broker/engine"
	"banyan/server/internal/serving/broker/journal"
	"banyan/store"
	"banyan/tree"
)

// Storage holds the journals and the known locks of a node's brokers, and deletes those of removed ones.
type Storage struct {
	env     controller.Env
	removed chan struct{}
	open    sync.Map // the context IDs whose journal is in use
}

// NewStorage returns the Storage of a node.
func NewStorage(env controller.Env) *Storage {
	return &Storage{env: env, removed: make(chan struct{}, 1)}
}

// Module registers the task that deletes the data of removed brokers.
func (s *Storage) Module() controller.Module {
	observe := func(_ []tree.Context, removed []tree.Tombstone) {
		if slices.ContainsFunc(removed, func(stone tree.Tombstone) bool { return stone.Kind == Kind }) {
			controller.Signal(s.removed)
		}
	}
	return controller.Module{Name: "brokers", Observe: observe, Tasks: []controller.Task{{Name: "brokers", Run: s.run}}}
}

func (s *Storage) run(ctx context.Context) error {
	for ctx.Err() == nil {
		var retry <-chan time.Time
		if err := s.sweep(ctx); err != nil && ctx.Err() == nil {
			s.env.Log.Warn("the messages of a removed broker were not deleted", "error", err)
			retry = time.After(time.Minute)
		}
		select {
		case <-s.removed:
		case <-retry:
		case <-ctx.Done():
		}
	}
	return nil
}

// sweep deletes the journals and lock records whose broker no longer exists.
func (s *Storage) sweep(ctx context.Context) error {
	orphans := map[model.ContextID]bool{}
	collect := func(_ string, value []byte) error {
		var last journal.Stamp // a lockRecord names its context in the same way
		if json.Unmarshal(value, &last) == nil && len(s.env.Tree.ByID(last.Context)) == 0 {
			orphans[last.Context] = true
		}
		return nil
	}
	err := errors.Join(s.env.Store.Records(ctx, journal.Space, journal.HeadPrefix, collect), s.env.Store.Records(ctx, lockSpace, "", collect))
	for id := range orphans {
		absent := conditionalStore{s.env.Store, s.env.Commits, store.Condition{Target: store.ByID(id), Absent: true}}
		locks := store.DeleteRecord{Space: lockSpace, Key: journalName(id)}
		err = errors.Join(err, journal.Erase(ctx, absent, journalName(id)), absent.Commit(ctx, []store.Change{locks}))
	}
	return err
}

// journalName comes from the ID, so that a moved broker keeps its journal and a new one starts empty.
func journalName(id model.ContextID) string { return fmt.Sprintf("%x-%x", id.Epoch.Random, id.Number) }

// conditionalStore is the store, with a condition on each commit.
type conditionalStore struct {
	*store.Store
	commits   *controller.Commits
	condition store.Condition
}

// Commit implements journal.Store.
func (r conditionalStore) Commit(ctx context.Context, changes []store.Change) error {
	_, err := r.commits.Do(ctx, store.Commit{Class: store.ClassSettings, Conditions: []store.Condition{r.condition}, Changes: changes})
	return err
}

// disk is the journal of one running broker.
type disk struct {
	*journal.Journal
	storage *Storage
	id      model.ContextID
}

var _ engine.Disk = (*disk)(nil)

// claim reserves the journal of the broker at a path, until release.
func (s *Storage) claim(path model.Path) (*disk, error) {
	c, there := s.env.Tree.Lookup(path)
	if !there {
		return nil, model.Errorf(model.KindUnavailable, "the broker was moved or removed")
	}
	if _, used := s.open.LoadOrStore(c.ID, true); used {
		return nil, model.Errorf(model.KindUnavailable, "the broker's previous run still waits for the disk")
	}
	return &disk{storage: s, id: c.ID}, nil
}

func (d *disk) release() { d.storage.open.Delete(d.id) }

// Load implements engine.Disk.
func (d *disk) Load(ctx context.Context) (stored engine.Stored, err error) {
	env := &d.storage.env
	present := conditionalStore{env.Store, env.Commits, store.Condition{Target: store.ByID(d.id)}}
	if d.Journal, stored.Changes, err = journal.Open(ctx, present, journalName(d.id)); err != nil {
		return stored, err
	}

	last, restores := d.Stamp(), env.Store.Restores()
	switch {
	case last.Mixed && env.Store.Epoch().Ordinal > last.Epoch+1:
		stored.Outdated = "a member of an older release may have led the cluster"
		stored.RetainedOutdated = true
	case len(restores) > 0 && last.Epoch <= restores[len(restores)-1].After.Ordinal:
		stored.Outdated = "the node was restored from a backup"
	}
	return stored, nil
}

// Write implements engine.Disk.
func (d *disk) Write(ctx context.Context, changes []byte, whole bool) error {
	s := d.storage
	return d.Append(ctx, changes, whole, journal.Stamp{Context: d.id, Epoch: s.env.Store.Epoch().Ordinal})
}

// CheckSpace implements engine.Disk.
func (d *disk) CheckSpace() error {
	if free, size, reserve := eventrecorder.DiskRoom(d.storage.env.Dir); size > 0 && free < reserve {
		return model.Errorf(model.KindExhausted, "the last %d MB of the node's disk are reserved for alerts and settings", reserve/1e6)
	}
	return nil
}
