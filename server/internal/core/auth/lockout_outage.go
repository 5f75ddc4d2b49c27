package auth

import (
	"time"

	"banyan/doorstep"
)

// An attempt that a broken directory could not check must not lock its user out. Yet it may have been
// a guess at a local password, and uncounting it only for other names would show which are local.
// So it is counted and answered alike for every name, and the lock that results closes only local
// passwords. The directories are still asked, and the count of each entry limits the guesses there.

// attempt is a login at a node that has directories.
type attempt struct {
	name, address string // name is a typedKey
	began         time.Time
	// locked, unless nil, is the answer to a failure, and forbids checking a local password.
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
	now, source := l.now(), doorstep.SourceOf(address)
	nameOpen := l.names.count(name, now) < MostTries || l.outageNames.count(name, now) > 0
	sourceOpen := l.sources.count(source, now)-l.outageSources.count(source, now) < MostTriesOfSource
	if !nameOpen || !sourceOpen {
		return nil, a.locked
	}
	l.sources.add(source, now)
	return a, nil
}

// attemptFailed notes what the directories could not check. That depends on neither the name being
// local nor a directory having it.
func (l *lockout) attemptFailed(a *attempt, v *Verdict) {
	if !v.Skipped {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if a.locked == nil {
		l.outageNames.add(a.name, a.began)
	}

	source := doorstep.SourceOf(a.address)
	switch {
	case v.Searched: // another directory may have checked the password
	case a.locked != nil: // nothing has checked it
		l.sources.dropLast(source)
	default:
		l.outageSources.add(source, a.began)
	}
}

// attemptSucceeded uncounts a login at a directory. sharesName says that a local user has this name
// and a password: clearing the name's count would allow unlimited guesses at that.
func (l *lockout) attemptSucceeded(a *attempt, id *Identity, sharesName bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.names, identityKey(id))
	l.sources.dropLast(doorstep.SourceOf(a.address))
	switch {
	case !sharesName:
		delete(l.names, a.name)
		delete(l.outageNames, a.name)
	case a.locked == nil:
		l.names.dropLast(a.name)
	}
}
