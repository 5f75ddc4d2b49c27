package auth

import (
	"time"

	"banyan/internal/net/connlimit"
)

// An attempt that a broken directory could not check must not lock its user out. However, it may
// have been a guess at a local password, and uncounting it only for non-local names would reveal
// which names are local.
//
// So such an attempt is counted and answered the same way for every name, and the resulting lock
// blocks only local passwords. The directories are still asked, and the count per directory entry
// limits the guesses there.

// attempt is a login at a node that has directories.
type attempt struct {
	name, address string // name is a typedKey
	began         time.Time
	// locked, if not nil, is the error to return for a failure. A local password must then not be
	// checked.
	locked error
}

// beginAttempt is Begin for a node that has directories.
func (l *lockout) beginAttempt(name, address string) (*attempt, error) {
	a := &attempt{name: name, address: address, began: l.now()}
	a.locked = l.Begin(name, address)
	if a.locked == nil {
		return a, nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	now, source := l.now(), connlimit.SourceOf(address)
	nameOpen := l.names.count(name, now) < MostTries || l.outageNames.count(name, now) > 0
	sourceOpen := l.sources.count(source, now)-l.outageSources.count(source, now) < MostTriesOfSource
	if !nameOpen || !sourceOpen {
		return nil, a.locked
	}
	l.sources.add(source, now)
	return a, nil
}

// attemptFailed records an attempt that a directory could not check. What it records does not
// depend on whether the name is local or known to a directory.
func (l *lockout) attemptFailed(a *attempt, v *Verdict) {
	if !v.Skipped {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if a.locked == nil {
		l.outageNames.add(a.name, a.began)
	}

	source := connlimit.SourceOf(a.address)
	switch {
	case v.Searched: // another directory may have checked the password
	case a.locked != nil: // nothing has checked it
		l.sources.dropLast(source)
	default:
		l.outageSources.add(source, a.began)
	}
}

// attemptSucceeded uncounts a successful login at a directory. sharesName means that a local user
// has the same name and a password. The name's count is then not cleared, because that would allow
// unlimited guesses at the local password.
func (l *lockout) attemptSucceeded(a *attempt, id *Identity, sharesName bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.names, identityKey(id))
	l.sources.dropLast(connlimit.SourceOf(a.address))
	switch {
	case !sharesName:
		delete(l.names, a.name)
		delete(l.outageNames, a.name)
	case a.locked == nil:
		l.names.dropLast(a.name)
	}
}
