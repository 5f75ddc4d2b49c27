package auth

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/releases"
	"banyan/store"
)

// Spaces of the records that follow a provider's answers about its users. Each is keyed by a user's ID.
const (
	standingSpace = "sso-standing"
	// disabledSpace has the reason why a provider has disabled a user. A user whom an administrator has
	// disabled has no such record, and so is never enabled by a provider.
	disabledSpace = "sso-disabled"
	// refusedSpace has the reason why a user's tokens are paused until the next sign-in.
	refusedSpace = "sso-refused"
)

const (
	// pauseAfter is how long tokens outlast the last confirmation of a user whose provider cannot be asked.
	pauseAfter = 30 * 24 * time.Hour
	// confirmEvery is how far the stored time of the last confirmation may lag behind a review.
	confirmEvery = 24 * time.Hour
)

// standing is what a provider has last confirmed about a user.
type standing struct {
	Confirmed time.Time `json:"confirmed"`         // by a sign-in or a review
	Roles     []string  `json:"roles,omitempty"`   // that the provider gave
	Refresh   []byte    `json:"refresh,omitempty"` // an encrypted refresh token
	// Doubted means that the provider refused this refresh token together with all others, which
	// says nothing about the user.
	Doubted bool `json:"doubted,omitempty"`
}

func (s *standing) record(user model.ContextID) store.Change {
	value, _ := json.Marshal(s) // plain fields
	return store.PutRecord{Space: standingSpace, Key: user.String(), Value: value}
}

// member is a user of a provider.
type member struct {
	binding
	standing
	refused string // see refusedSpace
	signIns int    // since the start; a review's answer is outdated if this has changed
}

// members caches the records of providers' users, which each request with a token needs.
type members struct {
	mu   sync.RWMutex // guards byID
	byID map[model.ContextID]member
}

func (m *members) get(user model.ContextID) (member, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	found, there := m.byID[user]
	return found, there
}

func (m *members) put(user model.ContextID, now member) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.byID == nil {
		m.byID = map[model.ContextID]member{}
	}
	m.byID[user] = now
}

// loadMembers fills the cache. A user without a standing, as after an upgrade, counts as confirmed now.
func (e *External) loadMembers(ctx context.Context) error {
	users, err := e.usersWhere(ctx, func(binding) bool { return true })
	if err != nil {
		return err
	}

	var missing []store.Change
	for i := range users {
		id := users[i].ID
		m, err := e.readMember(ctx, id)
		if err != nil {
			return err
		}
		if m.Confirmed.IsZero() {
			m.Confirmed = e.env.Reached()
			missing = append(missing, m.record(id))
		}
		e.members.put(id, m)
	}

	err = commitInParts(ctx, e.env.Commits, missing)
	if err != nil && ctx.Err() == nil { // a full disk must not keep the node from starting
		e.env.Log.Warn("the confirmation times of providers' users were not stored", "error", err)
	}
	return nil
}

func (e *External) readMember(ctx context.Context, user model.ContextID) (m member, err error) {
	m.binding, err = e.bindingOf(ctx, user)
	if err != nil {
		return m, err
	}
	stored, _, err := e.env.Store.Record(ctx, standingSpace, user.String())
	if err != nil {
		return m, err
	}
	_ = json.Unmarshal(stored, &m.standing) // a missing or damaged one is written anew

	refused, _, err := e.env.Store.Record(ctx, refusedSpace, user.String())
	m.refused = string(refused)
	return m, err
}

// pauseOf returns when a user's tokens pause, and why. The time is zero for a local user, and while
// the node can ask the user's provider, whether or not that answers.
func (e *External) pauseOf(user model.ContextID) (at time.Time, reason string) {
	m, external := e.members.get(user)
	canAsk := m.Issuer == IssuerLDAP || m.Refresh != nil && !m.Doubted
	switch {
	case !external:
		return at, ""
	case m.refused != "":
		return time.Unix(0, 0), m.refused
	case canAsk && e.directories != nil && e.directories.Reviews(m.Provider, m.Issuer):
		return at, ""
	}

	since := m.Confirmed
	if upgraded := e.env.Releases.History().Reached(releases.Format7); upgraded.After(since) {
		since = upgraded // a release before it records no sign-ins
	}
	return since.Add(pauseAfter), m.Provider + " has not confirmed the user since " + since.UTC().Format(time.DateOnly)
}

// paused returns why a user's tokens are paused now, or "".
func (e *External) paused(user model.ContextID) string {
	at, reason := e.pauseOf(user)
	if at.IsZero() || e.env.Reached().Before(at) {
		return ""
	}
	return reason
}

// statusOf says what limits the access of a provider's user, or returns "".
func (e *External) statusOf(ctx context.Context, user model.ContextID) (string, error) {
	disabled, _, err := e.env.Store.Record(ctx, disabledSpace, user.String())
	at, reason := e.pauseOf(user)
	switch {
	case len(disabled) > 0:
		return "disabled: " + string(disabled), err
	case at.IsZero():
		return "", err
	case e.env.Reached().Before(at):
		return "tokens pause on " + at.UTC().Format(time.DateOnly) + " without a sign-in", err
	}
	return "tokens are paused: " + reason, err
}
