package auth

import (
	"context"
	"errors"
	"time"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
)

// ProvidersPath is the folder of directories and OpenID Connect providers.
var ProvidersPath = model.MustPath("/system/sso")

// SettingTOTPExempt lets the users of a directory sign in although the node requires TOTP.
const SettingTOTPExempt = "totp_exempt"

// refusalTime is the minimum time that directories take to refuse a login. It hides that they hash
// a password only for a name that they know.
const refusalTime = 500 * time.Millisecond

// Directories check the passwords of users who have none at this node.
type Directories interface {
	// HasDirectory reports whether one is enabled.
	HasDirectory() bool
	// Authenticate asks them whose name and password these are. It tries the password only on
	// identities that admit allows.
	Authenticate(ctx context.Context, name, password string, admit func(*Identity) bool) Verdict
	// Reviews reports whether a provider of either kind is set to be asked about the users of an issuer.
	Reviews(provider, issuer string) bool
}

// Verdict is the directories' result for a name and a password. Only Cause may reveal that a
// directory knows the name.
type Verdict struct {
	Identity *Identity // nil if none has accepted
	// Cause is for administrators. It is empty if the name or the password is wrong.
	Cause string

	Searched    bool // a directory has looked the name up
	Skipped     bool // a directory has failed before that
	Unavailable bool // a directory has failed before that, or after it accepted the password
}

// UseDirectories makes d check the logins that match no local user. Call it before the node serves.
func (e *External) UseDirectories(d Directories) {
	e.directories = d
	e.sessions.external = e
}

func (s *sessions) hasDirectory() bool {
	return s.external != nil && s.external.directories.HasDirectory()
}

type holdKey struct{}

// WithHold returns a context with a function that keeps the client's connection open while its
// login waits for directories.
func WithHold(ctx context.Context, hold func() (release func())) context.Context {
	return context.WithValue(ctx, holdKey{}, hold)
}

// login signs in a user of a directory. sharesName says that a local user has this name and a password.
func (e *External) login(ctx context.Context, a *attempt, name, password string, sharesName bool) (string, model.Time, error) {
	// The hold comes before the lookup, so that it does not show which names exist.
	if hold, given := ctx.Value(holdKey{}).(func() func()); given {
		release := hold()
		defer release()
	}

	s := e.sessions
	address := a.address
	earliest := time.After(refusalTime)
	verdict := e.directories.Authenticate(ctx, name, password, s.Lockout.beginIdentity)
	id := verdict.Identity
	if id == nil {
		s.Lockout.attemptFailed(a, &verdict)
		s.audit.Refused(ctx, s.loginRow(name, address, audit.Text(audit.OutcomeRefused+": "+a.cause(&verdict, sharesName))))
		select {
		case <-earliest:
		case <-ctx.Done():
		}
		if errors.Is(ctx.Err(), context.DeadlineExceeded) { // after the wait, so that it is the same for all names
			return "", 0, &model.Error{Kind: model.KindTimeout, Op: "login", Detail: "the password was not checked in time", Remedy: "try again with a longer timeout"}
		}
		return "", 0, a.refusal(&verdict)
	}
	s.Lockout.attemptSucceeded(a, id, sharesName)

	token, expires, err := e.signInWithoutCode(ctx, id, address)
	if err != nil {
		row := s.loginRow(name, address, audit.Text(audit.OutcomeRefused+": "+err.Error()))
		row.What = audit.Text(id.Name + " of " + id.Provider.Path.Base())
		s.audit.Refused(ctx, row)
	}
	return token, expires, err
}

// refusal returns the error that the unauthenticated client gets for a failed attempt.
func (a *attempt) refusal(v *Verdict) error {
	refusal := wrongPassword()
	errors.As(a.locked, &refusal)
	if v.Unavailable {
		refusal.Detail += ", or the directory cannot be reached"
	}
	if v.Unavailable && a.locked == nil {
		refusal.Remedy = "local users can still sign in, and an administrator finds the cause in the audit log"
	}
	return refusal
}

// cause is what the audit log says of a failure. The directories' own rows have the details.
func (a *attempt) cause(v *Verdict, isLocal bool) string {
	switch {
	case isLocal && a.locked != nil:
		return "locked after too many tries"
	case v.Cause == "":
		return wrongPassword().Detail
	case isLocal:
		return wrongPassword().Detail + " for the local user, and " + v.Cause
	}
	return v.Cause
}

// NeedsTOTP reports whether the node requires TOTP, which users of a directory do not have.
func (e *External) NeedsTOTP() bool {
	system, there := e.env.Tree.Lookup(controller.SystemPath)
	return there && system.SettingNamed(settingRequireTOTP).Bool()
}

// isExempt reports whether a provider's user may stay signed in although the node requires TOTP.
func (e *External) isExempt(b binding) bool {
	if b.Issuer != IssuerLDAP {
		return true
	}
	path, _ := ProvidersPath.Child(b.Provider) // it was a context's name
	directory, there := e.env.Tree.Lookup(path)
	return there && directory.SettingNamed(SettingTOTPExempt).Bool()
}

// signInWithoutCode signs in a user of a directory. It refuses if the node requires TOTP and the
// directory is not exempt, so that a directory does not silently bypass require_totp.
func (e *External) signInWithoutCode(ctx context.Context, id *Identity, address string) (string, model.Time, error) {
	if e.NeedsTOTP() && !id.TOTPExempt {
		return "", 0, &model.Error{
			Kind: model.KindDenied, Detail: "this node requires two-factor authentication, which users of a directory do not have",
			Remedy: "ask an administrator to set totp_exempt of the directory",
		}
	}
	return e.SignIn(ctx, id, address)
}
