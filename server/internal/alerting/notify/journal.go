package notify

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"banyan/store"
)

// Records of this module in the store. The prefixes sort in the order in which they must be
// written: a notification is in the queue before a route records it as sent.
const (
	space          = "notify"
	logPrefix      = "l/" // + sequence number: a finished delivery
	maskedPrefix   = "m/" // + alert ID: a maskedAlert
	queuePrefix    = "q/" // + sequence number: a delivery that waits
	gatheredPrefix = "s/" // + route ID + " " + a name: what waits for the summary of an outage
	trackedPrefix  = "t/" // + route ID + "/" + alert ID
)

// Limits of one commit.
const (
	commitChanges = 2000
	commitBytes   = 4 << 20
)

// journal holds the records that are not committed yet. A nil value deletes one.
type journal map[string][]byte

// save commits the journal, in several commits if it is large, and keeps what it could not commit.
// Deletions go last, so a crash in between can repeat a notification but cannot lose one.
func (j journal) save(ctx context.Context, commit func(context.Context, store.Commit) (store.Result, error)) error {
	var keys, deleted []string
	for _, key := range slices.Sorted(maps.Keys(j)) {
		if j[key] == nil {
			deleted = append(deleted, key)
		} else {
			keys = append(keys, key)
		}
	}

	for keys = append(keys, deleted...); len(keys) > 0; {
		var changes []store.Change
		for size := 0; len(changes) < min(len(keys), commitChanges) && size < commitBytes; {
			key := keys[len(changes)]
			size += len(j[key])
			if j[key] == nil {
				changes = append(changes, store.DeleteRecord{Space: space, Key: key})
			} else {
				changes = append(changes, store.PutRecord{Space: space, Key: key, Value: j[key]})
			}
		}
		if _, err := commit(ctx, store.Commit{Class: store.ClassSettings, Changes: changes}); err != nil {
			return err
		}
		for _, key := range keys[:len(changes)] {
			delete(j, key)
		}
		keys = keys[len(changes):]
	}
	return nil
}

// Renumber gives the deliveries among another node's records new sequence numbers from first on, in their
// order, so that they replace none of this node's.
func Renumber(records []store.PutRecord, first uint64) {
	for i := range records {
		for _, prefix := range []string{queuePrefix, logPrefix} {
			if r := &records[i]; r.Space == space && strings.HasPrefix(r.Key, prefix) {
				r.Key = sequenceKey(prefix, first+uint64(i))
			}
		}
	}
}

func sequenceKey(prefix string, sequence uint64) string {
	return fmt.Sprintf("%s%016x", prefix, sequence)
}
