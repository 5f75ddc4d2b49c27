package controller

import (
	"context"

	"banyan/store"
)

// Origin is the release that last ran a node before the versions that record this. It never
// changes afterwards, so a module can keep the behaviour that the node's users rely on. The zero
// value is OriginNew.
type Origin string

// The origins. They are stored as they are written here.
const (
	OriginNew Origin = ""      // a version after 0.4.0 created the node
	Origin030 Origin = "0.3.0" // or an earlier release; the node has never run 0.4.0
	Origin040 Origin = "0.4.0"
)

// The record of the origin. Like any record, it is replicated in a cluster and is in backups, and
// earlier releases ignore it.
const (
	originSpace = "upgrade"
	originKey   = "origin"
)

// variableSince040 is a variable that 0.4.0 added to the schema of /system.
const variableSince040 = "disk_written"

// ReadOrigin returns the recorded origin. Without a record, it tells the release by the schema that
// /system is bound to, so Record must be committed no later than the change of that schema.
func ReadOrigin(ctx context.Context, s *store.Store) (Origin, error) {
	recorded, found, err := s.Record(ctx, originSpace, originKey)
	if found || err != nil {
		return Origin(recorded), err
	}
	own, err := s.Own(ctx)
	if err != nil {
		return OriginNew, err
	}
	for i := range own {
		if own[i].Path != SystemPath {
			continue
		}
		if own[i].Schema.VariableIndex(variableSince040) >= 0 {
			return Origin040, nil
		}
		return Origin030, nil
	}
	return OriginNew, nil
}

// Record returns the change that stores the origin.
func (o Origin) Record() store.Change {
	return store.PutRecord{Space: originSpace, Key: originKey, Value: []byte(o)}
}
