package enrolment

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"banyan/model"
	"banyan/pki"
	"banyan/store"
)

// spaceReusable has a record for each reusable invitation, by its name.
const spaceReusable = "reusable-invitations"

// commitTimeout bounds a commit that outlives its caller.
const commitTimeout = 30 * time.Second

const invitationRevoked = "revoked"

// terms are what the creator of a reusable invitation asked for.
type terms struct {
	Name        string        `json:"name"`
	Folder      model.Path    `json:"folder"`
	Uses        int64         `json:"uses"`
	MaxWaiting  int64         `json:"max_waiting"`
	Lifetime    time.Duration `json:"lifetime"`
	AutoApprove bool          `json:"auto_approve"`
	Tags        string        `json:"tags"`
	Addresses   string        `json:"addresses"`
	Asks        pki.Asks      `json:"asks,omitzero"`

	// A tenant's invitation has the context that stands for it.
	ContextPath string `json:"context_path,omitempty"`
	ContextID   string `json:"context_id,omitempty"`
}

// reusable is an invitation for many probes. Its count changes in the commit that creates a probe's
// link, and only under HoldJoins, so no race or crash admits more than Uses.
type reusable struct {
	terms
	Hash    pki.SecretHash `json:"hash"`
	Token   []byte         `json:"token"` // encrypted with the node's key
	By      string         `json:"by"`
	Until   time.Time      `json:"until"`
	Used    int64          `json:"used"`
	Revoked bool           `json:"revoked"`
	Restore string         `json:"restore"` // the node's latest restore when it was created
}

func (r *reusable) state(now time.Time) string {
	switch {
	case r.Revoked:
		return invitationRevoked
	case r.Used >= r.Uses:
		return invitationUsed
	case now.After(r.Until):
		return invitationExpired
	}
	return invitationOpen
}

// reusableCache caches the reusable invitations, so that unauthenticated clients cannot cause reads
// of the store.
type reusableCache struct {
	mu     sync.Mutex          // guards byName
	byName map[string]reusable // nil until it is loaded; replaced, never changed
}

// reusables returns the reusable invitations by name. The result must not be modified.
func (l *Enrolment) reusables(ctx context.Context) (map[string]reusable, error) {
	l.cached.mu.Lock()
	defer l.cached.mu.Unlock()
	if l.cached.byName != nil {
		return l.cached.byName, nil
	}

	all := map[string]reusable{}
	err := l.Store.Records(ctx, spaceReusable, "", func(name string, value []byte) error {
		var r reusable
		if err := json.Unmarshal(value, &r); err != nil {
			return model.Errorf(model.KindCorrupt, "the invitation %s cannot be read: %w", name, err)
		}
		all[name] = r
		return nil
	})
	if err != nil {
		return nil, err
	}
	l.cached.byName = all
	return all, nil
}

// saveReusable commits an invitation with further changes. The caller has called HoldJoins.
func (l *Enrolment) saveReusable(ctx context.Context, r *reusable, changes ...store.Change) error {
	value, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return l.commitReusables(ctx, append(changes, store.PutRecord{Space: spaceReusable, Key: r.Name, Value: value}))
}

// commitReusables commits changes of invitations, and drops the cache. The caller has called HoldJoins.
func (l *Enrolment) commitReusables(ctx context.Context, changes []store.Change) error {
	// If a probe hung up now, the next one could read the count before this commit has changed it.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTimeout)
	defer cancel()
	_, err := l.Commits.Do(ctx, store.Commit{Changes: changes})

	l.cached.mu.Lock()
	defer l.cached.mu.Unlock()
	l.cached.byName = nil
	return err
}

// autoApproves reports whether an invitation's probes are mounted without approval. A restore ends
// that, because the invitation may have been revoked or used up after the backup was made.
func (l *Enrolment) autoApproves(r *reusable) bool {
	return r.AutoApprove && r.Restore == l.latestRestore()
}

func (l *Enrolment) latestRestore() string {
	restores := l.Store.Restores()
	if len(restores) == 0 {
		return ""
	}
	return restores[len(restores)-1].ID.String()
}
