package broker

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"banyan/devices/mqtt"
	"banyan/model"
	"banyan/store"
)

const (
	// lockSpace stores which devices are door locks, whose commands need more rights. It has one
	// record for each broker that has seen a lock, under the name of its journal.
	lockSpace = "broker-locks"
	lockWait  = 5 * time.Second
)

// lockRecord is the value of a record in lockSpace.
type lockRecord struct {
	Context model.ContextID `json:"context"`
	mqtt.KnownLocks
}

// storedLocks holds a broker's encoded lockRecord as it is stored, and as it should be.
type storedLocks struct {
	mu             sync.Mutex // guards the rest once the broker listens
	stored, wanted []byte
}

// loadLocks gives the gateway the locks of earlier runs.
func (b *broker) loadLocks(ctx context.Context) error {
	record := lockRecord{Context: b.disk.id}
	value, found, err := b.Store.Record(ctx, lockSpace, journalName(b.disk.id))
	if found {
		err = json.Unmarshal(value, &record)
	}
	if err != nil {
		return fmt.Errorf("reading the known locks: %w", err)
	}

	b.gateway.RestoreLocks(record.KnownLocks)
	b.locks.stored, err = json.Marshal(record)
	b.locks.wanted = b.locks.stored
	return err
}

// saveLocks stores the gateway's locks if they have changed. After a failure, its next call tries again.
func (b *broker) saveLocks(ctx context.Context) {
	b.locks.mu.Lock()
	defer b.locks.mu.Unlock()
	known, mayDiffer := b.gateway.KnownLocks()
	if mayDiffer {
		b.locks.wanted, _ = json.Marshal(lockRecord{b.disk.id, known}) // it has only strings
	}
	if bytes.Equal(b.locks.wanted, b.locks.stored) {
		return
	}
	if known.Incomplete {
		b.Log.Warn("too many Zigbee locks to store; after a restart, any Zigbee device counts as a possible lock", "broker", b.path)
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lockWait)
	defer cancel()
	present := conditionalStore{b.Store, b.Commits, store.Condition{Target: store.ByID(b.disk.id)}}
	put := store.PutRecord{Space: lockSpace, Key: journalName(b.disk.id), Value: b.locks.wanted}
	if err := present.Commit(ctx, []store.Change{put}); err != nil {
		b.Log.Warn("the known Zigbee locks could not be stored", "broker", b.path, "error", err)
		b.locks.stored = nil // the commit may have happened
		return
	}
	b.locks.stored = b.locks.wanted
}
