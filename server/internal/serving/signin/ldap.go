package signin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"banyan/server/internal/core/auth"
	"banyan/tree"
)

const maxCredentialBytes = 1024 // of a name, and of a password

var _ auth.Directories = (*SSO)(nil)

// HasDirectory implements auth.Directories.
func (s *SSO) HasDirectory() bool { return len(s.enabled(kindLDAP)) > 0 }

// Authenticate implements auth.Directories. It asks each directory until one accepts, and writes to
// the audit log why the others did not.
func (s *SSO) Authenticate(ctx context.Context, name, password string, admit func(*auth.Identity) bool) auth.Verdict {
	if !sendable(name) || !sendable(password) {
		return auth.Verdict{}
	}
	l := &login{SSO: s, name: name, password: password, admit: admit, lookupTime: providerTimeout}
	directories := s.enabled(kindLDAP)
	for i := range directories {
		provider := &directories[i]
		l.hurried = i < len(directories)-1 && !hasBindTimeout(provider)
		earlierCause := l.verdict.Cause
		dn, err := l.tryDirectory(ctx, provider, l.lookupTime/time.Duration(len(directories)-i))
		if err == nil {
			break
		}
		if ctx.Err() != nil {
			l.verdict.Cause = cmp.Or(earlierCause, causeAbandoned)
			s.auditRefusal(ctx, provider, dn, errors.New(causeAbandoned))
			break
		}
		s.auditRefusal(ctx, provider, dn, err)
	}
	return l.verdict
}

// sendable refuses what a server may take for an empty text. A bind with an empty password is
// anonymous, and succeeds for any name (RFC 4513, section 5.1.2).
func sendable(credential string) bool {
	return credential != "" && len(credential) <= maxCredentialBytes && !strings.ContainsRune(credential, 0)
}

// login is one attempt to sign in with a name and a password, across all directories.
type login struct {
	*SSO
	name, password string
	admit          func(*auth.Identity) bool
	lookupTime     time.Duration // time left for the remaining directories to find the name
	hurried        bool          // the current directory's share of lookupTime must also cover the bind
	verdict        auth.Verdict
}

// tryDirectory adds a directory's answer to the verdict. If the directory does not accept the login,
// it returns the reason, and the user's DN if the user was found.
func (l *login) tryDirectory(ctx context.Context, provider *tree.Context, timeout time.Duration) (dn string, err error) {
	began := time.Now()
	var user *entry
	d, err := l.openDirectory(ctx, provider, timeout)
	if err == nil {
		defer d.close()
		user, err = d.findTyped(l.name)
	}
	l.lookupTime -= time.Since(began)
	if err != nil && !errors.Is(err, errNoUser) {
		l.verdict.Skipped = true
		return "", l.unavailable(err)
	}

	l.verdict.Searched = true
	if errors.Is(err, errUnusable) {
		l.setCause(errUnusable.Error())
	}
	if err != nil {
		return "", l.refuseWithDummyBind(d, err)
	}
	return user.dn, l.verify(d, user)
}

// verify tries the password on an entry, and then reads the entry's groups. Until the password is
// accepted, a failure differs from a wrong password only in the verdict's cause. Unknown names never
// get here, so any other difference would reveal that the user exists.
func (l *login) verify(d *directory, user *entry) error {
	id := &auth.Identity{
		Provider: d.provider, Issuer: auth.IssuerLDAP, Subject: user.subject, Name: user.name, LatinName: latinName(user), Label: user.label,
		Lifetime: d.provider.SettingNamed(settingLifetime).Duration(), TOTPExempt: d.provider.SettingNamed(settingTOTPExempt).Bool(),
	}
	if !l.admit(id) {
		const locked = "locked after too many tries"
		l.setCause(locked)
		return l.refuseWithDummyBind(d, errors.New(locked))
	}

	cause, err := l.bind(d, user.dn, l.password)
	if err != nil {
		cause = cmp.Or(cause, user.disabledCause(l.cfg.Reached())) // OpenLDAP answers as for a wrong password
		l.setCause(cause)
		return fmt.Errorf("%s: %w", cmp.Or(cause, "the password is wrong"), err)
	}

	d.beginStep(providerTimeout)
	err = d.bindReader()
	if err != nil {
		return l.unavailable(err)
	}
	groups, err := d.groupsOf(user)
	if err != nil {
		return l.unavailable(err)
	}
	id.Roles = rolesFor(l.cfg.Tree, d.provider, groups)
	l.verdict.Identity = id
	return nil
}

// bind calls directory.bind with the timeout for a user's password.
func (l *login) bind(d *directory, dn, password string) (cause string, err error) {
	began, slow := time.Now(), causeHurried
	if !l.hurried {
		slow = causeSlow
		d.beginStep(d.provider.SettingNamed(settingBindTimeout).Duration())
	}
	cause, err = d.bind(dn, password)
	if err == nil && cause != "" {
		err = errors.New("the directory accepts it only for a change of password")
	}
	if l.hurried {
		l.lookupTime -= time.Since(began)
	}
	if err != nil && d.timedOut() {
		cause = slow
	}
	return cause, err
}

// hasBindTimeout reports whether bind_timeout is set. Its default must not delay the users of a later directory.
func hasBindTimeout(provider *tree.Context) bool {
	i := provider.Schema.SettingIndex(settingBindTimeout)
	return i < len(provider.Settings) && !provider.Settings[i].IsNone()
}

// refuseWithDummyBind makes the round trip of a wrong password, so that the timing of the refusal does
// not show who exists.
func (l *login) refuseWithDummyBind(d *directory, cause error) error {
	_, _ = l.bind(d, "cn="+randomText()+","+d.setting(settingBaseDN), randomText())
	return cause
}

func (l *login) unavailable(err error) error {
	l.verdict.Unavailable = true
	l.setCause("the directory cannot be reached or read")
	return err
}

// setCause records why the login failed, unless an earlier cause is recorded.
func (l *login) setCause(cause string) { l.verdict.Cause = cmp.Or(l.verdict.Cause, cause) }
