package auth

import (
	"context"
	"slices"
	"strings"

	"banyan/server/internal/core/audit"
	"banyan/store"
	"banyan/tree"
)

// SignedIn is a user of a provider who has open sessions.
type SignedIn struct {
	Name, Subject string
	Roles         []string
	user          tree.Context
	sessions      []*Session
}

// SignedInThrough returns the users of a provider who have open sessions.
func (e *External) SignedInThrough(ctx context.Context, provider *tree.Context) ([]SignedIn, error) {
	// The sessions are listed before the roles are read, so the roles are at least as new.
	open := map[string][]*Session{}
	e.sessions.mu.Lock()
	for _, session := range e.sessions.ByHash {
		open[session.Name] = append(open[session.Name], session)
	}
	e.sessions.mu.Unlock()

	var found []SignedIn
	for name, sessions := range open {
		user, enabled := EnabledUser(e.env.Tree, name)
		if !enabled {
			continue
		}
		b, err := e.bindingOf(ctx, user.ID)
		if err != nil {
			return nil, err
		}
		if b.Provider == provider.Path.Base() {
			roles := strings.Split(user.SettingNamed(SettingRoles).Text(), ",")
			found = append(found, SignedIn{Name: name, Subject: b.Subject, Roles: roles, user: user, sessions: sessions})
		}
	}
	return found, nil
}

// SignOut ends the sessions that SignedInThrough found. A session opened since then stays, because
// it is based on a newer response from the provider.
func (e *External) SignOut(ctx context.Context, provider *tree.Context, who *SignedIn, reason string) error {
	wait, cancel := context.WithTimeout(ctx, audit.RecordWait)
	defer cancel()
	err := e.sessions.audit.Write(wait, store.Audit{
		Who: audit.Text(provider.Path.String()), Operation: "logout", Path: who.user.Path.String(), What: audit.Text(reason), Outcome: audit.OutcomeDone,
	})
	// The sessions end even if the audit row cannot be written. sessions.run stores their end.
	e.sessions.EndWhere(func(open *Session) bool { return slices.Contains(who.sessions, open) })
	return err
}
