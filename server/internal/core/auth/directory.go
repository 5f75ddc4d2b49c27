package auth

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
)

// refusalTime is the minimum time that directories take to refuse a login. It hides that they hash
// a password only for a name that they know.
const refusalTime = 500 * time.Millisecond

// Directories check the passwords of users who have none at this node.
type Directories interface {
	// HasDirectory reports whether one is enabled.
	HasDirectory() bool
	// Authenticate returns whose name and password these are, or nil. It tries the password only on
	// identities that admit allows. An error means that a directory could not be asked.
	Authenticate(ctx context.Context, name, password string, admit func(*Identity) bool) (*Identity, error)
}

// UseDirectories has logins that no local user matches checked by d. Call it before the node serves.
func (e *External) UseDirectories(d Directories) {
	e.directories = d
	e.sessions.external = e
}

func (s *sessions) hasDirectory() bool {
	return s.external != nil && s.external.directories.HasDirectory()
}

// login signs in a user of a directory. The attempt has been counted under typedKey(name).
// sharesName says that a local user has this name and a password.
func (e *External) login(ctx context.Context, name, password, address string, sharesName bool) (string, model.Time, error) {
	s, earliest := e.sessions, time.After(refusalTime)
	id, err := e.directories.Authenticate(ctx, name, password, s.Lockout.beginIdentity)
	if id == nil {
		refusal := wrongPassword()
		if err != nil { // its text may name internal addresses
			refusal.Detail += ", or the directory cannot be reached"
			refusal.Remedy = "local users can still sign in, and an administrator finds the cause in the audit log"
		}
		s.audit.Refused(ctx, loginRow(name, address, audit.OutcomeRefused+": "+refusal.Detail))
		select {
		case <-earliest:
		case <-ctx.Done():
		}
		return "", 0, refusal
	}

	s.Lockout.identitySucceeded(id)
	if sharesName { // clearing the count would allow unlimited guesses at the local user's password
		s.Lockout.refund(typedKey(name), address)
	} else {
		s.Lockout.succeeded(typedKey(name), address)
	}

	token, expires, err := e.signInWithoutCode(ctx, id, address)
	if err != nil {
		row := loginRow(name, address, audit.Text(audit.OutcomeRefused+": "+err.Error()))
		row.What = audit.Text(id.Name + " of " + id.Provider.Path.Base())
		s.audit.Refused(ctx, row)
	}
	return token, expires, err
}

// signInWithoutCode keeps a directory from being an unnoticed way around require_totp.
func (e *External) signInWithoutCode(ctx context.Context, id *Identity, address string) (string, model.Time, error) {
	system, there := e.env.Tree.Lookup(controller.SystemPath)
	if there && system.SettingNamed(settingRequireTOTP).Bool() && !id.TOTPExempt {
		return "", 0, &model.Error{
			Kind: model.KindDenied, Detail: "this node requires two-factor authentication, which users of a directory do not have",
			Remedy: "ask an administrator to set totp_exempt of the directory",
		}
	}
	return e.SignIn(ctx, id, address)
}
