package auth

import (
	"context"
	"errors"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
)

const settingRequireTOTP = "require_totp"

// SignInSettings are the sign-in settings of /system.
var SignInSettings = []model.Setting{model.Option(settingRequireTOTP, model.Safeguard, model.Bool(false), "Whether users who sign in with a password can do nothing but set up TOTP until they have it.").AtItsNode()}

// untilEnrolled is the scope of a session that must set up TOTP. Clients recognise it in Who.
var untilEnrolled = (*access.Scope)(nil).Within("TOTP is required", []access.Rule{{Pattern: model.MustPattern("/**"), Right: model.RightNone}})

var errSignedOut = &model.Error{
	Kind: model.KindUnauthenticated, Detail: "this node now requires two-factor authentication, which users of a directory do not have",
	Remedy: "ask an administrator to set totp_exempt of the directory",
}

// RequireTOTP applies require_totp to a request. A session that lacks TOTP reaches only what needs no
// right, such as setting it up and signing out. Streams of other sessions end once they lack it.
func (a *Auth) RequireTOTP(ctx context.Context, caller *Caller, requirement access.Requirement) error {
	session, alive := caller.Session, caller.Alive
	if session == nil {
		return nil
	}
	lacks, err := a.lacksTOTP(ctx, session)
	switch {
	case errors.Is(err, errSignedOut) && requirement.Who == access.Public:
		*caller = Caller{From: caller.Address, Address: caller.Address}
		return nil
	case err != nil:
		return err
	case !lacks:
		caller.Alive = func() bool {
			lacks, err := a.lacksTOTP(context.WithoutCancel(ctx), session)
			return err == nil && !lacks && alive()
		}
		return nil
	case requirement.Who == access.Public || requirement.Who == access.Authenticated:
		caller.Principal.Scope = untilEnrolled
		return nil
	}
	return &model.Error{Kind: model.KindDenied, Detail: "this node requires two-factor authentication", Remedy: "run `banyan totp on`, or reload the console"}
}

// lacksTOTP reports whether the node requires TOTP and the session's user has not set it up. For a
// compliant session, it reads the store only on the first request and after a factor was removed.
func (a *Auth) lacksTOTP(ctx context.Context, session *Session) (bool, error) {
	if system, there := a.Policies.Tree.Lookup(controller.SystemPath); !there || !system.SettingNamed(settingRequireTOTP).Bool() {
		return false, nil
	}
	generation := a.Sessions.factors.removals.Load() + 1
	if session.compliantAt.Load() == generation {
		return false, nil
	}
	_, enrolled, err := a.Sessions.store.Record(ctx, totpSpace, session.User.String())
	if err != nil {
		return true, err
	}
	if !enrolled {
		b, err := a.External.bindingOf(ctx, session.User)
		if err != nil || b.Provider == "" {
			return true, err
		}
		if !a.External.isExempt(b) { // the user cannot set it up
			a.Sessions.EndWhere(func(open *Session) bool { return open == session })
			return true, errSignedOut
		}
	}
	session.compliantAt.Store(generation)
	return false, nil
}
