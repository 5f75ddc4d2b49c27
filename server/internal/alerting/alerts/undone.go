package alerts

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/references"
	"banyan/store"
)

// An undo gives a removed context its former ID. So the handling of the alerts that a removal withdraws is
// stored by that ID, which a new context at the same path never has.
const (
	removedSpace = "alert-removed"
	// maxRemovedFaults limits the records. Those of the earliest removals are deleted.
	maxRemovedFaults = 10_000
)

// removedFault is the handling of an alert that was withdrawn because its subject was removed.
type removedFault struct {
	lifecycle.Handling
	Entries  []lifecycle.Entry `json:"entries"` // the latest acknowledgement, shelving and assignment
	Subject  model.ContextID   `json:"subject"`
	Severity model.Severity    `json:"severity"`
	Missing  bool              `json:"missing,omitempty"`
	Delay    time.Duration     `json:"delay,omitempty"`
	Removed  model.Time        `json:"removed"`

	returned model.Time // when its subject was found in the tree again
}

// removedFaults holds them by removedKey. It is guarded by engine.mu.
type removedFaults struct {
	byKey   map[string]*removedFault
	unsaved map[string]bool
}

// set adds a fault, or deletes one if it is nil.
func (all *removedFaults) set(key string, f *removedFault) {
	all.unsaved[key] = true
	if f == nil {
		delete(all.byKey, key)
	} else {
		all.byKey[key] = f
	}
}

// removedKey names an alert without its subject's path, since a folder may be renamed before the undo.
func removedKey(r *lifecycle.Record) string {
	anywhere := references.Move{From: r.Path, To: model.MustPath("/subject")}
	return lifecycle.Digest(r.Definition.String() + " " + r.Subject.String() + " " + anywhere.Rewrite(cmp.Or(r.Identity, r.Key)))
}

// noteWithdrawn remembers the handling of an alert that is being withdrawn, if its subject was removed.
func (e *engine) noteWithdrawn(in *instance, r *lifecycle.Record) {
	isHandled := r.AcknowledgedBy != "" || r.AssignedTo != "" || r.ShelvedUntil > e.now
	if !isHandled || len(e.Tree.ByID(r.Subject)) > 0 {
		return
	}
	if tombstone, removed := e.Tree.Removed(r.Subject); !removed || tombstone.Withdrawn {
		return
	}

	e.removed.set(removedKey(r), &removedFault{
		Handling: r.Handling, Entries: []lifecycle.Entry{r.Latest(lifecycle.Acknowledged), r.Latest(lifecycle.Shelved), r.Latest(lifecycle.Assigned)},
		Subject: r.Subject, Severity: r.Severity, Missing: r.Missing, Delay: in.policy().Delay, Removed: e.now,
	})
}

// asBeforeRemoval returns the actions with which the first occurrence of a fault after an undo begins.
func (e *engine) asBeforeRemoval(r *lifecycle.Record) (actions []lifecycle.Action) {
	if len(e.removed.byKey) == 0 {
		return nil
	}
	key := removedKey(r)
	was := e.removed.byKey[key]
	if was == nil {
		return nil
	}
	e.removed.set(key, nil)
	if r.Severity > was.Severity || r.Missing != was.Missing {
		return nil
	}

	add := func(name, kind, by string) {
		a := lifecycle.Action{Name: name, Alert: r.ID, By: by, Comment: "as before the removal", Assignee: was.AssignedTo, Until: was.ShelvedUntil}
		for _, entry := range was.Entries { // a long timeline may have dropped it
			if entry.Kind != kind {
				continue
			}
			a.By, a.Via = entry.By, entry.Via
			if kind == lifecycle.Acknowledged {
				text := strings.TrimPrefix(strings.TrimPrefix(entry.Text, a.Comment), ": ")
				a.Comment = lifecycle.Shorten(strings.TrimSuffix(a.Comment+": "+text, ": "), lifecycle.MaxCommentBytes)
			}
		}
		actions = append(actions, a)
	}
	if was.AcknowledgedBy != "" {
		add(lifecycle.Acknowledge, lifecycle.Acknowledged, was.AcknowledgedBy)
	}
	if was.ShelvedUntil != 0 && r.ShelvedUntil == 0 { // at the same path, the closed record has passed it on
		add(lifecycle.Shelve, lifecycle.Shelved, "")
	}
	if was.AssignedTo != "" {
		add(lifecycle.Assign, lifecycle.Assigned, "")
	}
	return actions
}

// expireRemoved forgets the faults that have not returned with their subjects, and those beyond the limit.
func (e *engine) expireRemoved() {
	all := &e.removed
	for key, f := range all.byKey {
		switch {
		case len(e.Tree.ByID(f.Subject)) == 0:
			f.returned = 0
		case f.returned == 0:
			f.returned = e.now
		case !e.within(f.returned, f.Delay+inheritWithin):
			all.set(key, nil)
		}
	}

	if surplus := len(all.byKey) - maxRemovedFaults; surplus > 0 {
		keys := slices.SortedFunc(maps.Keys(all.byKey), func(a, b string) int { return cmp.Compare(all.byKey[a].Removed, all.byKey[b].Removed) })
		for _, key := range keys[:surplus] {
			all.set(key, nil)
		}
	}
}

// saveRemoved commits the changes of removedFaults.
func (e *engine) saveRemoved(ctx context.Context) error {
	e.lock()
	keys := slices.Collect(maps.Keys(e.removed.unsaved))
	clear(e.removed.unsaved)
	changes := make([]store.Change, len(keys))
	for i, key := range keys {
		changes[i] = store.DeleteRecord{Space: removedSpace, Key: key}
		if f := e.removed.byKey[key]; f != nil {
			value, _ := json.Marshal(f) // it always encodes
			changes[i] = store.PutRecord{Space: removedSpace, Key: key, Value: value}
		}
	}
	e.mu.Unlock()

	for some := range slices.Chunk(changes, batchCount) {
		if _, err := e.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: some}); err != nil {
			e.lock()
			defer e.mu.Unlock()
			for _, key := range keys {
				e.removed.unsaved[key] = true
			}
			return err
		}
	}
	return nil
}

// loadRemoved reads what saveRemoved has stored.
func (e *engine) loadRemoved(ctx context.Context) error {
	e.removed = removedFaults{byKey: map[string]*removedFault{}, unsaved: map[string]bool{}}
	return e.Store.Records(ctx, removedSpace, "", func(key string, value []byte) error {
		if f := new(removedFault); json.Unmarshal(value, f) == nil {
			e.removed.byKey[key] = f
		}
		return nil
	})
}
