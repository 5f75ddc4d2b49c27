package auth

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// Sessions are stored as records, so that users stay signed in after a restart or a failover. Only
// the hash of a token is stored.

const (
	sessionSpace = "sessions"
	// usedEvery is how far the stored time of a session's last use may lag behind.
	usedEvery        = 10 * time.Minute
	sessionsInCommit = 1000
)

type sessionRecord struct {
	User     string    `json:"user"`
	Password []byte    `json:"password"` // see Session
	Began    time.Time `json:"began"`
	Expires  time.Time `json:"expires"`
	Used     time.Time `json:"used"`
	From     string    `json:"from"`
	Restore  string    `json:"restore"` // see LastRestore; empty in records of an older release
}

// LastRestore identifies the node's latest restore from a backup. A credential that is stored with
// it is valid only while it is unchanged, because the backup may predate a revocation. Deleting
// credentials at the first start instead would bring them back if that start were interrupted.
func LastRestore(s *store.Store) string {
	if all := s.Restores(); len(all) > 0 {
		return all[len(all)-1].ID.String()
	}
	return "none"
}

type storedSessions struct {
	wake chan struct{} // capacity 1: a session has ended

	mu      sync.Mutex           // held while records are written; taken before sessions.mu
	commits *controller.Commits  // nil until the stored sessions are loaded
	used    map[string]time.Time // of each record, by key
	ended   endedSessions
}

// passwordDigest ties a stored session to a password. A leader can fail between changing a password
// and ending the user's sessions, and the next one must not bring them back.
func passwordDigest(hash string) []byte {
	sum := sha256.Sum256([]byte(hash))
	return sum[:16]
}

// load resumes the stored sessions, and makes sessions durable from now on. Records without Restore were
// kept current only in a cluster, so a single node discards those.
func (s *sessions) load(ctx context.Context, commits *controller.Commits, dir string, clustered bool) error {
	if err := s.stored.ended.load(filepath.Join(dir, endedFile)); err != nil {
		return err
	}

	records := map[string]sessionRecord{}
	err := s.store.Records(ctx, sessionSpace, "", func(key string, value []byte) error {
		var r sessionRecord
		_ = json.Unmarshal(value, &r) // a damaged one has no user, and is deleted
		records[key] = r
		return nil
	})

	used := map[string]time.Time{}
	restore := LastRestore(s.store)
	for key, r := range records {
		current := r.Restore == restore || r.Restore == "" && clustered
		used[key] = r.Used
		if current && err == nil && !s.stored.ended.has(key) {
			if r.Restore == "" {
				used[key] = time.Time{} // makes the record outdated
			}
			err = s.resume(ctx, key, &r)
		}
	}
	if err != nil {
		return err
	}

	s.stored.mu.Lock()
	s.stored.commits, s.stored.used = commits, used
	s.stored.mu.Unlock()
	controller.Signal(s.stored.wake) // to delete the other records, which a full disk may delay
	return nil
}

// resume reopens a stored session, unless its user is gone, disabled or has a different password.
func (s *sessions) resume(ctx context.Context, key string, r *sessionRecord) error {
	user, hash, err := s.find(ctx, r.User)
	if err != nil {
		return err
	}
	raw, _ := hex.DecodeString(key)
	samePassword := !user.IsZero() && bytes.Equal(passwordDigest(hash), r.Password)
	if !samePassword || len(raw) != len(TokenHash{}) {
		return nil
	}
	token := TokenHash(raw)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ByHash[token] = &Session{
		ID: token.ID(), User: user, Name: r.User, Hash: token, began: r.Began, Expires: r.Expires, Used: r.Used, from: r.From, password: r.Password,
	}
	return nil
}

// rekey ties a session to its user's new password.
func (s *sessions) rekey(ctx context.Context, open *Session, hash string) error {
	s.stored.mu.Lock()
	s.mu.Lock()
	open.password = passwordDigest(hash)
	s.mu.Unlock()
	if s.stored.commits != nil {
		s.stored.used[hex.EncodeToString(open.Hash[:])] = time.Time{} // makes the record outdated
	}
	s.stored.mu.Unlock()
	return s.Sync(ctx)
}

// Sync commits the sessions that were opened or ended. Call it before confirming either.
func (s *sessions) Sync(ctx context.Context) error {
	s.stored.mu.Lock()
	defer s.stored.mu.Unlock()
	if s.stored.commits == nil {
		return nil
	}
	changes, used := s.unstored()
	err := s.commitRecords(ctx, changes, used)

	var ended []string
	for key := range s.stored.used {
		if _, open := used[key]; !open {
			ended = append(ended, key)
		}
	}
	_ = s.stored.ended.store(ended) // the caller learns from err that the end is not durable
	return err
}

// commitRecords commits what unstored has returned. s.stored.mu must be held.
func (s *sessions) commitRecords(ctx context.Context, changes []store.Change, used map[string]time.Time) error {
	for some := range slices.Chunk(changes, sessionsInCommit) {
		if _, err := s.stored.commits.Do(ctx, store.Commit{Changes: some}); err != nil {
			return err
		}
		for _, change := range some {
			switch c := change.(type) {
			case store.PutRecord:
				s.stored.used[c.Key] = used[c.Key]
			case store.DeleteRecord:
				delete(s.stored.used, c.Key)
			}
		}
	}
	return nil
}

// unstored returns the changes that make the records match the sessions, and when each session was
// last used.
func (s *sessions) unstored() (changes []store.Change, used map[string]time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	used = make(map[string]time.Time, len(s.ByHash))
	restore := LastRestore(s.store)
	for hash, open := range s.ByHash {
		key := hex.EncodeToString(hash[:])
		used[key] = open.Used
		if before, stored := s.stored.used[key]; !stored || open.Used.Sub(before) >= usedEvery {
			value, _ := json.Marshal(sessionRecord{open.Name, open.password, open.began, open.Expires, open.Used, open.from, restore}) // plain fields
			changes = append(changes, store.PutRecord{Space: sessionSpace, Key: key, Value: value})
		}
	}
	for key := range s.stored.used {
		if _, open := used[key]; !open {
			changes = append(changes, store.DeleteRecord{Space: sessionSpace, Key: key})
		}
	}
	return changes, used
}

// run stores expiries and times of use until ctx ends.
func (s *sessions) run(ctx context.Context) error {
	ticker := time.NewTicker(time.Minute)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			s.mu.Lock()
			s.sweep(s.now())
			s.mu.Unlock()
		case <-s.stored.wake:
		}
		// Until the end of a session is stored, a restart would resume it.
		for s.Sync(ctx) != nil && backoff.Sleep(ctx, time.Second) {
		}
	}
}
