package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/model"
)

// Limits on password attempts. A source is an address as connlimit.Source defines it.
const (
	MostTries         = 5
	MostTriesOfSource = 50
	lockoutWindow     = 15 * time.Minute
	maxTracked        = 65_536 // maximum names tracked, and maximum sources
)

// lockout counts login attempts by name and by source. An attempt is counted before the password is
// checked, so parallel attempts gain nothing. A locked source is refused before its attempt counts
// against the name, so one source can lock out only a few names.
type lockout struct {
	now func() time.Time

	mu      sync.Mutex // guards the fields below
	names   tries
	sources tries
	// The subset of those attempts that a directory could not check; see attempt.
	outageNames, outageSources tries
}

// tries holds the times of recent attempts, by name or source.
type tries map[string][]time.Time

// prepare makes the counts at their first use. l.mu must be held.
func (l *lockout) prepare() {
	if l.names == nil {
		l.names, l.sources = tries{}, tries{}
		l.outageNames, l.outageSources = tries{}, tries{}
	}
}

// Begin counts an attempt, or refuses it. The error is the same whether or not the user exists, and
// whether the name or the source is locked.
func (l *lockout) Begin(name, source string) error {
	name = triedName(name)
	source = connlimit.SourceOf(source)
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	l.prepare()
	if until := l.sources.locked(source, now, MostTriesOfSource); !until.IsZero() {
		return locked(until.Sub(now))
	}
	if until := l.names.locked(name, now, MostTries); !until.IsZero() {
		return locked(until.Sub(now))
	}
	l.names.add(name, now)
	l.sources.add(source, now)
	return nil
}

// triedName returns the key under which a name is counted. All invalid names share one.
func triedName(name string) string {
	if model.CheckSegment(name) != nil {
		return ""
	}
	return name
}

// typedSalt salts the keys of invalid names. Such a name may be a password typed into the wrong
// field, which must not be guessable from the list of locks.
var typedSalt = rand.Text()

// typedKey returns the lockout key of a name as typed. A name that only a directory can have, such
// as ann@example.org, is hashed, so that it is counted separately.
func typedKey(name string) string {
	if triedName(name) != "" {
		return name
	}
	return fmt.Sprintf("name-%.8x", sha256.Sum256([]byte(typedSalt+name)))
}

// identityKey returns the lockout key of a directory entry. It contains slashes, so it cannot
// collide with the key of a name.
func identityKey(id *Identity) string {
	return id.Provider.Path.Base() + "/" + id.Subject + "/" + strings.ToLower(id.Name)
}

// beginIdentity counts an attempt against a directory entry, and reports whether it is allowed.
// Counting by name is not enough, because many spellings and aliases match one entry. Call it after
// Begin.
func (l *lockout) beginIdentity(id *Identity) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	key, now := identityKey(id), l.now()
	if !l.names.locked(key, now, MostTries).IsZero() {
		return false
	}
	l.names.add(key, now)
	return true
}

func locked(wait time.Duration) error {
	return &model.Error{
		Kind: model.KindExhausted, Op: "login", Detail: "too many attempts with a wrong password", Remedy: "try again in " + wait.Round(time.Second).String(),
	}
}

// succeeded clears a name's attempts after a successful login, and the source's last attempt.
func (l *lockout) succeeded(name, source string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.names, name)
	l.sources.dropLast(connlimit.SourceOf(source))
}

// refund uncounts only the last attempt of a name and a source. It is for a correct password when a
// one-time code is also needed: clearing all attempts would let someone who knows the password
// guess codes without limit.
func (l *lockout) refund(name, source string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.names.dropLast(name)
	l.sources.dropLast(connlimit.SourceOf(source))
}

func (t tries) dropLast(what string) {
	if times := t[what]; len(times) > 1 {
		t[what] = times[:len(times)-1]
	} else {
		delete(t, what)
	}
}

// lock is a name or source that is locked out.
type lock struct {
	What  string // the name, or the address
	name  bool
	tries int
	until time.Time
	// localOnly says that the directories are still asked for the name.
	localOnly bool
}

// Locks returns the current lockouts: names, then sources, each sorted.
func (l *lockout) Locks() []lock {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	collect := func(t tries, limit int, name bool) []lock {
		var found []lock
		for what := range t {
			if until := t.locked(what, now, limit); !until.IsZero() {
				found = append(found, lock{what, name, len(t[what]), until, name && l.outageNames.count(what, now) > 0})
			}
		}
		slices.SortFunc(found, func(a, b lock) int { return strings.Compare(a.What, b.What) })
		return found
	}
	return append(collect(l.names, MostTries, true), collect(l.sources, MostTriesOfSource, false)...)
}

// unlock clears the attempts of a name or source, and reports whether it was locked. A name also
// stands for the entries of directories that have it as their account name.
func (l *lockout) unlock(what string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	was := !l.sources.locked(what, now, MostTriesOfSource).IsZero()
	delete(l.sources, what)
	delete(l.outageSources, what)

	typed := typedKey(what)
	account := "/" + strings.ToLower(what)
	for key := range l.names {
		if key == what || key == typed || strings.HasSuffix(key, account) {
			was = was || !l.names.locked(key, now, MostTries).IsZero()
			delete(l.names, key)
		}
	}
	return was
}

// count drops the expired attempts, and returns how many remain.
func (t tries) count(what string, now time.Time) int {
	recent := slices.DeleteFunc(t[what], func(at time.Time) bool { return now.Sub(at) >= lockoutWindow })
	if len(recent) > 0 {
		t[what] = recent
	} else {
		delete(t, what)
	}
	return len(recent)
}

// locked returns when the lockout ends, or the zero time if another attempt is allowed.
func (t tries) locked(what string, now time.Time, limit int) time.Time {
	count := t.count(what, now)
	if count < limit {
		return time.Time{}
	}
	return t[what][count-limit].Add(lockoutWindow)
}

func (t tries) add(what string, now time.Time) {
	if t.count(what, now) == 0 && len(t) >= maxTracked {
		t.evict(now)
	}
	t[what] = append(t[what], now)
}

// evict drops expired entries or, if there are none, the least recently used one.
func (t tries) evict(now time.Time) {
	oldest, since := "", now
	for what, times := range t {
		last := times[len(times)-1]
		if now.Sub(last) >= lockoutWindow {
			delete(t, what)
		} else if !last.After(since) {
			oldest, since = what, last
		}
	}
	if len(t) >= maxTracked {
		delete(t, oldest)
	}
}
