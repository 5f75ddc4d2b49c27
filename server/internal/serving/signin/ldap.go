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
		at := &directories[i]
		l.hurried = i < len(directories)-1 && !hasBindTimeout(at)
		earlierCause := l.verdict.Cause
		dn, err := l.ask(ctx, at, l.lookupTime/time.Duration(len(directories)-i))
		if err == nil {
			break
		}
		if ctx.Err() != nil {
			l.verdict.Cause = cmp.Or(earlierCause, causeAbandoned)
			s.record(ctx, at, dn, errors.New(causeAbandoned))
			break
		}
		s.record(ctx, at, dn, err)
	}
	return l.verdict
}

// sendable refuses what a server may take for an empty text. A bind with an empty password is
// anonymous, and succeeds for any name (RFC 4513, section 5.1.2).
func sendable(credential string) bool {
	return credential != "" && len(credential) <= maxCredentialBytes && !strings.ContainsRune(credential, 0)
}

// login is a name and a password on their way through the directories.
type login struct {
	*SSO
	name, password string
	admit          func(*auth.Identity) bool
	lookupTime     time.Duration // what the remaining directories have to find the name
	hurried        bool          // the current directory's share of lookupTime must also cover the bind
	verdict        auth.Verdict
}

// ask adds a directory's answer to the verdict. Unless that accepts, it returns why, and the user's
// entry if there is one.
func (l *login) ask(ctx context.Context, at *tree.Context, timeout time.Duration) (dn string, err error) {
	began := time.Now()
	var user *entry
	d, err := l.openDirectory(ctx, at, timeout)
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
		l.blame(errUnusable.Error())
	}
	if err != nil {
		return "", l.refuseUntried(d, err)
	}
	return user.dn, l.verify(d, user)
}

// verify tries the password on an entry, and then reads the entry's groups. Until the password is
// accepted, only the verdict's cause tells a failure from a wrong password: other names do not get here.
func (l *login) verify(d *directory, user *entry) error {
	id := &auth.Identity{
		Provider: d.at, Issuer: kindLDAP, Subject: user.subject, Name: user.name, LatinName: latinName(user), Label: user.label,
		Lifetime: d.at.SettingNamed(settingLifetime).Duration(), TOTPExempt: d.at.SettingNamed(settingTOTPExempt).Bool(),
	}
	if !l.admit(id) {
		const locked = "locked after too many tries"
		l.blame(locked)
		return l.refuseUntried(d, errors.New(locked))
	}

	cause, err := l.bind(d, user.dn, l.password)
	if err != nil {
		cause = cmp.Or(cause, user.whyClosed(l.cfg.Reached())) // OpenLDAP answers as for a wrong password
		l.blame(cause)
		return fmt.Errorf("%s: %w", cmp.Or(cause, "the password is wrong"), err)
	}

	d.allow(providerTimeout)
	err = d.bindReader()
	if err != nil {
		return l.unavailable(err)
	}
	groups, err := d.groupsOf(user)
	if err != nil {
		return l.unavailable(err)
	}
	id.Roles = rolesFor(l.cfg.Tree, d.at, groups)
	l.verdict.Identity = id
	return nil
}

// bind is directory.bind within the time that a user's password has.
func (l *login) bind(d *directory, dn, password string) (cause string, err error) {
	began, slow := time.Now(), causeHurried
	if !l.hurried {
		slow = causeSlow
		d.allow(d.at.SettingNamed(settingBindTimeout).Duration())
	}
	cause, err = d.bind(dn, password)
	if l.hurried {
		l.lookupTime -= time.Since(began)
	}
	if err != nil && d.timedOut() {
		cause = slow
	}
	return cause, err
}

// hasBindTimeout reports whether bind_timeout is set. Its default must not delay the users of a later directory.
func hasBindTimeout(at *tree.Context) bool {
	i := at.Schema.SettingIndex(settingBindTimeout)
	return i < len(at.Settings) && !at.Settings[i].IsNone()
}

// refuseUntried makes the round trip of a wrong password, so that the refusal does not show who exists.
func (l *login) refuseUntried(d *directory, cause error) error {
	_, _ = l.bind(d, "cn="+madeUp()+","+d.setting(settingBaseDN), madeUp())
	return cause
}

func (l *login) unavailable(err error) error {
	l.verdict.Unavailable = true
	l.blame("the directory cannot be reached or read")
	return err
}

func (l *login) blame(cause string) { l.verdict.Cause = cmp.Or(l.verdict.Cause, cause) }
