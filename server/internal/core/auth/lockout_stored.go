package auth

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/store"
)

// The counts of the lockout are one record, so that neither a restart nor a failover gives further
// guesses. It is encrypted, because a name that was tried may be a password.
const (
	lockoutSpace = "lockout"
	lockoutKey   = "counts"

	// storeLockoutEvery bounds the commits that unauthenticated clients can cause.
	storeLockoutEvery = 2 * time.Second
	// maxStoredCounts limits the names, and the sources, that are stored. Those with most attempts come first.
	maxStoredCounts = 500
)

// storedCounts has the times of attempts in Unix seconds, for each of lockout.all.
type storedCounts [4]map[string][]int64

// all returns the counts. l.mu must be held.
func (l *lockout) all() [4]tries {
	l.prepare()
	return [4]tries{l.names, l.sources, l.outageNames, l.outageSources}
}

// encode returns the counts of repeated attempts. A single one may be a login that is under way.
func (l *lockout) encode() []byte {
	l.mu.Lock()
	defer l.mu.Unlock()
	var counts storedCounts
	now := l.now()
	for i, t := range l.all() {
		keys := slices.DeleteFunc(slices.Collect(maps.Keys(t)), func(key string) bool { return t.count(key, now) < 2 })
		slices.SortFunc(keys, func(a, b string) int { return cmp.Or(len(t[b])-len(t[a]), cmp.Compare(a, b)) })

		counts[i] = map[string][]int64{}
		for _, key := range keys[:min(len(keys), maxStoredCounts)] {
			for _, at := range t[key][max(0, len(t[key])-MostTriesOfSource):] {
				counts[i][key] = append(counts[i][key], at.Unix())
			}
		}
	}
	encoded, _ := json.Marshal(counts) // plain fields
	return encoded
}

// decode adds stored counts. It drops attempts in the future, which would lock for too long.
func (l *lockout) decode(encoded []byte) {
	var counts storedCounts
	_ = json.Unmarshal(encoded, &counts) // a missing or damaged record has none
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	for i, t := range l.all() {
		for key, times := range counts[i] {
			for _, seconds := range times {
				if seconds <= now.Unix() {
					t.add(key, time.Unix(seconds, 0))
				}
			}
		}
	}
}

func (a *Auth) loadLockout(ctx context.Context) error {
	s := a.Sessions
	sealed, _, err := s.store.Record(ctx, lockoutSpace, lockoutKey)
	plain, _ := s.factors.sealer.Open(sealed, model.ContextID{}, lockoutSpace) // empty if there is no record
	s.Lockout.decode(plain)
	a.storedLockout = s.Lockout.encode()
	return err
}

// storeLockout stores the counts when they have changed, until ctx ends and once more then.
func (a *Auth) storeLockout(ctx context.Context) error {
	s := a.Sessions
	for running := true; running; {
		running = backoff.Sleep(ctx, storeLockoutEvery)
		counts := s.Lockout.encode()
		if bytes.Equal(counts, a.storedLockout) {
			continue
		}

		record := store.PutRecord{Space: lockoutSpace, Key: lockoutKey, Value: s.factors.sealer.Seal(counts, model.ContextID{}, lockoutSpace)}
		wait, cancel := context.WithTimeout(context.WithoutCancel(ctx), audit.RecordWait)
		_, err := s.factors.env.Commits.Do(wait, store.Commit{Class: store.ClassEvents, Changes: []store.Change{record}})
		cancel()
		if err == nil { // otherwise the next round tries again
			a.storedLockout = counts
		}
	}
	return nil
}
