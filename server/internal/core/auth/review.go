package auth

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// ReasonNoRole is why a user is disabled whom a provider knows, but gives no role.
const ReasonNoRole = "none of the user's groups has a role"

// Reviewed is a user of a provider, as it was when a review began.
type Reviewed struct {
	Name, Subject string
	Roles         []string // that the user has
	Given         []string // that the provider gave
	RefreshToken  string
	Disabled      bool // by the provider
	Doubted       bool // see Doubt

	provider *tree.Context
	user     tree.Context
	before   member
}

// ToReview returns a provider's users, except those whom an administrator has disabled.
func (e *External) ToReview(ctx context.Context, provider *tree.Context, issuer string) ([]Reviewed, error) {
	e.mu.Lock() // so that a user and its records belong together
	defer e.mu.Unlock()
	var found []Reviewed
	for _, user := range controller.DirectlyBelow(e.env.Tree, controller.UsersPath) {
		m, external := e.members.get(user.ID)
		if !external || m.binding != bindingTo(provider, issuer, m.Subject) {
			continue
		}
		disabled, err := e.isDisabledByProvider(ctx, &user)
		if err != nil {
			return nil, err
		}
		if !disabled && !isEnabledUser(&user) {
			continue
		}

		token, _ := e.sessions.factors.sealer.Open(m.Refresh, user.ID, standingSpace) // empty if there is none
		roles, _ := e.rolesOf(provider, &user)
		found = append(found, Reviewed{
			Name: user.Path.Base(), Subject: m.Subject, Roles: roles, Given: m.Roles,
			RefreshToken: string(token), Disabled: disabled, Doubted: m.Doubted, provider: provider, user: user, before: m,
		})
	}
	return found, nil
}

func (e *External) isDisabledByProvider(ctx context.Context, user *tree.Context) (bool, error) {
	if isEnabledUser(user) {
		return false, nil
	}
	_, found, err := e.env.Store.Record(ctx, disabledSpace, user.ID.String())
	return found, err
}

// userChanges returns the changes that make a user follow a provider's answer. With a reason, the user
// is disabled. Without one, a user whom the provider has disabled is enabled again.
func (e *External) userChanges(ctx context.Context, provider, user *tree.Context, roles []string, reason, address string) ([]store.Change, error) {
	wasDisabled, err := e.isDisabledByProvider(ctx, user)
	if err != nil {
		return nil, err
	}

	set := store.Set{Target: controller.Target(user), Expected: user.Version}
	var changes []store.Change
	var what []string
	had, beyond := e.rolesOf(provider, user) // if so, the provider can only disable the user
	if settings := e.rolesSettings(provider, roles); !beyond && settings != nil && !slices.Equal(roles, had) {
		set.Settings = settings
		what = append(what, "roles="+strings.Join(roles, ","))
	}
	switch key := user.ID.String(); {
	case reason != "" && isEnabledUser(user):
		set.Settings = append(set.Settings, store.Setting{Name: SettingEnabled, Value: model.Bool(false)})
		changes = append(changes, store.PutRecord{Space: disabledSpace, Key: key, Value: []byte(reason)})
		what = append(what, "enabled=false ("+reason+")")
	case reason == "" && wasDisabled && !beyond:
		set.Settings = append(set.Settings, store.Setting{Name: SettingEnabled})
		changes = append(changes, store.DeleteRecord{Space: disabledSpace, Key: key})
		what = append(what, "enabled=true")
	}
	if len(what) == 0 {
		return nil, nil
	}

	m, _ := e.members.get(user.ID)
	row := providerRow(provider, controller.OpSet.String(), user.Path, address, fmt.Sprintf("%s for subject %s", strings.Join(what, " "), m.Subject))
	return slices.Concat(audit.AuditChanges(row), changes, []store.Change{set}), nil
}

