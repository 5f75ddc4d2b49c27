package bacnet

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"

	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// maxKnownLocks keeps the stored locks below 1 MiB. Further ones are protected while their door lists them.
const maxKnownLocks = 20_000

// LockStore keeps one value for all devices of a node, across restarts and failovers.
type LockStore interface {
	// Load returns nil if nothing was saved.
	Load(ctx context.Context) ([]byte, error)
	// Save returns when the value is durable.
	Save(ctx context.Context, value []byte) error
}

// lockID is an object that a door has listed as its member.
type lockID struct {
	Device uint32      `json:"device"`
	Object wire.Object `json:"object"`
}

// knownLocks has every member that a door of the node has ever listed. Otherwise disabling or removing
// the door's device, which needs only configure, would open its locks.
type knownLocks struct {
	io     sync.Mutex // held during load and save; guards loaded
	loaded bool

	mu      sync.Mutex // guards the rest
	all     map[lockID]bool
	unsaved bool
}

func (k *knownLocks) load(ctx context.Context, from LockStore) error {
	k.io.Lock()
	defer k.io.Unlock()
	if k.loaded || from == nil {
		return nil
	}

	raw, err := from.Load(ctx)
	if err != nil {
		return model.Errorf(model.KindUnavailable, "the known door locks cannot be loaded: %v", err)
	}
	var stored []lockID
	_ = json.Unmarshal(raw, &stored) // without a readable record, the doors list them again
	k.add(stored)
	k.loaded = true
	k.setUnsaved(false)
	return nil
}

func (k *knownLocks) setUnsaved(unsaved bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.unsaved = unsaved
}

func (k *knownLocks) has(id lockID) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.all[id]
}

func (k *knownLocks) add(ids []lockID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.all == nil {
		k.all = map[lockID]bool{}
	}
	for _, id := range ids {
		if !k.all[id] && len(k.all) < maxKnownLocks {
			k.all[id], k.unsaved = true, true
		}
	}
}

// forget drops the locks of one controller.
func (k *knownLocks) forget(device uint32) {
	k.mu.Lock()
	defer k.mu.Unlock()
	maps.DeleteFunc(k.all, func(id lockID, _ bool) bool { return id.Device == device })
	k.unsaved = true
}

// save stores the locks if they have changed.
func (k *knownLocks) save(ctx context.Context, to LockStore) error {
	k.io.Lock()
	defer k.io.Unlock()
	k.mu.Lock()
	if !k.unsaved || !k.loaded {
		k.mu.Unlock()
		return nil
	}
	raw, _ := json.Marshal(slices.Collect(maps.Keys(k.all))) // it has only numbers
	k.unsaved = false
	k.mu.Unlock()

	err := to.Save(ctx, raw)
	if err != nil {
		k.setUnsaved(true)
	}
	return err
}

// forgetLocks implements the function forget_locks. What the doors still list is learned again.
func (d *device) forgetLocks(ctx context.Context) error {
	dr := d.driver
	if err := dr.known.load(ctx, dr.Locks); err != nil {
		return err
	}
	dr.known.forget(d.instance)
	for _, listed := range dr.members.Range {
		dr.known.add(listed.([]lockID))
	}
	return dr.known.save(ctx, dr.Locks)
}
