package server

import (
	"context"

	"banyan/store"
)

const driverRecordSpace = "driver-records"

// driverRecord is a value that all devices of a driver share. It is replicated and backed up.
type driverRecord struct {
	node *Node
	key  string
}

// Load returns nil if the value was never saved.
func (r driverRecord) Load(ctx context.Context) ([]byte, error) {
	value, _, err := r.node.store.Record(ctx, driverRecordSpace, r.key)
	return value, err
}

// Save commits the value.
func (r driverRecord) Save(ctx context.Context, value []byte) error {
	_, err := r.node.commits.Do(ctx, store.Commit{Changes: []store.Change{store.PutRecord{Space: driverRecordSpace, Key: r.key, Value: value}}})
	return err
}