// revise commits what change returns, together with its edits of the user's standing. It does nothing
// if the user has signed in since the review began, because that answer is newer.
func (e *External) revise(ctx context.Context, who *Reviewed, signOut string, change func(*member) ([]store.Change, error)) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, _ := e.members.get(who.user.ID)
	if m.signIns != who.before.signIns {
		return nil
	}

	ended := 0
	if signOut != "" { // even if the commit fails; sessions.run stores their end
		ended = e.sessions.EndWhere(func(open *Session) bool { return open.User == who.user.ID })
	}
	changes, err := change(&m)
	if err != nil {
		return err
	}
	if ended > 0 {
		changes = append(changes, audit.AuditChanges(providerRow(who.provider, "logout", who.user.Path, "", signOut))...)
	}
	if len(changes) == 0 {
		return nil
	}
	return e.commit(ctx, who.provider, who.user.ID, m, changes)
}

// Confirm records that a provider still knows a user, and which roles it gives now. The user keeps only
// the roles in kept, and is signed out if that takes one away. One whom the provider had disabled is enabled.
func (e *External) Confirm(ctx context.Context, who *Reviewed, given, kept []string) error {
	signOut := ""
	for _, role := range who.Roles {
		if !slices.Contains(kept, role) {
			signOut = "the user has left the groups of the role " + role
		}
	}

	return e.revise(ctx, who, signOut, func(m *member) ([]store.Change, error) {
		changes, err := e.userChanges(ctx, who.provider, &who.user, kept, "", "")
		now := e.env.Reached()
		if m.Doubted || now.Sub(m.Confirmed) >= confirmEvery || !slices.Equal(m.Roles, given) {
			m.Confirmed = now
			m.Roles = given
			m.Doubted = false
			changes = append(changes, m.record(who.user.ID))
		}
		return changes, err
	})
}

// Disable disables a user who has left a provider, or all groups that give a role.
func (e *External) Disable(ctx context.Context, who *Reviewed, reason string) error {
	roles := who.Roles
	if reason == ReasonNoRole {
		roles = nil
	}
	return e.revise(ctx, who, reason, func(*member) ([]store.Change, error) {
		return e.userChanges(ctx, who.provider, &who.user, roles, reason, "")
	})
}

// Pause ends a user's sessions, and pauses their tokens until the next sign-in. It is for a refused
// refresh token, which may only have expired, so the user's shifts and definitions go on.
func (e *External) Pause(ctx context.Context, who *Reviewed, reason string) error {
	return e.revise(ctx, who, reason, func(m *member) ([]store.Change, error) {
		m.refused = reason
		m.Refresh = nil
		row := providerRow(who.provider, "token", who.user.Path, "", "paused until the next sign-in: "+reason)
		refusal := store.PutRecord{Space: refusedSpace, Key: who.user.ID.String(), Value: []byte(reason)}
		return append(audit.AuditChanges(row), refusal, m.record(who.user.ID)), nil
	})
}

// Doubt records that a provider's answers say nothing about a user. Until it confirms the user again,
// their tokens last as if there were no refresh token.
func (e *External) Doubt(ctx context.Context, who *Reviewed) error {
	if who.Doubted {
		return nil
	}
	return e.revise(ctx, who, "", func(m *member) ([]store.Change, error) {
		m.Doubted = true
		return []store.Change{m.record(who.user.ID)}, nil
	})
}

// Rotate stores the successor of a user's refresh token, unless a sign-in has brought another meanwhile.
// The provider may have retired the old one, so the cache gets it even if the commit fails.
func (e *External) Rotate(ctx context.Context, who *Reviewed, token string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, _ := e.members.get(who.user.ID)
	if token == "" || token == who.RefreshToken || !bytes.Equal(m.Refresh, who.before.Refresh) {
		return nil
	}

	m.Refresh = e.sessions.factors.sealer.Seal([]byte(token), who.user.ID, standingSpace)
	e.members.put(who.user.ID, m)
	_, err := e.env.Commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: []store.Change{m.record(who.user.ID)}})
	return err
}
